// Event loop thread only.
#pragma once

#include "resilience/guarded.hpp"

namespace drom {

// An optional interface of a Producer that makes further calls after run() has returned, such as
// for the next page of a list. It puts each under the policy of its endpoint.
class FollowsUp {
 public:
  virtual ~FollowsUp() = default;
  // `standard`: the endpoint names no policy.
  virtual void guard_with(std::shared_ptr<Policy> policy, bool standard) = 0;
};

}  // namespace drom
