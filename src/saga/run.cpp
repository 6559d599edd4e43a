#include "saga/run.hpp"

#include <boost/asio/io_context.hpp>

#include "base/refusal.hpp"
#include "drom/rt/body_stream.hpp"
#include "durable/stored_message.hpp"
#include "rt/completions.hpp"
#include "spi/call_id.hpp"
#include "spi/final_unit.hpp"
#include "spi/held_permits.hpp"
#include "spi/probe.hpp"
#include "spi/required_call.hpp"
#include "spi/saga_service.hpp"

namespace drom::saga {
namespace {

constexpr milliseconds kCallerWaitMax{30'000};
constexpr milliseconds kOutageReportPeriod{60'000};
constexpr std::string_view kKeyProperty = "SagaKey";
// In a stored input: its body is not the result of the step before.
constexpr std::string_view kNoResultProperty = "SagaNoResult";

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
    co_return saga_error("an action has asked to end the saga '" + name_ + "'",
                         "a named saga completes after its last step, and compensates at an error");
  }

 private:
  std::string id_, name_;
};

// An answer without a body, such as a 204, leaves the message for the next step as it was sent.
// Otherwise that step and its compensation would have nothing to send.
Result<Exchange> with_sent_body(const Exchange& output, const Value& input) {
  Result<Exchange> sent = durable::restore_message(input.raw());
  if (!sent) return sent;
  Exchange out = output.copy();
  out.properties.set(kNoResultProperty, true);
  out.message.body = sent->message.body;
  if (sent->message.has_its_own_body()) out.message.described = BodyMark(out.message.body, nullptr);
  for (const std::string_view name : {"Content-Type", "Content-Encoding"}) {
    out.message.headers.erase(name);
    for (const Headers::Entry& entry : sent->message.headers)
      if (iequals(entry.first, name))
        out.message.headers.set(entry.first, entry.second, entry.origin);
  }
  return out;
}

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

class Run::AfterCommit final : public DeferredAction {
 public:
  explicit AfterCommit(std::shared_ptr<Run> run) : run_(std::move(run)) {}
  async<Result<void>> run() override {
    co_await start_and_wait(run_);
    co_return Result<void>();
  }

