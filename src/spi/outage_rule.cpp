#include "spi/outage_rule.hpp"

#include <algorithm>

#include "machines/verdict.hpp"
#include "spi/attachments/caller.hpp"
#include "spi/exception_match.hpp"
#include "spi/step_support.hpp"
#include "spi/traits.hpp"

namespace drom {
namespace {

// True if no step at any depth has an effect or ends the message, but for the sends that `passes`.
// NOLINTNEXTLINE(misc-no-recursion): as deep as the route file
bool are_idle(std::span<const StepSpec> steps, const Registry& registry,
              const std::function<bool(const StepSpec&)>& passes) {
  for (const StepSpec& step : steps) {
    const StepTraits traits = traits_of(step, registry);
    const bool idle = traits.only_sends ? passes(step) : traits.pure || traits.chooses;
    if (!idle || traits.ends_message || !are_idle(step.steps, registry, passes)) return false;
    for (const StepSpec& clause : step.clauses)
      if (!are_idle(clause.steps, registry, passes)) return false;
  }
  return true;
}

}  // namespace

bool waits_out_outage(const Exchange& exchange) {
  return exchange.redeliverable && may_be_outage(*exchange.error) && !has_caller(exchange);
}

bool names_outage(std::span<const std::string> exceptions, const Error& error) {
  Error bad_message = error;
  bad_message.kind = ErrorKind::rejected;
  return std::ranges::any_of(exceptions, [&](const std::string& name) {
    const std::optional<int> distance = exception_distance(name, error);
    return distance && (*distance == 0 || !matches_exception(name, bad_message));
  });
}

bool only_show(std::span<const StepSpec> steps, const Registry& registry) {
  return are_idle(steps, registry, [&](const StepSpec& send) {
    const ComponentInfo* const target = registry.component_of(send.text("uri"));
    return target && target->only_shows;
  });
}

HandlerEffect::HandlerEffect(std::span<const StepSpec> steps, size_t first_call,
                             BuildContext& context)
    : graph_(&RouteGraph::of(context)),
      calls_{first_call, graph_->next_call()},
      decides_(!are_idle(steps, context.registry(), [](const StepSpec&) { return true; })),
      stops_(!steps.empty() && traits_of(steps.back(), context.registry()).ends_message) {}

bool HandlerEffect::drops() const {
  if (decides_) return false;
  for (size_t i = calls_.begin; i < calls_.end; ++i) {
    const RouteGraph::Call& call = graph_->calls()[i];
    if (!call.producer) return false;
    const SendTraits traits = call.producer->traits();
    if (traits.only_shows || traits.only_rewrites || call.producer->only_reads()) continue;
    const auto routes = graph_->consumers(call.source);
    if (routes.empty() || !std::ranges::all_of(routes, &RouteGraph::Route::only_shows))
      return false;
  }
  return true;
}

}  // namespace drom
