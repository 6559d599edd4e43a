// What is known at load time about the steps of a transaction: whether they wait for anything but
// their SQL, and which of them is the last. A step of an unknown kind counts as waiting.
// Event loop thread only.
#pragma once

#include <optional>
#include <span>

#include "rt/route_units.hpp"
#include "spi/route_graph.hpp"

namespace drom::sql {

class BlockPlan {
 public:
  // Call it right after `steps` were built. `first_call` is RouteGraph::next_call() from before.
  BlockPlan(std::span<const StepSpec> steps, size_t first_call, BuildContext& context);
  // A block that calls this route can be one that only waits for SQL.
  static void add_route(const std::string& id, std::span<const StepSpec> steps,
                        BuildContext& context);

  // True if the route, and those that it calls, wait for nothing but a database. It needs all routes.
  static bool is_all_sql(const RouteGraph::Route& route, BuildContext& context);

  // For one attempt. It needs all routes.
  UnitPlan for_unit(const Exchange& exchange);

 private:
  struct Routes {
    std::set<std::string> direct;  // ids of those whose steps do not wait by themselves
  };
  explicit BlockPlan(BuildContext& context);
  bool calls_only_sql(RouteGraph::Range calls, std::set<const RouteGraph::Route*>& seen) const;

  const RouteGraph& graph_;
  const Routes& routes_;
  RouteGraph::Range calls_;
  std::optional<bool> only_sql_;
  std::string last_step_;
};

}  // namespace drom::sql