 private:
  std::shared_ptr<Run> run_;
};

Run::Run(Node& node, Record given)
    : record(std::move(given)),
      node_(node),
      policy_(node.options.policy),
      hold_(std::in_place, node, record.id) {}

async<> Run::follow(std::shared_ptr<Run> run, const Exchange& by) {
  run->depth_ = by.depth;
  if (by.unit) co_return by.unit->defer(std::make_unique<AfterCommit>(run));
  co_await start_and_wait(run);
}

async<> Run::start_and_wait(std::shared_ptr<Run> run) {
  if (run->record.definition) run->node_.committed(run->record);
  run->node_.background.tasks.spawn("saga", in_background(run));
  if (run->hold_) co_await run->ended_.wait(run->node_.shard.clock, kCallerWaitMax);
}

async<> Run::in_background(std::shared_ptr<Run> run) {
  const Result<void> driven = co_await run->drive(0);
  if (!driven)
    run->node_.shard.log.warn(
        "saga", "saga " + run->record.id + " goes on later: " + driven.error().message());
  run->hold_.reset();
  run->ended_.ring_all();
}

async<Result<void>> Run::drive(int64_t orphaned) {
  Result<bool> more = true;
  if (!record.definition) more = co_await take(orphaned);
  while (more && *more) {
    const std::optional<Due> due = record.machine(policy_).next();
    if (due && !record.runner.empty()) {
      more = co_await call(*due);
    } else if (record.state.status == Status::waiting) {
      // A signal looks for its saga after its own commit, so one of the two finds the other.
      more = co_await await_signals(false);
    } else {
      break;
    }
  }
  if (!more) co_return more.error();
  hold_->finished = !outdated_;
  co_return Result<void>();
}

async<Result<bool>> Run::take(int64_t orphaned) {
  Result<Record> loaded = co_await node_.store.load(record.id, nullptr);
  if (!loaded) co_return loaded.error();
  record = std::move(*loaded);
  if (ended(record.state.status) || (!record.runner.empty() && record.version != orphaned))
    co_return false;
  const Result<void> runnable = node_.can_run(record);
  if (!runnable) co_return runnable.error();
  Record next = record;
  if (node_.time_out(next)) co_return co_await commit(std::move(next), nullptr);
  const bool due = record.state.pause == milliseconds(0);
  if (record.state.status == Status::waiting) co_return co_await await_signals(due);
  if (!due) co_return false;
  if (!record.runner.empty() && !recover(next)) co_return false;
  co_return co_await commit(std::move(next), nullptr);
}

// For a saga whose runner is gone. False if its call has to wait for its turn.
bool Run::recover(Record& next) {
  Machine machine = next.machine(policy_);
  const std::optional<Due> due = machine.next();
  AfterCrashes verdict = AfterCrashes::run;
  if (record.runner == node_.owner.id() || record.runner == kStoppedRunner) {
    machine.interrupted();
  } else {
    verdict = machine.crashed();
  }
  if (verdict == AfterCrashes::run_alone) {
    // From the start of the process, which includes opening its stores.
    const SteadyTime from = node_.started + 2 * calm_time(next.state.entries[due->step].crashes);
    if (!turn && node_.shard.clock.steady() >= from) turn = node_.suspects.take();
    if (!turn) {
      turn_from = from;
      return false;
    }
  } else if (verdict == AfterCrashes::set_aside) {
    next.step_error.emplace(due->step, crash_reason(kCrashesToSetAside));
    next.error = record.definition->steps[due->step].name + ": " + next.step_error->second;
  }
  ++node_.counts.recovered;
  if (next.is_block() && machine.cancel()) next.error = "its block was interrupted";
  return true;
}

async<Result<bool>> Run::await_signals(bool overdue) {
  if (record.is_block()) co_return false;
  const size_t step = record.state.entries.size() - 1;
  const std::string name = record.definition->steps[step].name;
  const int64_t wanted = record.definition->rules[step].signals;
  const Address& at = record.address;
  const sql::Command select = node_.store.command(
      "SELECT body FROM drom_saga_event WHERE service = $1{text} AND name = $2{text} AND "
      "correlation = $3{text} AND event = $4{text} AND $5{bigint} <= (SELECT count(*) FROM "
      "drom_saga_event WHERE service = $1{text} AND name = $2{text} AND correlation = $3{text} AND "
      "event = $4{text}) ORDER BY created_at, message_id LIMIT $5{bigint}",
      {at.service, at.name, at.correlation, name, wanted});
  const Result<sql::Rows> found = co_await node_.store.query(select);
  if (!found) co_return found.error();
  if (found->rows.empty() && !overdue) co_return false;
  Record next = record;
  if (found->rows.empty()) {
    next.machine(policy_).wait_expired();
    next.inputs.resize(next.state.entries.size(), record.inputs[step]);
    next.step_error.emplace(step, "no signal has come in time");
    next.timeout = "the wait '" + name + "' has timed out";
    if (next.state.entries[step].mark != Mark::done) {
      ++node_.counts.timeouts;
      next.error = name + ": " + next.step_error->second;
    }
    co_return co_await commit(std::move(next), nullptr);
  }
  Result<Exchange> output = durable::restore_message(record.inputs[step].raw());
  if (!output) co_return output.error();
  List bodies;
  for (const List& row : found->rows) {
    Result<Exchange> signal = durable::restore_message(row[0].raw());
    if (!signal) co_return signal.error();
    bodies.push_back(std::move(signal->message.body));
  }
  output->variables.set(name, wanted == 1 ? bodies[0] : Value(bodies));
  const Result<void> passed = pass_on(next, *output);
  if (!passed) {
    if (!next.machine(policy_).cancel()) co_return passed.error();
    next.error = name + ": " + passed.error().what;
  }
  co_return co_await commit(std::move(next), nullptr);
}

// Ends the current step with `output`, which is the input of the next one. An error changes nothing.
Result<void> Run::pass_on(Record& next, const Exchange& output) const {
  Result<std::string> bytes = std::string();
  if (next.state.entries.size() < next.definition->steps.size())
    bytes = durable::store_message(output);
  if (!bytes) return bytes.error();
  next.machine(policy_).succeeded();
  next.inputs.resize(next.state.entries.size(), durable::blob(std::move(*bytes)));
  next.error.clear();
  return {};
}

// The first attempt reads the stored message too, so a call is the same before and after a crash.
Result<Exchange> Run::input_of(Due due) const {
  Result<Exchange> out = durable::restore_message(record.inputs[due.step].raw());
  if (!out) return out;
  if (!record.options.is_null()) {
    Result<Exchange> options = durable::restore_message(record.options.raw());
    if (!options) return options;
    for (const auto& [name, value] : options->message.headers)
      out->message.headers.set(name, value);
  }
  if (!record.is_block() && due.step + 1 < record.inputs.size()) {
    Result<Exchange> after = durable::restore_message(record.inputs[due.step + 1].raw());
    if (after && after->properties.find(kNoResultProperty)) after->message.body = Value();
    if (after) out->properties.set("SagaResult", std::move(after->message.body));
  }
  out->properties.erase(kNoResultProperty);
  if (due.call != Call::action) attach(*out, std::make_shared<RequiredCall>());
  out->message.headers.set(kSagaHeader, record.id);
  begin_saga_calls(*out, record.key(due),
                   due.call == Call::action
                       ? std::optional(node_.targets.actions(*record.definition, due.step))
                       : std::nullopt);
  if (due.call == Call::action) attach<Saga>(*out, std::make_shared<ClosedSaga>(record));
  out->serial = node_.shard.rng.next() >> 1;
  out->created = node_.shard.clock.wall();
  out->depth = depth_;
  out->kept = true;
  return out;
}

async<Result<bool>> Run::call(Due due) {
  const DefinitionPtr definition = record.definition;
  const StepText& step = definition->steps[due.step];
  const std::string& name = *node_.names.insert(record.address.name).first;
  const std::string& step_name = *node_.names.insert(step.name).first;
  const auto calls = std::make_shared<CallRecord>();
  Result<Exchange> input = input_of(due);
  if (!input) co_return co_await commit(after_failure(due, input.error(), *calls), nullptr);
  Exchange& exchange = *input;
  attach(exchange, calls);
  AsyncProcessor& target = node_.targets.at(step.target(due.call));
  UnitPlan plan;
  UnitOfWork unit;
  std::optional<RouteUnits::Entry> entry;
  if (definition->rules[due.step].local) {
    exchange.unit = &unit;
    plan.only_sql = node_.store.syntax().sqlite() && node_.targets.only_sql(target, exchange);
    if (plan.only_sql) entry.emplace(RouteUnits::of(node_.shard.io), exchange, plan);
    attach(exchange, std::make_shared<FinalUnit>(
                         FinalUnit{&unit, node_.store.database().sends() != nullptr}));
  }
  const Shard& shard = node_.shard;
  Scope scope{shard.clock, shard.log, shard.rng, shard.env, name, step_name, nullptr};
  Probe* const probe = anyone_observes()
                           ? node_.targets.probe_of(name + "/" + step_name + "/" +
                                                    kRoles.at(static_cast<size_t>(due.call)))
                           : nullptr;
  const TracePtr of_saga = trace_of(exchange);
  const int64_t failures = std::min<int64_t>(record.state.entries[due.step].attempts, INT_MAX - 1);
  OpenSpans spans(probe, exchange, shard.clock, {.attempt = static_cast<int>(failures) + 1});
  trace_ = trace_of(exchange);
  co_await run_one(target, exchange, scope);
  // The stored result names the saga's own span, so that the calls are siblings.
  set_trace(exchange, of_saga ? of_saga : trace_);
  release_permits(exchange);
  fail_if_cut_short(exchange);
  Result<bool> saved = false;
  if (!exchange.failed()) saved = co_await succeed(due, exchange, *calls);
  co_await unit.rollback();
  exchange.unit = nullptr;
  if (plan.withdrawn) exchange.fail(*plan.withdrawn);
  const bool undone = plan.withdrawn || (saved && !unit.committed());
  if (definition->rules[due.step].local && undone) note_rollback(probe, exchange);
  if (exchange.failed()) {
    spans.end();
    if (exchange.error->kind != ErrorKind::cancelled || !node_.engine.stopping())
      saved = co_await commit(after_failure(due, *exchange.error, *calls), nullptr);
  } else if (!saved || !*saved) {
    exchange.fail(Error(ErrorKind::cancelled, "the result of the saga step was not stored"));
  }
  spans.end();
  turn = nullptr;
  co_await Completions::run(exchange);
  if (due.call == Call::action) result = std::move(exchange);
  co_return saved;
}

// Fails the exchange if the call turns out to have failed after all.
async<Result<bool>> Run::succeed(Due due, Exchange& exchange, const CallRecord& calls) {
  node_.site_of(record).succeeded(node_.shard.clock.steady());
  Record next = record;
  Result<void> passed;
  if (exchange.message.stream) passed = co_await read_in(exchange.message);
  exchange.properties.erase(kKeyProperty);
  if (due.call != Call::action) {
    next.machine(policy_).succeeded();
  } else if (record.deadline && node_.shard.clock.steady() >= *record.deadline) {
    passed = Error(ErrorKind::timeout, "the action has ended after the timeout of the saga");
  } else if (passed && calls.sent > 0 && exchange.message.body.is_null()) {
    const Result<Exchange> output = with_sent_body(exchange, record.inputs[due.step]);
    passed = output ? pass_on(next, *output) : output.error();
  } else if (passed) {
    passed = pass_on(next, exchange);
  }
  if (!passed) {
    exchange.fail(passed.error());
    co_return false;
  }
  if (next.state.status == Status::completed) next.error.clear();
  Result<bool> saved = co_await commit(std::move(next), exchange.unit);
  // If the commit has worked despite the error, the failure loses the version check.
  if (!saved && exchange.unit) exchange.fail(saved.error());
  co_return saved;
}

Failure Run::judge(Due due, const Error& error, const CallRecord& calls) {
  Failure failure = failure_of(error, calls, record.definition->rules[due.step]);
  const bool must_succeed = record.machine(policy_).must_succeed();
  // Any other action has its maxAttempts, and pauses its site only where it would use none of them.
  if (!must_succeed && failure.counts) return failure;
  const MessageState call{message_number(record.id), record.state.entries[due.step].attempts};
  node_.site_of(record).judge(error, call, policy_, node_.shard.clock.steady(),
                              node_.shard.rng.next(), failure);
  failure.counts = failure.counts && must_succeed;
  return failure;
}

Record Run::after_failure(Due due, const Error& error, const CallRecord& calls) {
  Record next = record;
  next.step_error.emplace(due.step, error.what);
  if (node_.time_out(next)) return next;
  const Rule& rule = record.definition->rules[due.step];
  // In a route, the error has skipped the steps after the call.
  if (due.call == Call::compensation && !rule.local && calls.sent > 0 &&
      !node_.targets.is_route(record.definition->steps[due.step].target(due.call)) &&
      std::ranges::count(node_.options.undone_codes, std::to_string(error.status)) > 0) {
    log_about(trace_, node_.shard.log)
        ->info(record.address.name,
               "saga " + record.key(due) + " has nothing to undo: " + error.what);
    node_.site_of(record).succeeded(node_.shard.clock.steady());
    next.machine(policy_).succeeded();
    return next;
  }
  const Failure failure = judge(due, error, calls);
  next.machine(policy_).failed(failure, node_.shard.rng.next());
  const std::string text = record.definition->steps[due.step].name + ": " + error.what;
  // The reason for a compensation stays while that compensation is repeated.
  if (due.call != Call::compensation || next.state.entries[due.step].mark == Mark::undo_failed)
    next.error = text;
  const bool again = next.state.pause > milliseconds(0);
  if (again) ++node_.counts.retries;
  const SteadyTime now = node_.shard.clock.steady();
  const bool reports_outage = again && !failure.counts && now >= node_.next_outage_report;
  if (reports_outage) node_.next_outage_report = now + kOutageReportPeriod;
  if (failure.counts || !again || reports_outage)
    log_about(trace_, node_.shard.log)
        ->warn(record.address.name,
               "saga " + record.key(due) + " has failed" +
                   (again ? " and is repeated in " + to_string(*next.state.pause) : "") + ": " +
                   error.message());
  return next;
}

// False if the site of the next call is full. The saga then waits in its table.
bool Run::move_place(const Record& next) {
  if (!place || next.state.pause != milliseconds(0)) return true;
  Site& site = node_.site_of(next);
  if (place->is_at(site)) return true;
  if (site.full(node_.options.recoveries_max)) return false;
  place = std::make_unique<Place>(node_, site);
  return true;
}

async<Result<bool>> Run::commit(Record next, UnitOfWork* unit) {
  next.runner = move_place(next) ? node_.owner.id() : "";
  Result<bool> saved = true;
  const bool with_commit = unit && node_.store.save_with_commit(next, *unit);
  if (!with_commit) saved = co_await node_.store.save(next, unit);
  if (unit && saved && *saved) {
    const Result<void> done = co_await unit->commit();
    if (!unit->committed())
      saved = Store::is_conflict(done.error()) ? Result<bool>(false) : done.error();
    else if (!done)
      log_about(trace_, node_.shard.log)
          ->error(next.address.name,
                  "saga " + next.id +
                      ": work after the commit of a step is lost: " + done.error().message());
  }
  if (saved && !*saved) {
    ++node_.counts.conflicts;
    outdated_ = true;
  }
  if (!saved || !*saved) co_return saved;
  record = std::move(next);
  const TracedLog traced(trace_, node_.shard.log);
  node_.committed(record);
  co_return true;
}

}  // namespace drom::saga
