#include <algorithm>

#include "engine/checks/checks.hpp"
#include "expr/guess.hpp"
#include "spi/route_graph.hpp"
#include "spi/specs/block_handler_spec.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

void check_joined_blocks(const RouteSpec& spec, const RouteGraph::Route& route,
                         BuildContext& context, Diagnostics& out) {
  const RouteGraph& graph = RouteGraph::of(context);
  const std::span<const size_t> calls = graph.calls_to(route.source);
  const auto joins = [&](size_t call) {
    return graph.calls()[call].in_unit && graph.calls()[call].joins;
  };
  if (!route.is_inline || calls.empty() || !std::ranges::all_of(calls, joins)) return;
  for (const StepSpec& step : spec.steps) {
    if (!traits_of(step, context.registry()).opens_unit) continue;
    if (const OptionText* const option = find_block_handler(step))
      out.warning(code_of(Guess::no_effect), option->where,
                  "'" + option->name + "' does nothing: this block joins that of its caller",
                  "move it to the caller's block");
  }
}

}  // namespace

void check_handlers(const RouteSpec& spec, const std::string& id, BuildContext& context,
                    Diagnostics& out) {
  const RouteGraph& graph = RouteGraph::of(context);
  const RouteGraph::Route& route = graph.routes().at(id);
  const OptionText* const uri = spec.from.find("uri");
  if (!route.component || !uri) return;
  check_joined_blocks(spec, route, context, out);
}

}  // namespace drom
