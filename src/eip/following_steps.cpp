#include "eip/following_steps.hpp"

#include "base/text.hpp"
#include "expr/guess.hpp"
#include "spi/step_support.hpp"

// NOLINTBEGIN(misc-no-recursion): as deep as the route file
namespace drom {
namespace {

using StepSpan = std::span<const StepSpec>;

bool is_filter_or_split(const StepSpec& step) { return is_among(step.name, {"filter", "split"}); }
bool steps_are_branches(std::string_view owner) {
  return is_among(owner, {"multicast", "loadBalance"});
}

bool steps_mention(StepSpan steps, std::string_view word) {
  const auto has_word = [&](const OptionText& option) {
    // lint: allow(expression-text) steps are nested before beans exist, so nothing compiles yet
    return (option.is_expression ? option.expression.text : option.text).find(word) != kNone;
  };
  return std::ranges::any_of(steps, [&](const StepSpec& step) {
    return std::ranges::any_of(step.options, has_word) ||
           std::ranges::any_of(step.parameters, has_word) || steps_mention(step.steps, word) ||
           steps_mention(step.clauses, word);
  });
}

// The option, clause or property by which a filter or split acts without steps; "" if there is none.
std::string effect_without_steps(const StepSpec& step, StepSpan following) {
  for (const char* const option : {"statusPropertyName", "aggregationStrategy", "onPrepare"})
    if (step.find(option)) return option;
  if (!step.clauses.empty()) return step.clauses.front().name;
  if (step.name != "split" || steps_mention(following, "CamelSplitIndex")) return {};
  for (const char* const property : {"CamelSplitSize", "CamelSplitResult"})
    if (steps_mention(following, property)) return property;
  return {};
}

class StepNesting {
 public:
  explicit StepNesting(BuildContext& context) : context_(context) {}

  void nest_route(RouteSpec& route) {
    for (const auto* const handlers : {&route.on_exceptions, &route.arounds})
      for (const StepSpec& handler : *handlers) check_handler(handler, route.steps);
    for (size_t i = 1; i < route.steps.size(); ++i)
      check_late_start(route.steps[i], StepSpan(route.steps).first(i));
    nest("from", route.steps);
    nest_handlers(route);
  }

  template <class Owner>
  void nest_handlers(Owner& owner) {
    for (StepSpec& handler : owner.on_exceptions) nest_inside(handler);
    for (StepSpec& handler : owner.arounds) nest_inside(handler);
  }

 private:
  void nest_inside(StepSpec& node) {
    if (is_disabled(node, context_)) return;
    nest(node.name, node.steps);
    for (StepSpec& clause : node.clauses) nest_inside(clause);
  }

  void nest(std::string_view owner, std::vector<StepSpec>& steps) {
    for (size_t i = 0; i < steps.size(); ++i) {
      StepSpec& step = steps[i];
      if (!takes_following_steps(owner, steps, i) || is_disabled(step, context_)) {
        if (step.steps.empty()) check_empty(owner, step, StepSpan(steps).subspan(i + 1));
        nest_inside(step);
        continue;
      }
      std::ranges::move(std::span(steps).subspan(i + 1), std::back_inserter(step.steps));
      steps.resize(i + 1);
      nest(owner, step.steps);
      // A saga that is written directly in the route still lasts until the route ends.
      if (owner == "from")
        if (auto taken = with_rest_taken(step.steps, context_)) step.steps = std::move(*taken);
    }
  }

  void check_empty(std::string_view owner, const StepSpec& step, StepSpan following) {
    if (context_.diagnostics().has_errors()) return;  // the reader leaves out a wrong step
    const StepTraits traits = traits_of(step, context_.registry());
    const bool is_block = step.has_steps || traits.takes_rest || is_filter_or_split(step);
    // Camel's `threads` has no children.
    if (!is_block || traits.calls_template || is_among(step.name, {"threads", "sagaStep"})) return;
    const std::string name = "'" + step.name + "'";
    const bool disabled = is_disabled(step, context_);
    const std::string effect =
        is_filter_or_split(step) ? effect_without_steps(step, following) : "";
    if (following.empty()) {
      if (step.name == "filter" && effect.empty() && !disabled)
        context_.diagnostics().warning(
            code_of(Guess::no_effect), step.where,
            "'filter' has no steps and none follows in its block, so it holds no message back",
            "write the steps that it guards under its `steps`, or `stop` there with the opposite condition");
      return;
    }
    const char* const cure = "write the steps that belong to it under its `steps`";
    const std::string outside =
        ", so the steps that follow stay outside of it; Camel puts them inside";
    if (disabled)
      warn(step,
           name + " is disabled and has no steps; the steps that follow run, but not in Camel",
           "remove it, or write the steps that are disabled with it under its `steps`");
    else if (steps_are_branches(owner))
      warn(step, name + " is a branch of '" + std::string(owner) + "'" + outside, cure);
    else if (step.has_steps && !(owner == "from" && traits.takes_rest_of_route))
      warn(step, name + " has an empty `steps`" + outside, cure);
    else if (!effect.empty())
      warn(step, name + " acts without steps by " + effect + outside, cure);
  }

