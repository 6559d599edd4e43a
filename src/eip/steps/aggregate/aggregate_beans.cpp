#include "eip/bean_methods.hpp"
#include "eip/steps/aggregate/aggregate_spec.hpp"
#include "spi/attachments/tenant.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

using Action = AggregateController::Action;

class ControllerCall final : public AsyncProcessor {
 public:
  ControllerCall(AggregateController& controller, Action action, ExpressionPtr key)
      : controller_(controller), action_(action), key_(std::move(key)) {}

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      Result<Value> value = key_ ? key_->evaluate(exchange, scope.eval()) : Value();
      if (!value) {
        exchange.fail(std::move(value.error()));
        continue;
      }
      const std::string written = value->to_text(), key = tenant_key(exchange, written);
      const std::string* const only = key_ ? &key : nullptr;
      size_t groups = 0;
      for (const auto& [step, act] : controller_.steps)
        groups += act(action_, only, tenant_prefix(exchange));
      for (const auto& [step, act] : controller_.stored) {
        const Result<size_t> ended = co_await act(action_, key_ ? &written : nullptr, exchange);
        if (!ended) exchange.fail(ended.error());
        if (ended) groups += *ended;
      }
      if (!exchange.failed()) exchange.message.body = static_cast<int64_t>(groups);
    }
  }

 private:
  AggregateController& controller_;
  Action action_;
  ExpressionPtr key_;  // null: all groups
};

// The text in "('a')". Without an argument the body is passed, as in Camel.
std::string_view argument_of(std::string_view brackets) {
  const size_t first = brackets.find_first_not_of("( ");
  const size_t last = brackets.find_last_not_of(") ");
  if (first == std::string_view::npos || last < first) return "${body}";
  const std::string_view text = brackets.substr(first, last - first + 1);
  const bool quoted = text.size() > 1 && (text[0] == '\'' || text[0] == '"');
  return quoted && text.back() == text[0] ? text.substr(1, text.size() - 2) : text;
}

Step make_controller_call(AggregateController& controller, std::string_view call,
                          const Location& where, BuildContext& context) {
  const std::vector<std::string> methods = {"forceCompletionOfGroup", "forceCompletionOfAllGroups",
                                            "forceDiscardingOfGroup", "forceDiscardingOfAllGroups"};
  const std::string_view name = call.substr(0, call.find('('));
  if (std::ranges::find(methods, name) == methods.end()) {
    context.diagnostics().error("E0502", where,
                                "an aggregate controller has no method '" + std::string(name) + "'",
                                did_you_mean(name, methods));
    return Step();
  }
  ExpressionPtr key;
  if (name.ends_with("OfGroup")) {
    key = compile_template(argument_of(call.substr(name.size())), where, context);
    if (!key) return Step();
  }
  const Action action = name.starts_with("forceCompletion") ? Action::complete : Action::discard;
  return Step(std::make_unique<ControllerCall>(controller, action, std::move(key)));
}

ConfigSpec controller_spec() {
  ConfigSpec spec;
  spec.name = "drom.aggregateController";
  spec.title = "Aggregate controller";
  spec.doc =
      "Ends the open groups of the `aggregate` steps that name it. The step `bean` calls "
      "forceCompletionOfGroup(key), forceCompletionOfAllGroups, forceDiscardingOfGroup(key) or "
      "forceDiscardingOfAllGroups; the body becomes the number of groups.";
  spec.example = "- beans:\n    - name: groups\n      type: drom.aggregateController\n";
  return spec;
}

Result<void> make_controller(const std::string& name, const Config&, BuildContext& context) {
  const auto controller = std::make_shared<AggregateController>();
  const auto methods = std::make_shared<BeanMethods>();
  methods->make = [controller](std::string_view call, const Location& where, BuildContext& place) {
    return make_controller_call(*controller, call, where, place);
  };
  context.registry().bind(name, controller);
  context.registry().bind(name, methods);
  return {};
}

ConfigSpec repository_spec() {
  ConfigSpec spec;
  spec.name = "drom.memoryAggregationRepository";
  spec.title = "In-memory aggregation repository";
  spec.doc =
      "Keeps open groups in memory, as `aggregate` does by default. Steps that name the same "
      "repository do not share their groups.";
  spec.options = {{.name = "optimisticLocking",
                   .type = OptionType::boolean,
                   .doc = "Ignored: one thread owns the groups."}};
  spec.example = "- beans:\n    - name: groups\n      type: drom.memoryAggregationRepository\n";
  return spec;
}

Result<void> make_repository(const std::string& name, const Config&, BuildContext& context) {
  context.registry().bind(name, std::make_shared<MemoryAggregationRepository>());
  return {};
}

}  // namespace

void register_aggregate_beans(Registry& registry) {
  const std::string camel = "org.apache.camel.processor.aggregate.";
  registry.add(BeanInfo{"drom.aggregateController",
                        controller_spec,
                        make_controller,
                        {camel + "DefaultAggregateController"}});
  registry.add(BeanInfo{"drom.memoryAggregationRepository",
                        repository_spec,
                        make_repository,
                        {camel + "MemoryAggregationRepository"}});
}

}  // namespace drom
