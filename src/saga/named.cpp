#include "saga/named.hpp"

#include <ranges>

#include "durable/stored_message.hpp"
#include "expr/time_guess.hpp"
#include "saga/plan/plan.hpp"
#include "saga/run/correlation.hpp"
#include "saga/run/run.hpp"
#include "saga/run/signals.hpp"
#include "spi/attachments/required_call.hpp"
#include "spi/attachments/tenant.hpp"
#include "spi/load/holders.hpp"
#include "spi/saga_service.hpp"
#include "spi/step_support.hpp"

namespace drom::saga {
namespace {

class NamedSaga final : public AsyncProcessor {
 public:
  NamedSaga(Node& node, const Config& config, OptionExpressions options, Plan plan)
      : node_(node),
        name_(config.text("name")),
        correlation_(config.expression("correlation")),
        deadline_(config.expression("deadline")),
        independent_(config.text("propagation") == "REQUIRES_NEW"),
        options_(std::move(options)),
        plan_(std::move(plan)) {
    if (config.has("timeout")) timeout_ = config.duration("timeout");
  }

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      Result<void> started = co_await start(exchange, scope);
      if (!started) exchange.fail(std::move(started.error()));
    }
  }

 private:
  Result<std::string> written_correlation(const Exchange& exchange, const Scope& scope) const {
    if (!independent_ && attached<Saga>(exchange))
      return saga_error("the named saga '" + name_ + "' cannot join another saga",
                        "give it propagation REQUIRES_NEW");
    const Result<Value> value = correlation_->evaluate(exchange, scope.eval());
    if (!value) return value.error();
    return checked_correlation(exchange, value->to_text(), "correlation of the saga");
  }

  Result<std::shared_ptr<Run>> first_run(const std::string& correlation, const Exchange& exchange,
                                         const Scope& scope) const {
    Record out;
    out.address = {node_.options.service, name_, correlation};
    const Result<Object> options = evaluate(options_, exchange, scope);
    const Result<Value> stored = options ? store_options(*options) : options.error();
    if (!stored) return stored.error();
    Exchange first = exchange.copy();
    set_saga(first, nullptr);
    Messages::mark_release(first);
    node_.targets.pass_ids(first, scope, *plan_.definition);
    Result<std::string> input = durable::store_message(first);
    if (!input) return input.error();
    out.id = node_.store.new_id();
    out.definition = plan_.definition;
    out.options = *stored;
    if (timeout_) out.deadline = scope.clock.steady() + *timeout_;
    if (deadline_) {
      const Result<Value> value = deadline_->evaluate(exchange, scope.eval());
      if (!value) return value.error();
      if (!plan_.zone || !value->is_text())
        if (Result<void> kept = expr::check_moment(*value, "deadline", scope.eval()); !kept)
          return kept.error();
      const Result<milliseconds> left = time_left(*value, timeout_, plan_.zone, node_.wall());
      if (!left) return left.error();
      out.deadline = scope.clock.steady() + *left;
    }
    const auto run = std::make_shared<Run>(node_, std::move(out));
    const Result<void> begun = run->begin(durable::blob(std::move(*input)), plan_.deadlines);
    if (!begun) return begun.error();
    return run;
  }

