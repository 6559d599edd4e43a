// For a step that writes an id into the message. Such an id lasts as those of call_id.hpp do, whatever
// the target of the route is. Event loop thread only.
#pragma once

#include "spi/route_graph.hpp"

namespace drom {

// The same in every attempt, and different for each origin, part and step. Empty unless the route
// was added to StepIdUsers, and for a message that came with kReusableId. It changes no id of a call.
std::string step_id(const Exchange& exchange, const Scope& scope);

class StepIdUsers {
 public:
  // Adds the route that is being built.
  static void add(BuildContext& context) { of(context).routes_.emplace(context.route_id()); }

  // True if `route` is one of them, or leads to one. Needs all routes.
  static bool reached_from(const std::string& route, BuildContext& context) {
    StepIdUsers& users = of(context);
    if (users.routes_.empty()) return false;
    const RouteGraph& graph = RouteGraph::of(context);
    if (users.reached_.empty())
      users.reached_ = graph.pass_to_callers(
          [&](const RouteGraph::Route& one) {
            return users.routes_.contains(one.id) || one.computes_targets ? 1U : 0U;
          },
          [](size_t, const RouteGraph::Route&) { return true; });
    return users.reached_.at(&graph.routes().at(route)) != 0;
  }

 private:
  static StepIdUsers& of(BuildContext& context) {
    return context.shared<StepIdUsers>(std::make_shared<StepIdUsers>);
  }

  std::set<std::string> routes_;
  RouteGraph::Bits reached_;
};

// The header in which a store leaves another event id than the header eventId has. The name is stored.
inline constexpr std::string_view kStoredEvent = "drom.eventId";

}  // namespace drom
