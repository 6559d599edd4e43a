#include "connectors/outbox/relay_route.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "spi/capabilities.hpp"
#include "spi/traits.hpp"
#include "sql/table_use.hpp"

namespace drom::outbox {
namespace {

// Of the route and of those that it calls, but without these calls themselves.
bool any_call(const RouteGraph& graph, const std::string& route,
              const std::function<bool(const RouteGraph::Call&)>& holds) {
  for (const auto& [id, upstream] : graph.reach(route, false)) {
    const RouteGraph::Range calls = graph.routes().at(id).calls;
    for (const RouteGraph::Call& call :
         graph.calls().subspan(calls.begin, calls.end - calls.begin)) {
      const auto called = graph.consumers(call.source);
      if (std::ranges::none_of(called, &RouteGraph::Route::is_inline) && holds(call)) return true;
    }
  }
  return false;
}

}  // namespace

void ask_route(const RouteGraph& graph, const std::string& route, const sql::Database& database,
               OutboxOptions& options) {
  if (options.route_writes)
    options.route_writes = [&graph, route, &database](const std::string& table) {
      const std::string name = ascii_lower(sql::without_schema(table));
      return any_call(graph, route, [&](const RouteGraph::Call& call) {
        if (!call.producer || call.producer->data_source() != database.name()) return false;
        const auto* const user = interface_of<sql::UsesTables>(*call.producer);
        if (!user || call.producer->only_reads()) return false;
        const sql::TableUse use = user->table_use();
        return !use.is_own && (use.opaque || use.can_change(name, ""));
      });
    };
  // An event that is written to an outbox gets an id of its own there.
  if (options.needs_unique_ids)
    options.needs_unique_ids = [&graph, route] {
      return any_call(graph, route, [](const RouteGraph::Call& call) {
        return !call.source.starts_with("outbox:") &&
               !(call.producer && call.producer->traits().only_shows);
      });
    };
}

}  // namespace drom::outbox