  async<Result<void>> start(Exchange& exchange, Scope& scope) {
    Result<std::string> key = written_correlation(exchange, scope);
    if (key && tenant_of(exchange))
      key = co_await own_correlation(node_, name_, *key, exchange, true);
    if (!key) co_return key.error();
    const std::string& correlation = *key;
    const Result<std::shared_ptr<Run>> first = first_run(correlation, exchange, scope);
    if (!first) co_return first.error();
    Run& run = **first;
    const Result<bool> fresh = co_await node_.store.save(run.record, exchange.unit);
    if (!fresh) co_return fresh.error();
    if (!*fresh) {
      const Result<Standing> known = co_await standing_of(node_, name_, correlation, exchange.unit);
      if (!known) co_return known.error();
      if (known->id.empty())
        co_return Error(ErrorKind::transient, "another process is starting the same saga");
      exchange.properties.set("CamelDuplicateMessage", true);
      report(exchange, *known);
      co_return tell_outer(exchange, *known);
    }
    co_await Run::follow(*first, exchange);
    if (std::optional<Exchange> result = run.take_result()) {
      exchange.message = std::move(result->message);
      exchange.variables = std::move(result->variables);
      for (auto& [name, value] : result->properties)
        exchange.properties.set(name, std::move(value));
    }
    Standing saga{run.record.id, std::string(name_of(run.committed.status)), run.committed.step,
                  run.committed.error, run.committed.rejection};
    if (!exchange.unit && run.is_behind()) {
      // The message must not fail once its saga is stored, so an error leaves the older status.
      Result<Standing> now = co_await standing_of(node_, name_, correlation, nullptr);
      if (now && now->id == saga.id) saga = std::move(*now);
    }
    report(exchange, saga);
    co_return tell_outer(exchange, saga);
  }

  // The header alone would let an enclosing saga take its call for done.
  Result<void> tell_outer(const Exchange& exchange, const Standing& saga) const {
    if (!attached<Saga>(exchange) && !attached<RequiredCall>(exchange)) return {};
    if (!turned_back(saga.status)) return {};
    return saga_error("the inner saga '" + name_ + "' is " + saga.status +
                          (saga.error.empty() ? "" : ": " + saga.error),
                      "catch this with doTry if the outer saga can do without it");
  }

  Node& node_;
  std::string name_;
  ExpressionPtr correlation_, deadline_;
  bool independent_;
  std::optional<milliseconds> timeout_;
  OptionExpressions options_;
  Plan plan_;
};

async<Result<void>> warn_of_holders(bool any, std::string saga, Log& log) {
  if (any)
    log.warn(saga,
             "a saga step ends when its message has joined an aggregate or resequence, so a crash "
             "loses the open groups (give each aggregate a repository)");
  co_return Result<void>();
}

}  // namespace

Result<Object> evaluate(const OptionExpressions& options, const Exchange& exchange,
                        const Scope& scope) {
  Object out;
  for (const auto& [key, expression] : options) {
    Result<Value> value = expression->evaluate(exchange, scope.eval());
    if (!value) return std::move(value.error());
    if (!value->is_null()) out.set(key, std::move(*value));
  }
  return out;
}

Step make_named_saga(const StepSpec& spec, const Config& config, OptionExpressions options,
                     BuildContext& context) {
  const Result<Node*> node = durable_service(config, context);
  if (!node) {
    context.diagnostics().error("E0502", config.where("sagaService"), node.error().what,
                                node.error().hint);
    return Step();
  }
  context.joins((*node)->store.database().name(), config.where());
  Holders& holders = Holders::of(context);
  const size_t first_call = RouteGraph::of(context).next_call();
  const size_t earlier_holders = holders.steps.size();
  Plan plan = make_plan(**node, spec, config, context);
  const bool holds = std::ranges::any_of(holders.steps | std::views::drop(earlier_holders),
                                         [](const Holder* step) { return !step->facts().durable; });
  const RouteGraph::Range calls{first_call, RouteGraph::of(context).next_call()};
  context.on_start("saga",
                   [&holders, holds, calls, name = config.text("name"), &log = context.log()] {
                     return warn_of_holders(holds || holders.any_behind(calls), name, log);
                   });
  return Step(std::make_unique<NamedSaga>(**node, config, std::move(options), std::move(plan)));
}

Result<Node*> durable_service(const Config& config, BuildContext& context) {
  Result<Node*> node = named_or_only<Node>(context.registry(), config.text("sagaService"),
                                           "durable saga service", "sagaService");
  if (!node || *node) return node;
  if (auto failed = FailedBeans::instead_of(context.registry(), "", "durable saga service"))
    return *failed;
  return Error(ErrorKind::config, "a saga with a name needs a durable saga service",
               "declare a bean of type drom.sqlSagaService; without `name` and `correlation` the "
               "sagaSteps run in memory");
}

}  // namespace drom::saga
