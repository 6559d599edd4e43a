// The routes that use transactions, for sources that commit with them. Filled while a plan is
// built, before the sources are made. Event loop thread.
#pragma once

#include <set>
#include <string>

namespace drom {

struct UnitRoutes {
  // Routes that have a `transacted` block, or call a route that has one.
  std::set<std::string, std::less<>> ids;
};

}  // namespace drom
