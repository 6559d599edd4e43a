// Checks that a step leaves until all routes are built, because they read the routes that it calls.
// Load time.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

struct LateChecks {
  static LateChecks& of(BuildContext& context) {
    return context.shared<LateChecks>(std::make_shared<LateChecks>);
  }
  using Callable = std::map<std::string, const RouteSpec*>;  // the inline routes, by source
  std::vector<std::function<void(const Callable&, Diagnostics&)>> all;
};

}  // namespace drom
