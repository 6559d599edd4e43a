#include "eip/steps/aggregate/group_delivery.hpp"

#include "durable/bucket_owner.hpp"
#include "durable/delivery.hpp"
#include "durable/stored_message.hpp"
#include "machines/failed_keys.hpp"
#include "rt/completions.hpp"
#include "spi/dead_letter.hpp"
#include "spi/deliveries.hpp"
#include "spi/trace/places.hpp"

namespace drom::aggregate {
namespace {

using durable::Delivery;
using durable::Settlement;
using Fate = Settlement::Fate;

constexpr size_t kTakeMax = 256;

}  // namespace

PeriodicTask repository_task(PeriodicTask::Options options, const Scope& scope) {
  options.category = scope.route;
  options.failure = "stored groups wait: ";
  options.recovery = "the aggregation repository works again";
  return {scope.clock, scope.log, std::move(options)};
}

Courier::Courier(const Options& options, const durable::AggregationRepository& repository,
                 const Scope& scope, const StepSpec& spec, BuildContext& context,
                 std::function<void()> woken)
    : workers(context.io(), scope.clock, scope.log),
      o_(options),
      store_(*repository.store),
      recovery_(repository.recovery),
      scope_(scope),
      route_id_(scope.route),
      holders_(Holders::of(context)),
      route_(RouteGraph::current(context)),
      woken_(std::move(woken)),
      dispatcher_(store_, recovery_, context.shared<CrashGate>(std::make_shared<CrashGate>),
                  context.shard(), !options.parallel),
      task_(repository_task({.round = [this] { return round(); },
                             .wait = [this](milliseconds limit) { return wait(limit); },
                             .final_round = true},
                            scope)) {
  context.begin_unit(BuildContext::Unit::none);
  const Places::Inside inside(context, {.name = "group", .apart = true});
  probe_ = &inside.probe();
  children_ = context.build_pipeline(spec.steps);
  const Places::Branch branch(context, "deadLetterChannel");
  if (!recovery_.dead_letter_uri.empty())
    dead_letters_ = context.producer(recovery_.dead_letter_uri, {}, recovery_.where);
  context.end_unit();
}

void Courier::expect() {
  ++expected_;
  store_.wake();
}

bool Courier::busy() const { return working_ > 0 || (trouble().empty() && looked_ != expected_); }

void Courier::close() {
  closed_ = true;
  if (working_ > 0)
    scope_.log.warn(scope_.route,
                    "abandoned running groups at the shutdown timeout; they come again");
  workers.cancel();
  task_.stop();
  store_.wake();
}

async<Result<milliseconds>> Courier::round() {
  Result<milliseconds> pause = co_await take();
  holders_.changed.ring_all();
  co_return pause;
}

async<bool> Courier::wait(milliseconds limit) {
  const bool rung = co_await store_.wait(std::max(limit, milliseconds(1)));
  woken_();
  co_return rung;
}

async<Result<milliseconds>> Courier::take() {
  const uint64_t news = expected_;
  const Result<void> settled = co_await dispatcher_.flush();
  if (!settled) co_return settled.error();
  if (!runs_.empty()) co_return milliseconds::max();
  Result<durable::Taken> taken = durable::Taken();
  if (!stopped()) taken = co_await dispatcher_.take(kTakeMax);
  if (!taken) co_return taken.error();
  if (taken->deliveries.empty()) {
    if (!taken->postponed) looked_ = news;
    co_return taken->next;
  }
  for (Delivery& group : taken->deliveries) {
    if (closed_) {
      dispatcher_.ended({.id = group.id});
      continue;
    }
    if (runs_.empty() || o_.parallel) runs_.emplace_back();
    runs_.back().push_back(std::move(group));
  }
  for (size_t i = runs_.size(); i > 0 && working_ < (o_.parallel ? kWorkersMax : 1); --i) {
    ++working_;
    workers.spawn(route_id_, work());
  }
  co_return milliseconds(1);
}

async<> Courier::work() {
  while (!runs_.empty()) {
    const Run groups = std::move(runs_.front());
    runs_.pop_front();
    FailedKeys failed_keys;
    for (const Delivery& group : groups) {
      Settlement end{.id = group.id};
      TracePtr trace;
      if (!stopped() && !failed_keys.contains(group.key) && dispatcher_.may_start(group.id)) {
        end = co_await deliver(group, trace);
        if (closed_) co_return;  // a cancelled wait can look like success
        ++holders_.groups_ended;
      }
      if (end.fate == Fate::retry || end.fate == Fate::dead)
        durable::log_failure(*log_about(trace, scope_.log), scope_.route, "group", end);
      if (end.fate != Fate::confirmed) failed_keys.add(group.key);
      dispatcher_.ended(std::move(end));
      expect();
    }
  }
  --working_;
  holders_.changed.ring_all();
}

Result<Exchange> Courier::exchange_of(const Delivery& group) {
  if (group.messages.empty() || std::ssize(group.messages) != group.size)
    return Error(ErrorKind::data, "the repository has " + std::to_string(group.messages.size()) +
                                      " of its " + std::to_string(group.size) + " messages");
  GroupContent content;
  for (size_t i = 0; i < group.messages.size(); ++i) {
    const Result<Exchange> part = durable::restore_message(group.messages[i]);
    const Result<void> added = part ? merge_member(o_, content, *part, i, scope_) : part.error();
    if (!added) return added.error();
  }
  Exchange out = take_group(content, o_.merge, group.key);
  drop_signals(out.properties);
  out.properties.set(kSize, group.size);
  out.properties.set(kCompletedBy, group.completed_by);
  // Beyond the numbers that the engine counts.
  out.serial = static_cast<uint64_t>(durable::stable_hash(group.id)) | uint64_t{1} << 62;
  out.created = scope_.clock.wall();
  out.from_route = &route_id_;
  durable::mark(out, group, recovery_);
  begin_calls_as(out, group.id);
  out.original = std::make_shared<const Message>(out.message);
  return out;
}

async<Settlement> Courier::deliver(const Delivery& group, TracePtr& trace) {
  Settlement end{.id = group.id, .fate = Fate::confirmed, .failures = group.failures};
  if (durable::kills_the_process(group)) {
    end = durable::set_aside(group);
    // The dead letter endpoint gets one try: the merge or the send can be what kills.
    if (!dead_letters_ || group.crashes > kCrashesToSetAside) co_return end;
    scope_.log.error(scope_.route, "group " + group.id + " goes to deadLetterUri: " + end.error);
    auto cause = std::make_unique<Error>(ErrorKind::rejected, end.error);
    const Settlement sent = co_await give_up(group, end, std::move(cause));
    co_return sent.fate == Fate::confirmed ? sent : end;
  }
  if (dead_letters_ && durable::is_exhausted(group.failures, recovery_))
    co_return co_await give_up(group, std::move(end), nullptr);
  Result<Exchange> exchange = exchange_of(group);
  if (!exchange) co_return durable::unreadable(group, exchange.error());
  Scope scope = scope_;
  scope.errors = route_.errors;
  const std::vector<SpanContext> links = GroupLinks::take_from(*exchange);
  const auto attempt = static_cast<int>(std::clamp<int64_t>(group.takes, 1, INT_MAX));
  OpenSpans spans(probe_, *exchange, scope.clock, {.attempt = attempt, .links = links});
  trace = trace_of(*exchange);
  co_await run_one(*children_, *exchange, scope);
  if (exchange->completions) co_await Completions::run(*exchange);
  spans.end();
  ++(exchange->failed() ? failed : completed);
  if (!exchange->failed()) co_return dispatcher_.succeeded(group);
  end = dispatcher_.failed(group, *exchange->error);
  if (end.fate != Fate::dead || !dead_letters_) co_return end;
  log_about(trace, scope_.log)
      ->error(scope_.route, "group " + group.id + " goes to deadLetterUri: " + end.error);
  co_return co_await give_up(group, std::move(end), std::move(exchange->error), trace);
}

// The group stays stored until the dead letter endpoint has it.
async<Settlement> Courier::give_up(const Delivery& group, Settlement last,
                                   std::unique_ptr<Error> cause, TracePtr trace) {
  Result<Exchange> exchange = exchange_of(group);
  if (!exchange) co_return durable::unreadable(group, exchange.error());
  if (trace) set_trace(*exchange, std::move(trace));
  const Error why = cause ? *cause : Error(ErrorKind::rejected, "its redeliveries are used up");
  DeadLetterNote(why, scope_.route, route_.source, group.id).write(exchange->message.headers);
  exchange->caught = std::move(cause);
  Scope scope = scope_;
  mark_delivery(*exchange, scope);
  co_await run_one(*dead_letters_, *exchange, scope);
  if (exchange->completions) co_await Completions::run(*exchange);
  last.fate = exchange->failed() ? Fate::retry : Fate::confirmed;
  if (!exchange->failed()) co_return last;
  const MessageState state{message_number(group.id)};
  last.delay = judge(*exchange->error, state, durable::retry_rules(recovery_), dead_letter_watch_,
                     scope_.clock.steady(), scope_.rng.next())
                   .delay;
  last.error = "deadLetterUri: " + exchange->error->message();
  co_return last;
}

}  // namespace drom::aggregate
