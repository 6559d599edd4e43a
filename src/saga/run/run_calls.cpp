// How a run makes one call, and what its result means for the saga.
#include <boost/asio/io_context.hpp>

#include "base/answer.hpp"
#include "base/refusal.hpp"
#include "drom/rt/body_stream.hpp"
#include "machines/verdict.hpp"
#include "rt/completions.hpp"
#include "rt/failpoint.hpp"
#include "saga/run/run.hpp"
#include "spi/attachments/held_permits.hpp"
#include "spi/attachments/required_call.hpp"
#include "spi/call_id.hpp"
#include "spi/masked_error.hpp"
#include "spi/saga_service.hpp"
#include "spi/trace/probe.hpp"

namespace drom::saga {
namespace {

constexpr milliseconds kOutageReportPeriod{60'000};
constexpr std::string_view kKeyProperty = "SagaKey";

// What a saga block inside an action finds. Its compensation would not be part of the definition.
class ClosedSaga final : public Saga {
 public:
  explicit ClosedSaga(const Record& record) : id_(record.id), name_(record.address.name) {}
  const std::string& id() const override { return id_; }
  const std::string& route() const override { return name_; }
  bool decided() const override { return false; }
  async<Result<void>> enlist(const SagaStep&, Object, const Exchange&) override {
    co_return saga_error("a saga block cannot join the named saga '" + name_ + "'",
                         "make it a sagaStep, or give it propagation REQUIRES_NEW");
  }
  async<Result<void>> end(SagaOutcome, const Exchange&) override {
    co_return saga_error(
        "an action has asked to end the saga '" + name_ + "'",
        "a named saga ends after its last step, at sagaComplete or sagaReject, or at an error");
  }

 private:
  std::string id_, name_;
};

Failure failure_of(const Error& error, const CallRecord& calls, const Rule& rule) {
  const bool barred = is_refusal(error);
  // Most producers keep no record. A step that cannot be undone has to go by the kind of the error.
  const bool unsent =
      barred || calls.unsent + calls.barred > 0 || (rule.forward_only && error.refused());
  // A target that has got the call and says that it is unavailable is no outage.
  const bool answered = error.status != 0 && calls.sent > 0 && calls.unsent == 0;
  return {.temporary = error.retryable(),
          .counts = !barred && (error.kind != ErrorKind::not_connected || answered),
          .no_effect = calls.sent == calls.refused && (unsent || calls.refused > 0),
          // A wrong password says nothing about earlier attempts.
          .settled = calls.refused > 0 && error.kind == ErrorKind::rejected,
          .retry_after = error.retry_after};
}

}  // namespace

bool Run::is_wanted(Due due, uint64_t ticket) const {
  const auto found = calls_.find(due);
  return goes_on() && found != calls_.end() && found->second == ticket &&
         record.view().expects(due);
}

Result<Exchange> Run::input_of(Due due) {
  const bool acts = due.call == Call::action;
  Result<Exchange> out = messages_.input(due.step, !acts);
  if (!out) return out;
  if (!acts) attach(*out, std::make_shared<RequiredCall>());
  out->message.headers.set(kSagaHeader, record.id);
  // An action that runs several times cannot have the id of the first message.
  const bool once = record.rule(due.step).kind == Kind::step && record.item_of(due.step) == kNone &&
                    record.view().loop_of(due.step) == kNone;
  begin_saga_calls(*out, record.key(due),
                   acts && once ? std::optional(node_.targets.actions(
                                      *record.definition, record.state.entries[due.step].rule))
                                : std::nullopt);
  if (acts) attach<Saga>(*out, std::make_shared<ClosedSaga>(record));
  out->serial = node_.shard.rng.next() >> 1;
  out->created = node_.shard.clock.wall();
  out->depth = depth_;
  out->kept = true;
  return out;
}

// A transacted call holds the gate from its start: it must not wait for a commit that waits for it.
async<> Run::call(Due due, uint64_t ticket) {
  const DefinitionPtr definition = record.definition;
  const StepText& step = record.text(due.step);
  const bool local = record.rule(due.step).local;
  const std::string& name = *node_.names.insert(record.address.name).first;
  const std::string& step_name = *node_.names.insert(step.name).first;
  std::optional<Gate::Permit> permit;
  if (local && gate_->try_enter()) permit.emplace(gate_);
  if (local && !permit) permit.emplace(co_await gate_->acquire());
  if (!is_wanted(due, ticket)) co_return;
  const auto calls = std::make_shared<CallRecord>();
  Result<Exchange> input = input_of(due);
  if (!input) {
    if (!permit) permit.emplace(co_await gate_->acquire());
    if (is_wanted(due, ticket)) more_ = co_await fail(due, input.error(), *calls);
    co_return;
  }
  Exchange& exchange = *input;
  attach(exchange, calls);
  AsyncProcessor& target = node_.targets.at(step.target(due.call));
  UnitPlan plan;
  UnitOfWork unit;
  std::optional<RouteUnits::Entry> entry;
  if (local) {
    exchange.unit = &unit;
    plan.only_sql = node_.store.syntax().single_writer && node_.targets.only_sql(target, exchange);
    if (plan.only_sql) entry.emplace(RouteUnits::of(node_.shard.io), exchange, plan);
    unit.final_captures = node_.store.database().sends() != nullptr;
  }
  const Shard& shard = node_.shard;
  Scope scope{shard.clock, shard.log, shard.rng, shard.env, name, step_name, nullptr};
  Probe* const probe = anyone_observes()
                           ? node_.targets.probe_of(name + "/" + step_name + "/" +
                                                    kRoles.at(static_cast<size_t>(due.call)))
                           : nullptr;
  const TracePtr of_saga = trace_of(exchange);
  const int64_t tries = record.state.entries[due.step].tries.at(static_cast<size_t>(due.call));
  OpenSpans spans(probe, exchange, shard.clock,
                  {.attempt = static_cast<int>(std::min<int64_t>(tries, INT_MAX - 1)) + 1});
  const TracePtr of_call = trace_of(exchange);
  if (probe) failpoint("saga.before_call", &probe->place);
  co_await run_one(target, exchange, scope);
  if (probe) failpoint("saga.after_call", &probe->place);
  // The stored result names the saga's own span, so that the calls are siblings.
  set_trace(exchange, of_saga ? of_saga : of_call);
  release_permits(exchange);
  fail_if_cut_short(exchange);
  if (!exchange.failed() && exchange.message.stream) {
    const Result<void> read = co_await read_in(exchange.message);
    if (!read) exchange.fail(read.error());
  }
  if (!permit) permit.emplace(co_await gate_->acquire());
  trace_ = of_call;
  const bool wanted = is_wanted(due, ticket);
  const int64_t version = record.version, stamp = record.stamp;
  Result<bool> saved = false;
  if (wanted && !exchange.failed()) saved = co_await succeed(due, exchange, *calls);
  co_await unit.rollback();
  exchange.unit = nullptr;
  if (plan.withdrawn) exchange.fail(*plan.withdrawn);
  const bool undone = plan.withdrawn || (saved && !unit.committed());
  if (local && undone) note_rollback(probe, exchange);
  if (exchange.failed()) {
    spans.end();
    if (wanted && (exchange.error->kind != ErrorKind::cancelled || !node_.engine.stopping())) {
      saved = true;
      if (unsaved_) saved = co_await reload(version, stamp);
      if (saved && *saved) saved = co_await fail(due, *exchange.error, *calls);
    }
  } else if (!saved || !*saved) {
    exchange.fail(Error(ErrorKind::cancelled, "the result of the saga step was not stored"));
  }
  spans.end();
  if (wanted) more_ = saved;
  if (calls_.empty()) turn = nullptr;
  permit.reset();
  co_await Completions::run(exchange);
  if (due.call == Call::action && definition->straight) last_action_ = std::move(exchange);
}

// Fails the exchange if the call turns out to have failed after all.
async<Result<bool>> Run::succeed(Due due, Exchange& exchange, const CallRecord& calls) {
  tick();
  node_.succeeded(record, due);
  exchange.properties.erase(kKeyProperty);
  Result<Messages::Output> output = Messages::Output();
  if (due.call == Call::action && record.deadline &&
      node_.shard.clock.steady() >= *record.deadline) {
    output = Error(ErrorKind::timeout, "the action has ended after the timeout of the saga");
  } else if (due.call == Call::action) {
    output = messages_.of_action(due.step, exchange, calls.sent > 0);
  }
  if (!output) {
    exchange.fail(output.error());
    co_return false;
  }
  calls_.erase(due);
  const Result<void> passed = pass_on(due, *output);
  if (!passed) co_return passed.error();
  Result<bool> saved = co_await commit(exchange.unit);
  if (!saved && exchange.unit) exchange.fail(saved.error());
  co_return saved;
}

// The error stays while it explains a compensation, or another branch is in trouble.
Result<void> Run::pass_on(Due due, const Messages::Output& output) {
  const bool troubled = std::ranges::any_of(record.state.open, [&](size_t step) {
    const Entry& entry = record.state.entries[step];
    return step != due.step && (entry.tries[0] > 0 || (entry.pending && !entry.alarm));
  });
  if (undecided(record.state.status) && !troubled) record.error.clear();
  if (due.call == Call::completion && !record.error.empty() && record.given_up() == 0)
    record.error.clear();
  if (due.call == Call::compensation && !record.text(due.step).reply.empty()) {
    machine().await_reply(due.step);
  } else {
    machine().succeeded(due);
  }
  if (record.state.status == Status::completed) record.error.clear();
  return messages_.hand_on(output);
}

async<Result<bool>> Run::fail(Due due, const Error& failure, const CallRecord& calls) {
  Error error = failure;
  mask_error(error, node_.shard.env);
  tick();
  calls_.erase(due);
  record.step_errors[due.step] = with_answer(error);
  if (!time_out()) note_failure(due, error, calls);
  return commit(nullptr);
}

Failure Run::judge(Due due, const Error& error, const CallRecord& calls) {
  Failure failure = failure_of(error, calls, record.rule(due.step));
  failure.parks = messages_.is_new_refusal(error);
  const bool must_succeed = record.view().must_succeed(due);
  // Any other action has its maxAttempts, and pauses its site only where it would use none of them.
  if (!must_succeed && failure.counts) return failure;
  const MessageState call{message_number(record.id), record.state.entries[due.step].attempts};
  node_.site_of(record, due)
      .judge(error, call, policy_, node_.shard.clock.steady(), node_.shard.rng.next(), failure);
  failure.counts = failure.counts && must_succeed;
  return failure;
}

void Run::note_error(size_t step, const std::string& error) {
  if (record.state.entries[step].mark == Mark::undo_failed && record.given_up() == 1)
    record.reason = record.error;
  record.error = record.name(step) + ": " + error;
}

void Run::note_failure(Due due, const Error& error, const CallRecord& calls) {
  // In a route, the error has skipped the steps after the call.
  if (due.call == Call::compensation && !record.rule(due.step).local && calls.sent > 0 &&
      !node_.targets.is_route(record.text(due.step).target(due.call)) &&
      std::ranges::count(node_.options.undone_codes, std::to_string(error.status)) > 0) {
    log_about(trace_, node_.shard.log)
        ->info(record.address.name,
               "saga " + record.key(due) + " has nothing to undo: " + with_answer(error));
    node_.succeeded(record, due);
    return machine().succeeded(due);
  }
  const Failure failure = judge(due, error, calls);
  const bool back = record.state.status == Status::compensating;
  machine().failed(due, failure, node_.shard.rng.next());
  const Entry& entry = record.state.entries[due.step];
  // The reason for a compensation stays while that compensation is repeated.
  if (!back || entry.mark == Mark::undo_failed) note_error(due.step, with_answer(error));
  const bool again = record.state.open.contains(due.step) && entry.alarm > record.now;
  const SteadyTime now = node_.shard.clock.steady();
  if (again) {
    ++node_.counts.retries;
    node_.failing.failed(message_number(record.id), now, *entry.alarm - record.now);
    node_.last_failure = "saga " + record.key(due) + ": " + error.message();
  } else {
    node_.failing.ended(message_number(record.id));
  }
  const bool reports_outage = again && !failure.counts && now >= node_.next_outage_report;
  if (reports_outage) node_.next_outage_report = now + kOutageReportPeriod;
  if (failure.counts || !again || reports_outage)
    log_about(trace_, node_.shard.log)
        ->warn(record.address.name,
               "saga " + record.key(due) + " has failed" +
                   (again ? " and is repeated in " + to_string(*entry.alarm - record.now) : "") +
                   ": " + error.message());
}

}  // namespace drom::saga
