#include "engine/checks/checks.hpp"

#include "spi/load/late_checks.hpp"
#include "spi/route_graph.hpp"

namespace drom {

void check_usage(const ContextSpec& spec, std::span<const BuiltRoute> routes,
                 BuildContext& context) {
  Diagnostics found;
  const std::vector<WrittenEndpoint> endpoints = written_endpoints(spec, context);
  check_endpoint_usage(endpoints, found);
  for (const WrittenEndpoint& one : endpoints) {
    check_reused_names(one, endpoints, context, found);
    check_forgetful_target(one, context, found);
    if (const RouteSpec* const route = one.mention.starts)
      check_row_order(one, routes[static_cast<size_t>(route - spec.routes.data())].runner->id(),
                      context, found);
  }
  check_error_names(spec, endpoints, context, found);
  for (size_t i = 0; i < spec.routes.size(); ++i)
    check_handlers(spec.routes[i], routes[i].runner->id(), context, found);
  check_holders(routes, context, found);
  check_batches(routes, context, found);
  LateChecks::Callable callable;
  const auto& graph = RouteGraph::of(context).routes();
  for (size_t i = 0; i < spec.routes.size(); ++i)
    if (const auto one = graph.find(routes[i].runner->id());
        one != graph.end() && one->second.is_inline)
      callable[one->second.source] = &spec.routes[i];
  for (const auto& check : std::exchange(LateChecks::of(context).all, {})) check(callable, found);
  check_tenant_keys(spec, routes, context, found);
  // Templates and shared handlers are built once for each route.
  std::set<std::string> seen;
  for (Diagnostic& one : found.take_items())
    if (seen.insert(one.where.text() + one.code + one.what).second)
      context.diagnostics().add(std::move(one));
}

}  // namespace drom
