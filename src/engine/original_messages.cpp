#include "engine/original_messages.hpp"

#include <algorithm>

#include "expr/host.hpp"
#include "spi/arrival.hpp"
#include "spi/route_graph.hpp"

namespace drom {
namespace {

// The `users`, and the routes that can run one of them inline.
std::vector<RouteRunner*> leading_to(const std::vector<BuiltRoute>& routes,
                                     const std::set<std::string>& users, const RouteGraph& graph) {
  std::vector<RouteRunner*> out;
  if (users.empty()) return out;
  const bool callable = std::ranges::any_of(
      users, [&](const std::string& id) { return graph.routes().at(id).is_inline; });
  const RouteGraph::Bits leads = graph.pass_to_callers(
      [&](const RouteGraph::Route& route) {
        return users.contains(route.id) || (callable && route.computes_targets) ? 1U : 0U;
      },
      [&](size_t call, const RouteGraph::Route& called) {
        return called.is_inline && graph.calls()[call].is_fixed();
      });
  for (const BuiltRoute& route : routes)
    if (leads.at(&graph.routes().at(route.runner->id())) != 0) out.push_back(route.runner.get());
  return out;
}

}  // namespace

void keep_originals(const std::vector<BuiltRoute>& routes, std::set<std::string> users,
                    BuildContext& context) {
  const bool all = expr::allows_original_message(context.properties());
  for (const BuiltRoute& route : routes)
    if (all || route.runner->wants_original()) users.insert(route.runner->id());
  const RouteGraph& graph = RouteGraph::of(context);
  for (RouteRunner* const route : leading_to(routes, users, graph)) route->keep_original();
  users.clear();
  for (const std::string& source : ArrivalUsers::of(context).sources)
    for (const size_t call : graph.calls_to(source)) users.insert(graph.calls()[call].caller->id);
  users.erase("");  // beans
  for (RouteRunner* const route : leading_to(routes, users, graph)) route->keep_arrivals();
}

}  // namespace drom
