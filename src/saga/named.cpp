#include "saga/named.hpp"

#include <ranges>

#include "durable/stored_message.hpp"
#include "saga/blocks.hpp"
#include "saga/plan.hpp"
#include "saga/run.hpp"
#include "spi/holders.hpp"
#include "spi/required_call.hpp"
#include "spi/step_support.hpp"

namespace drom::saga {
namespace {

constexpr std::string_view kErrorHeader = "SagaError";
constexpr std::string_view kSignalHeader = "SagaSignal";
constexpr std::string_view kAccepted = "accepted", kDuplicate = "duplicate", kLate = "late";
constexpr std::string_view kUnmatched = "unmatched";

// Signals beyond those that a wait can take are not stored.
constexpr const char* kSignal = R"({insert} drom_saga_event
  (service, name, correlation, event, message_id, body, created_at)
SELECT $1{text}, $2{text}, $3{text}, $4{text}, $5{text}, $6{bytea}, {now}
FROM (SELECT count(*) AS n FROM drom_saga_event WHERE service = $1{text} AND name = $2{text}
  AND correlation = $3{text} AND event = $4{text}) AS known WHERE known.n < $7{bigint}{unless_known})";

// Holds back the saga's next commit until the signal is committed. A timeout of the wait that has
// already looked for signals loses its version check, so an accepted signal is never too late.
// It goes by the id, as all writers do: in MariaDB, locks through two indexes can deadlock.
constexpr const char* kLockForSignal = R"(UPDATE drom_saga
SET version = version + CASE WHEN status = 'waiting' AND step = $2{text} AND wake_at IS NOT NULL THEN 1 ELSE 0 END
WHERE id = $1{text})";
constexpr const char* kWaitState = R"(SELECT s.status, s.deadline_at - {now}, t.state, t.error
FROM drom_saga AS s LEFT JOIN drom_saga_step AS t ON t.saga_id = s.id AND t.seq >= 0 AND t.step = $2{text}
WHERE s.id = $1{text})";

bool turned_back(std::string_view status) {
  return status == name_of(Status::compensating) || status == name_of(Status::compensated) ||
         status == name_of(Status::compensation_failed) || status == name_of(Status::abandoned);
}

// `saga` is the row of kWaitState.
std::string_view outcome_of_signal(const List& saga, bool stored) {
  // Only a timeout leaves an error at a wait. The repetition of a signal that was taken is not late.
  if (saga[2].raw() == name_of(Mark::done)) return saga[3].is_null() ? kDuplicate : kLate;
  const std::string_view status = saga[0].raw();
  if (turned_back(status) || status == name_of(Status::completing) ||
      status == name_of(Status::completed) ||
      (!saga[1].is_null() && durable::integer(saga[1]) <= 0))
    return kLate;
  return stored ? kAccepted : kDuplicate;
}

void report(Exchange& exchange, const Store::Summary& saga) {
  Headers& headers = exchange.message.headers;
  headers.set(kSagaHeader, saga.id);
  headers.set(kStatusHeader, saga.status);
  headers.erase(kErrorHeader);
  // An error text can name internal hosts, so no producer and no reply sends it by itself.
  if (!saga.error.empty()) headers.set(kErrorHeader, saga.error, HeaderOrigin::parameter);
}

class NamedSaga final : public AsyncProcessor {
 public:
  NamedSaga(Node& node, const Config& config, OptionExpressions options, Plan plan)
      : node_(node),
        name_(config.text("name")),
        correlation_(config.expression("correlation")),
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
  Result<Record> first_record(const Exchange& exchange, const Scope& scope) const {
    if (!independent_ && attached<Saga>(exchange))
      return saga_error("the named saga '" + name_ + "' cannot join another saga",
                        "give it propagation REQUIRES_NEW");
    const Result<Value> correlation = correlation_->evaluate(exchange, scope.eval());
    if (!correlation) return correlation.error();
    Record out;
    out.address = {node_.options.service, name_, correlation->to_text()};
    const Result<void> fits = check_key(out.address.correlation, "correlation of the saga");
    if (!fits) return fits.error();
    const Result<Object> options = evaluate(options_, exchange, scope);
    const Result<Value> stored = options ? store_options(*options) : options.error();
    if (!stored) return stored.error();
    Exchange first = exchange.copy();
    set_saga(first, nullptr);
    node_.targets.pass_ids(first, scope, *plan_.definition);
    Result<std::string> input = durable::store_message(first);
    if (!input) return input.error();
    out.id = node_.store.new_id();
    out.definition = plan_.definition;
    out.options = *stored;
    out.runner = node_.owner.id();
    if (timeout_) out.deadline = scope.clock.steady() + *timeout_;
    out.machine(node_.options.policy).advance();
    out.inputs.resize(out.state.entries.size(), durable::blob(std::move(*input)));
    return out;
  }

