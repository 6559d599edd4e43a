// Refuses a steering header only in an engine that has a producer which would ignore it;
// ComponentInfo::steering refuses one everywhere. The two calls can come in any order.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

// Bound in the registry under the prefix of a SteeringHeader whose producer obeys a constant, which
// no sender can influence. The step also sets the header `mark` to that constant. As a header of
// the engine, the mark cannot arrive from outside, and is stored with the message.
struct ObeysConstant {
  std::string mark;
  std::vector<std::string> values;
};

// A step at `where` sets the header `name`; CallSites learns it too. Problems go to
// context.diagnostics(). `constant` is empty for a computed value. Returns the mark to set, if any.
std::string check_steering(BuildContext& context, const std::string& name, const Location& where,
                           std::string_view constant = {});

// For make_producer(). Outside the building of a route, as for `toD`, a problem is returned.
Result<void> refuse_steering(BuildContext& context, const SteeringHeader& header);

}  // namespace drom
