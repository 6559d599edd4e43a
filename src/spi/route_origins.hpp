// Names a route by where its messages come from, for stored state that must keep its owner when
// routes are reordered or move to another host. The planner fills it. Event loop thread only.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "spi/holders.hpp"

namespace drom {

class RouteOrigins {
 public:
  struct Route {
    bool has_own_id = false;
    std::string step;  // the id of the step that is being made
    std::string name;
    bool has_subscriber = false;
    std::string channel;  // by which routes of this process send to it; empty if they cannot
    const Holders::Route* sends = nullptr;
  };

  static RouteOrigins& of(BuildContext& context);
  // Records the route that is being built.
  static void add(BuildContext& context, Endpoint& source, bool has_own_id);
  // Null outside a route.
  Route* find(std::string_view route);

  // The names of a route, the best one first. A route that others call has one for each source that
  // leads to it, so a further caller leaves the earlier names in the list. Call it after the build.
  std::vector<std::string> names_of(const std::string& route) const;

 private:
  std::vector<const Route*> sources_of(const Route& route, bool computed) const;

  std::map<std::string, Route, std::less<>> routes_;
};

}  // namespace drom
