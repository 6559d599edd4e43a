#include "spi/outage_rule.hpp"

#include <algorithm>
#include <ranges>

#include "base/refusal.hpp"
#include "machines/verdict.hpp"
#include "spi/attachments/caller.hpp"
#include "spi/background_work.hpp"
#include "spi/exception_match.hpp"
#include "spi/load/option_reads.hpp"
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

ptrdiff_t count_of(std::string_view text, std::string_view part) {
  return std::ranges::distance(std::views::split(text, part)) - 1;
}

// True if a send gets the body, or something that can be made of it. `has_body` follows the steps.
// NOLINTNEXTLINE(misc-no-recursion): as deep as the route file
bool sends_body(std::span<const StepSpec> steps, bool& has_body, BuildContext& context) {
  const auto carries = [&](const Reads& reads) {
    return (reads.body && has_body) || reads.outside || !reads.variables.empty() ||
           !reads.properties.within({"CamelExceptionCaught"});
  };
  for (const StepSpec& step : steps) {
    if (!only_send({&step, 1}, context.registry())) return true;
    const OptionText* const value = step.find("expression");
    if (value && !traits_of(step, context.registry()).keeps_body)
      has_body = carries(option_reads(*value, context));
    if (const OptionText* const uri = step.find("uri")) {
      const std::string text = resolved_text(*uri, context);
      const ComponentInfo* const target = context.registry().component_of(text);
      // A statement takes only the values that it names. One that names no expression can name any.
      const bool takes_all = !target || !target->path_is_code || !text.contains("${") ||
                             count_of(text, "#") > count_of(text, "#${");
      const bool sends = (takes_all && has_body) || step.find("variableSend") ||
                         carries(text_reads(text, uri->where, context));
      if (sends && !(target && target->only_shows)) return true;
    }
    if (sends_body(step.steps, has_body, context)) return true;
    for (const StepSpec& clause : step.clauses)
      if (sends_body(clause.steps, has_body, context)) return true;
  }
  return false;
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the route file
bool sets_nothing(std::span<const StepSpec> steps, const Registry& registry) {
  return std::ranges::all_of(steps, [&](const StepSpec& step) {
    const StepTraits traits = traits_of(step, registry);
    return (traits.only_shows || traits.only_sends || traits.chooses) &&
           sets_nothing(step.steps, registry) &&
           std::ranges::all_of(step.clauses, [&](const StepSpec& clause) {
             return sets_nothing(clause.steps, registry);
           });
  });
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
    // A connector has one class for all its failures, so only a code or a refusal is exact.
    const bool is_exact = distance == 0 && (is_refusal(error) || !name.ends_with("Exception"));
    return is_exact || (distance && !matches_exception(name, bad_message));
  });
}

bool only_show(std::span<const StepSpec> steps, const Registry& registry) {
  return are_idle(steps, registry, [&](const StepSpec& send) {
    const ComponentInfo* const target = registry.component_of(send.text("uri"));
    return target && target->only_shows;
  });
}

bool only_send(std::span<const StepSpec> steps, const Registry& registry) {
  return are_idle(steps, registry, [](const StepSpec&) { return true; });
}

bool can_keep_body(std::span<const StepSpec> steps, BuildContext& context) {
  bool has_body = true;
  return sends_body(steps, has_body, context);
}

HandlerEffect::HandlerEffect(std::span<const StepSpec> steps, size_t first_call,
                             BuildContext& context)
    : graph_(&RouteGraph::of(context)),
      unseen_failures_(&BackgroundWork::of(context).failed_copies),
      calls_{first_call, graph_->next_call()},
      decides_(!only_send(steps, context.registry())),
      stops_(!steps.empty() && traits_of(steps.back(), context.registry()).ends_message),
      only_shows_(sets_nothing(steps, context.registry()) && only_show(steps, context.registry())),
      sends_body_(steps.empty() || can_keep_body(steps, context)) {}

bool HandlerEffect::drops() const {
  if (decides_ || !sends_body_) return !decides_;
  std::set<const RouteGraph::Route*> seen;
  for (std::vector open{calls_}; !open.empty();) {
    const RouteGraph::Range calls = open.back();
    open.pop_back();
    for (size_t i = calls.begin; i < calls.end; ++i) {
      const RouteGraph::Call& call = graph_->calls()[i];
      if (!call.producer) return false;
      const SendTraits traits = call.producer->traits();
      if (traits.only_shows || traits.only_rewrites || call.producer->only_reads()) continue;
      const auto routes = graph_->consumers(call.source);
      if (routes.empty()) return false;
      for (const RouteGraph::Route* const route : routes) {
        if (route->only_shows || !route->sends_body) continue;
        if (!route->only_sends || !route->is_inline) return false;
        if (seen.insert(route).second) open.push_back({route->body, route->calls.end});
      }
    }
  }
  return true;
}

bool HandlerEffect::lets_pass(const Exchange& exchange) const {
  if (!exchange.redeliverable) note_dropped(exchange);
  return waits_out_outage(exchange);
}

void HandlerEffect::note_dropped(const Exchange& exchange) const {
  if (unseen_failures_ && may_be_outage(*exchange.error) && !has_caller(exchange))
    ++*unseen_failures_;
}

}  // namespace drom
