// Steps and producers with interceptors in front of them. The hooks outlive them.
// Event loop thread only.
#pragma once

#include "engine/around/hook.hpp"
#include "engine/around/uri_pattern.hpp"

namespace drom {

struct SendHook {
  Hook& before;
  Hook* after;  // null: none
  UriPattern pattern;
  bool skips;
};

Step intercepted_step(Step step, std::vector<Hook*> hooks);
// The first step of a route with interceptFrom.
Step intercepted_entry(std::vector<Hook*> hooks);
// A hook applies to the sends of its own route. `owned` is `target` if the result must open and
// close it, else null.
std::unique_ptr<Producer> intercepted_producer(Producer& target, std::unique_ptr<Producer> owned,
                                               std::string uri,
                                               const std::vector<const SendHook*>& hooks);

}  // namespace drom
