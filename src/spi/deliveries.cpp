#include "spi/deliveries.hpp"

#include <algorithm>

#include "model/attachment.hpp"
#include "spi/call_sites.hpp"
#include "spi/capabilities.hpp"

namespace drom {
namespace {

// An attachment. It names its step, so it means nothing to later sends and to called routes.
struct Mark {
  uint64_t step;
  Delivering what;
};

bool reads_store(const RouteGraph::Route& route) {
  return (route.component && !route.component->message_id_headers.empty()) ||
         (route.endpoint && interface_of<StoredSource>(*route.endpoint));
}

}  // namespace

void mark_delivery(Exchange& exchange, const Scope& scope, Delivering what) {
  if (attached<Mark>(exchange)) detach<Mark>(exchange);
  attach(exchange,
         std::make_shared<Mark>(Mark{CallSites::step_key(scope.route, scope.step), what}));
}

Delivering delivery_of(const Exchange& exchange, const Scope& scope) {
  const std::shared_ptr<Mark> mark = attached<Mark>(exchange);
  return mark && mark->step == CallSites::step_key(scope.route, scope.step) ? mark->what
                                                                            : Delivering();
}

Deliveries& Deliveries::of(BuildContext& context) {
  return context.shared<Deliveries>(std::make_shared<Deliveries>);
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the route file
bool Deliveries::only_rewrite(std::span<const StepSpec> steps, const Registry& registry) {
  for (const StepSpec& step : steps) {
    const StepInfo* const info = registry.step(step.name);
    if (!info || !info->traits.pure || !only_rewrite(step.steps, registry)) return false;
    for (const StepSpec& clause : step.clauses)
      if (!only_rewrite(clause.steps, registry)) return false;
  }
  return true;
}

std::shared_ptr<const Delivering> Deliveries::add_send(BuildContext& context, Written written) {
  const RouteGraph::Route& route = RouteGraph::current(context);
  auto result = std::make_shared<Delivering>();
  of(context).sends_.push_back({{&route, route.position}, std::move(written), result});
  return result;
}

// NOLINTNEXTLINE(misc-no-recursion): `open` ends a cycle of routes
Deliveries::Ways Deliveries::ways_to(const RouteGraph& graph, const Place& place,
                                     std::vector<const RouteGraph::Route*>& open) {
  const StepPosition& at = place.position;
  Ways out{.stored = reads_store(*place.route) || at.block != StepPosition::Block::route,
           .in_saga = at.block == StepPosition::Block::saga};
  if (!out.stored && std::ranges::count(open, place.route) == 0) {
    open.push_back(place.route);
    for (const RouteGraph::Call& call : graph.calls()) {
      if (!call.producer || call.source != place.route->source) continue;
      const Ways outer = ways_to(graph, {call.caller, call.position}, open);
      out = {out.stored || outer.stored, out.sole && outer.sole, out.last && outer.last,
             out.in_saga || outer.in_saga};
    }
    open.pop_back();
  }
  out.sole = out.sole && out.stored && at.first && at.last;
  out.last = out.last && out.stored && at.last;
  return out;
}

void Deliveries::finish(BuildContext& context) {
  for (const Send& send : sends_) {
    if (!send.written.asks) continue;
    std::vector<const RouteGraph::Route*> open;
    const Ways ways = ways_to(RouteGraph::of(context), send.place, open);
    const Written& written = send.written;
    send.result->carries_body = ways.sole && !written.computed_query;
    // The answer of a saga's action is the input of its next step.
    send.result->ends_message = !ways.in_saga && (ways.last || (ways.stored && written.no_reply));
    if (ways.stored && written.leaves_body && !send.result->carries_body)
      context.diagnostics().warning(
          "E0511", written.where,
          "this URL has a query, so the method is GET: the body of a stored message "
          "is not sent, and the message still counts as done",
          "write httpMethod=POST to send the body, or httpMethod=GET for a look-up");
  }
}

}  // namespace drom