  // Camel refuses a route that begins with such a handler, so that one has only our meaning.
  void check_handler(const StepSpec& handler, StepSpan steps) {
    const auto precedes = [](const Location& a, const Location& b) {
      return a.file == b.file && std::pair(a.line, a.column) < std::pair(b.line, b.column);
    };
    if (handler.steps.empty() && !steps.empty() && precedes(steps.front().where, handler.where) &&
        precedes(handler.where, steps.back().where))
      warn(handler,
           "'" + handler.name +
               "' has no steps; those that follow belong to the route, but in Camel to it",
           "write its steps under its `steps`, or move it to the end of the route");
  }

  // Camel begins a transaction or saga at the start of the route, wherever it is written. A block
  // with `steps` shows its extent, and gets no warning.
  void check_late_start(const StepSpec& step, StepSpan earlier) {
    const StepTraits traits = traits_of(step, context_.registry());
    const bool is_saga = traits.takes_rest_of_route && traits.takes_rest_of_route(step);
    if ((step.name != "transacted" && !is_saga) || step.has_steps || is_disabled(step, context_))
      return;
    if (could_join(earlier, step))
      warn(step,
           "a send before '" + step.name +
               "' stays outside of it; in Camel it covers the whole route",
           "make it the first step, or write the steps that it covers under its `steps`");
  }

  bool could_join(StepSpan steps, const StepSpec& block) {
    const auto joins = [&](const OptionSpec& option) {
      return block.name == "transacted" && is_among(option.name, {"dataSource", "transacted"});
    };
    for (const StepSpec& step : steps) {
      if (is_disabled(step, context_)) continue;
      if (step.name == block.name) return false;  // Camel refuses a route with two
      const ComponentInfo* const target = context_.registry().component_of(step.text("uri"));
      if (target && traits_of(step, context_.registry()).only_sends &&
          (target->calls_route || std::ranges::any_of(target->spec().options, joins)))
        return true;
      if (could_join(step.steps, block) || could_join(step.clauses, block)) return true;
    }
    return false;
  }

  void warn(const StepSpec& step, std::string what, std::string cure) {
    context_.diagnostics().warning(code_of(Guess::unlike_camel), step.where, std::move(what),
                                   std::move(cure));
  }

  BuildContext& context_;
};

}  // namespace

bool takes_following_steps(std::string_view owner, const std::vector<StepSpec>& steps,
                           size_t index) {
  const StepSpec& step = steps[index];
  return is_filter_or_split(step) && !step.has_steps && step.steps.empty() &&
         index + 1 < steps.size() && !steps_are_branches(owner) &&
         step.text("disabled") != "true" &&
         effect_without_steps(step, StepSpan(steps).subspan(index + 1)).empty();
}

void nest_following_steps(RouteSpec& route, BuildContext& context) {
  StepNesting(context).nest_route(route);
}

void nest_following_steps(ContextSpec& spec, BuildContext& context) {
  StepNesting nesting(context);
  for (RouteSpec& route : spec.routes) nesting.nest_route(route);
  for (RouteConfigurationSpec& one : spec.configurations) nesting.nest_handlers(one);
  nesting.nest_handlers(spec);
}

std::optional<std::vector<StepSpec>> with_rest_taken(const std::vector<StepSpec>& steps,
                                                     BuildContext& context) {
  const auto taker = std::ranges::find_if(steps, [&](const StepSpec& step) {
    const auto takes = traits_of(step, context.registry()).takes_rest_of_route;
    return takes && takes(step) && !is_disabled(step, context);
  });
  if (taker == steps.end()) return std::nullopt;
  std::vector<StepSpec> out(steps.begin(), taker + 1);
  out.back().steps.insert(out.back().steps.end(), taker + 1, steps.end());
  return out;
}

}  // namespace drom
// NOLINTEND(misc-no-recursion)