  async<Result<void>> start(Exchange& exchange, Scope& scope) {
    Result<Record> first = first_record(exchange, scope);
    if (!first) co_return first.error();
    const auto run = std::make_shared<Run>(node_, std::move(*first));
    const Result<bool> fresh = co_await node_.store.save(run->record, exchange.unit);
    if (!fresh) co_return fresh.error();
    const Record& record = run->record;
    if (!*fresh) {
      const Result<Store::Summary> known = co_await node_.store.find(record.address, exchange.unit);
      if (!known) co_return known.error();
      if (known->id.empty())
        co_return Error(ErrorKind::transient, "another process is starting the same saga");
      exchange.properties.set("CamelDuplicateMessage", true);
      report(exchange, *known);
      co_return tell_outer(exchange, *known);
    }
    co_await Run::follow(run, exchange);
    if (record.state.status == Status::completed && run->result) {
      exchange.message = std::move(run->result->message);
      exchange.variables = std::move(run->result->variables);
      for (auto& [name, value] : run->result->properties)
        exchange.properties.set(name, std::move(value));
    }
    const Store::Summary saga{record.id, std::string(name_of(record.state.status)), record.error};
    report(exchange, saga);
    co_return tell_outer(exchange, saga);
  }

  // The header alone would let an enclosing saga take its call for done.
  Result<void> tell_outer(const Exchange& exchange, const Store::Summary& saga) const {
    if (!attached<Saga>(exchange) && !attached<RequiredCall>(exchange)) return {};
    if (!turned_back(saga.status)) return {};
    return saga_error("the inner saga '" + name_ + "' is " + saga.status +
                          (saga.error.empty() ? "" : ": " + saga.error),
                      "catch this with doTry if the outer saga can do without it");
  }

  Node& node_;
  std::string name_;
  ExpressionPtr correlation_;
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

Error no_saga(const Address& at) {
  return {ErrorKind::transient, "no saga '" + at.name + "' has this correlation",
          "the message can have overtaken the one that starts the saga; deliver it again"};
}

// Runs the saga if it waits. It looks after the commit of the signal, as a saga that begins to wait
// looks for signals after its own.
class Nudge final : public DeferredAction {
 public:
  Nudge(Node& node, Address address) : node_(node), address_(std::move(address)) {}

  async<Result<void>> run() override {
    const Result<Store::Summary> saga = co_await node_.store.find(address_, nullptr);
    // After an error recovery finds the signal.
    if (!saga || saga->status != name_of(Status::waiting)) co_return Result<void>();
    Record record;
    record.id = saga->id;
    const Exchange outside;
    co_await Run::follow(std::make_shared<Run>(node_, std::move(record)), outside);
    co_return Result<void>();
  }

 private:
  Node& node_;
  Address address_;
};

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
  return Error(ErrorKind::config, "a saga with a name needs a durable saga service",
               "declare a bean of type drom.sqlSagaService; without `name` and `correlation` the "
               "sagaSteps run in memory");
}

async<Result<void>> signal(Node& node, Signal signal, Exchange& exchange) {
  Exchange carrier;
  carrier.message.body = exchange.message.body;
  Result<std::string> body = durable::store_message(carrier);
  if (!body) co_return body.error();
  const Address at{node.options.service, signal.name, signal.correlation};
  Headers& headers = exchange.message.headers;
  headers.set(kSignalHeader, kUnmatched);
  const Result<Store::Summary> known = co_await node.store.find(at, exchange.unit);
  if (!known) co_return known.error();
  if (known->id.empty() && signal.fails_if_unmatched) co_return no_saga(at);
  const List wait{known->id, signal.event};
  std::vector<sql::Command> commands;
  commands.push_back(node.store.command(kLockForSignal, wait));
  commands.push_back(node.store.command(
      kSignal, {at.service, at.name, at.correlation, signal.event, signal.message_id,
                durable::blob(std::move(*body)), kSignalsMax}));
  commands.push_back(node.store.command(kWaitState, wait));
  const Result<std::vector<sql::Rows>> done =
      co_await node.store.run(std::move(commands), exchange.unit);
  if (!done) co_return done.error();
  for (const List& saga : done->back().rows) {
    const std::string_view outcome = outcome_of_signal(saga, (*done)[1].affected > 0);
    headers.set(kSignalHeader, outcome);
    if (outcome != kAccepted) headers.set(kStatusHeader, saga[0]);
    if (outcome != kLate) continue;
    const std::string text = "the signal '" + signal.event + "' has come too late for the saga " +
                             at.name + "/" + at.correlation + ", which is " + saga[0].to_text();
    if (signal.fails_if_late) co_return saga_error(text, "undo what the signal reports");
    node.shard.log.warn(at.name, text);
  }
  auto nudge = std::make_unique<Nudge>(node, at);
  if (!exchange.unit) co_return co_await nudge->run();
  exchange.unit->defer(std::move(nudge));
  co_return Result<void>();
}

async<Result<void>> compensate(Node& node, Signal signal, Exchange& exchange) {
  const Address at{node.options.service, signal.name, signal.correlation};
  const Result<Store::Summary> saga = co_await node.store.find(at, exchange.unit);
  if (!saga) co_return saga.error();
  if (saga->id.empty()) co_return no_saga(at);
  const Decision decision = [&node](Record& record) {
    record.error = "a message has asked for the compensation";
    return undecided(record.state.status) && record.machine(node.options.policy).cancel();
  };
  const Result<Status> status = co_await decide(node, saga->id, decision, exchange);
  if (!status) co_return status.error();
  exchange.message.headers.set(kStatusHeader, name_of(*status));
  co_return Result<void>();
}

}  // namespace drom::saga
