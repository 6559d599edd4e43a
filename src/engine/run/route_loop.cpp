#include "engine/run/route_loop.hpp"

#include <algorithm>
#include <boost/asio/this_coro.hpp>

#include "machines/backoff.hpp"
#include "machines/failed_keys.hpp"
#include "model/attachment.hpp"
#include "rt/fair_share.hpp"
#include "rt/outside.hpp"
#include "spi/attachments/late_send.hpp"
#include "spi/forwarding.hpp"

namespace drom {
namespace {

constexpr size_t kWorkersMax = 4096;
constexpr size_t kPipeliningWorkersMax = 256;  // each of these runs a batch
constexpr size_t kPollsKept = 4096;
constexpr size_t kOneKeyPart = 4;
// The maximum is short, to resume soon after the source recovers.
constexpr Backoff kSourceRetry{milliseconds(100), 2, milliseconds(2000)};
constexpr milliseconds kQuietTime{1000};  // see ConsumerTraits::reports_reads
constexpr milliseconds kPromptPoll{50};
constexpr milliseconds kStallReview{100};  // a full window looks for sends that have become slow

Outcome outcome_of(const Exchange& exchange) {
  if (!exchange.failed()) return Outcome::done;
  const Error& error = *exchange.error;
  return error.kind == ErrorKind::cancelled && !was_turned_back(error) ? Outcome::released
                                                                       : Outcome::failed;
}

size_t workers_max(const RoutePlan& plan) {
  return std::min(plan.in_flight_max,
                  plan.mode == RoutePlan::Mode::pipelined ? kPipeliningWorkersMax : kWorkersMax);
}

Receipt receipt_of(Exchange&& exchange) {
  const Outcome outcome = outcome_of(exchange);
  return Receipt{std::move(exchange), outcome};
}

// Its source has fixed an empty order: it wants all exchanges in the order of their polls, and repeats
// those that have overtaken a failed one of their key.
bool is_ordered_by_source(const Exchange& exchange) {
  return !exchange.key.empty() && exchange.ordered_by().empty();
}

}  // namespace

RouteLoop::RouteLoop(LoopServices services, RouteRunner& runner, std::unique_ptr<Consumer> consumer,
                     std::string uri, std::unique_ptr<HeldMessages> held)
    : s_(std::move(services)),
      runner_(runner),
      consumer_(std::move(consumer)),
      uri_(std::move(uri)),
      traits_(consumer_->traits()),
      changed_(s_.clock.make_alarm()),
      held_(std::move(held)) {}

bool RouteLoop::delivered(const Exchange& exchange) const {
  return std::ranges::any_of(polls_, [&](const Serials& poll) {
    return poll.first <= exchange.serial && exchange.serial <= poll.last;
  });
}

bool RouteLoop::awaits_source() const {
  const RouteCounters& counters = runner_.counters();
  if (stopping_ || !counters.trouble.empty()) return false;
  const DueWork due = progress_.due_work();
  return counters.state == RouteState::starting ||
         (due.pending && due.failing_since == kNotWaiting);
}

std::string RouteLoop::left_work() const {
  const DueWork due = progress_.due_work();
  if (due.is_blocked) return "the backlog of " + uri_ + " does not move";
  return due.failing_since == kNotWaiting ? "" : due.last_error;
}

const Result<void>& RouteLoop::drained(uint64_t number) {
  if (std::exchange(drained_number_, number) != number)
    drained_ = Error(ErrorKind::transient, "it has not answered");
  if (!drained_ && drained_.error().retryable() && is_open_ && !std::exchange(asks_drained_, true))
    s_.tasks.spawn(runner_.id(), ask_drained(number));
  return drained_;
}

async<> RouteLoop::ask_drained(uint64_t number) {
  Result<void> answer;
  if (auto* const source = interface_of<KnowsDueWork>(*consumer_))
    answer = co_await source->confirm_drained();
  if (number == drained_number_) drained_ = std::move(answer);
  asks_drained_ = false;
  changed_->ring();
}

void RouteLoop::stop() {
  stopping_ = true;
  consumer_->stop();
  if (held_) held_->stop();
  changed_->ring();
}

async<> RouteLoop::run() {
  plan_ = runner_.plan(traits_, s_.limit_written);
  const auto waits = [this](SteadyTime now) {
    return progress_.waits(runner_.counters().trouble, held_ && held_->size() > 0, now);
  };
  watched_ = runner_.stalls().watch({.route = runner_.id(), .waits = waits});
  window_ = KeyedWindow<Exchange>({.in_flight_max = plan_.in_flight_max,
                                   .poll_max = plan_.poll_max,
                                   .together_max = kTogetherMax,
                                   .keyed = traits_.keyed,
                                   .pipelined = plan_.mode == RoutePlan::Mode::pipelined,
                                   .any_size_max = traits_.in_flight_max,
                                   .keyless_in_turn = plan_.keyless_in_turn});
  if (plan_.can_isolate_destinations && !sends_in_transactions())
    destinations_ = std::make_shared<Destinations>(
        Destinations::Options{runner_.id(), plan_.in_flight_max, !runner_.has_completions(),
                              s_.limit_written},
        runner_.counters().destinations_down, s_.clock, s_.log, *changed_);
  if (held_) {
    ++workers_running_;
    s_.tasks.spawn(runner_.id(), settle_held());
  }
  while (!stopping_) {
    const bool opened = co_await open_consumer();
    if (!opened) continue;
    if (stopping_) consumer_->stop();  // open() has reset a stop() that arrived meanwhile
    is_open_ = true;
    co_await poll_until_stopped();
    is_open_ = false;
    while (in_flight() > 0 || asks_drained_) co_await changed_->wait(milliseconds::max());
    if (held_) co_await return_held();
    co_await consumer_->close();
    if (!stopping_) co_await backoff();
  }
  if (s_.stop.stopping() && has_unacknowledged()) runner_.counters().left_over = true;
  closing_ = true;
  watched_.reset();
  runner_.counters().destinations_down = 0;
  if (held_) held_->wake();
  for (const auto& worker : workers_) worker->alarm->ring();
  while (workers_running_ > 0) co_await changed_->wait(milliseconds::max());
  done_ = true;
}

async<bool> RouteLoop::open_consumer() {
  Result<void> opened = co_await consumer_->open();
  RouteCounters& counters = runner_.counters();
  if (opened) {
    if (!stopping_) counters.state = RouteState::started;
    if (failures_ == 0) counters.trouble.clear();  // of the route's previous start
    const bool reports = consumer_->traits().reports_reads;
    if (!reports && !poll_failed_) note_success();
    if (!reports && poll_failed_ && !quiet_) {
      quiet_ = s_.clock.make_alarm();
      ++workers_running_;
      s_.tasks.spawn(runner_.id(), await_quiet());
    }
    source_known();
    co_return true;
  }
  if (stopping_) co_return false;
  if (opened.error().kind == ErrorKind::config) {
    counters.trouble = opened.error().message();
    s_.fatal(opened.error());
    stopping_ = true;
    co_return false;
  }
  note_failure("cannot open " + uri_ + ", trying again: ", opened.error());
  source_known();
  co_await consumer_->close();
  co_await backoff();
  co_return false;
}

void RouteLoop::source_known() {
  const std::function<void()> tell = std::exchange(s_.source_known, nullptr);
  if (tell) tell();
}

async<> RouteLoop::backoff() {
  const milliseconds full = kSourceRetry.full(++failures_);
  const milliseconds wait(s_.rng.between(full.count() / 2, full.count()));
  co_await s_.stop.sleep(s_.clock, wait, false);
}

bool RouteLoop::sends_in_transactions() const {
  return s_.transactions && s_.transactions->routes.contains(runner_.id());
}

// A polled batch shares a transaction only if the final send is the sole side effect and the source
// redelivers after a failure. One bad exchange must not lose the others.
bool RouteLoop::shares_transactions() const {
  return plan_.can_share_source_transaction && sends_in_transactions();
}

void RouteLoop::add_reached_limit(std::vector<ReachedLimit>& out) const {
  const std::string subject = "route " + runner_.id();
  BatchAdvice* const advice = runner_.batch_advice();
  if (advice && runner_.facts().fast && in_flight() > 0 && !window_.pipelined() &&
      !runner_.has_completions() && advice->add_if_reached(backlog_, out))
    return;
  if (backlog_ && in_flight() > 0 && runner_.facts().wants_batches && !plan_.obstacle.cure.empty())
    return out.push_back(
        {subject, "batch", plan_.poll_max, false, plan_.obstacle.cause + ":", plan_.obstacle.cure});
  // A window that is full of messages that wait for their keys would gain nothing from more places.
  const size_t size = plan_.in_flight_max;
  const char* const option = window_.pipelined() ? traits_.window_option : traits_.in_flight_option;
  const size_t running = window_.pipelined() || size == 1 ? window_.running() : workers_busy_;
  if (option && backlog_ && !together() && size >= traits_.in_flight_max && 4 * running >= 3 * size)
    out.push_back({subject, option, size, false});
}

void RouteLoop::prepare(Batch& batch) {
  const WallTime now = s_.clock.wall();
  size_t bytes = 0;
  for (Exchange& exchange : batch) {
    if (window_.pipelined()) bytes += exchange.message.body.raw().size();
    exchange.serial = ++s_.serial;
    if ((traits_.keyed || window_.keyless_in_turn()) &&
        !(plan_.overlaps_keys && is_ordered_by_source(exchange)))
      exchange.fix_order();
    if (exchange.created == WallTime()) exchange.created = now;
    if (destinations_) attach(exchange, destinations_);
  }
  polls_.push_back({batch.front().serial, batch.back().serial, s_.clock.steady()});
  if (polls_.size() > kPollsKept) polls_.pop_front();
  if (held_) held_->admit(batch);
  window_.polled(batch.size(), bytes);
  runner_.counters().received += batch.size();
  if (s_.intake) *s_.intake -= std::ssize(batch);
}

async<> RouteLoop::poll_until_stopped() {
  const boost::asio::any_io_executor loop = co_await boost::asio::this_coro::executor;
  FairShare share(loop);
  const LimitBoard::Entry limit =
      LimitBoard::of(boost::asio::query(loop, boost::asio::execution::context))
          .add([this](std::vector<ReachedLimit>& out) { add_reached_limit(out); });
  while (true) {
    ExchangeTransactions* const transactions = s_.transactions ? s_.transactions->keeper : nullptr;
    if (destinations_) review_stalled();
    const int64_t allowed = s_.intake && !stopping_ ? s_.intake->load() : INT64_MAX;
    if (!window_.can_poll() || allowed <= 0 || (held_ && held_->full() && !stopping_)) {
      co_await changed_->wait(destinations_ ? kStallReview : milliseconds::max());
      continue;
    }
    const bool in_turn = plan_.in_flight_max == 1;
    size_t want = in_turn || together() ? plan_.poll_max : window_.wanted();
    // Commits are expensive, so share one among as many exchanges as possible. Sources fill only
    // part of a poll from a single key.
    if (shares_transactions()) {
      const size_t most = std::max(traits_.window, traits_.together_max) * kOneKeyPart;
      want = std::min(std::max(plan_.poll_max, most), share_.max());
    }
    const SteadyTime asked = s_.clock.steady();
    if (share.is_used_up(asked)) {
      co_await share.give_way();
      continue;
    }
    Result<Batch> polled = co_await consumer_->poll(std::min(want, static_cast<size_t>(allowed)));
    if (quiet_) quiet_->ring();
    backlog_ = polled && !polled->empty() && s_.clock.steady() - asked < kPromptPoll;
    if (!polled) {
      if (stopping_) co_return;
      poll_failed_ = true;
      note_failure("polling " + uri_ + " failed: ", polled.error());
      if (polled.error().kind == ErrorKind::not_connected) co_return;
      // A poll that blocked before it failed can succeed at once, so poll again without a pause.
      const bool waited = s_.clock.steady() - asked >= kSourceRetry.initial;
      if (!waited) co_await backoff();
      continue;
    }
    if (polled->empty() && stopping_) co_return;
    note_success();
    if (polled->empty()) continue;
    Batch batch = std::move(*polled);
    const bool one_at_a_time = in_turn || (traits_.overtakes && !plan_.overlaps_keys &&
                                           is_ordered_by_source(batch.front()));
    prepare(batch);
    const bool in_only = batch.front().pattern == ExchangePattern::in_only;
    const bool shared = in_only && shares_transactions();
    if (transactions) transactions->begin(batch, shared);
    if (shared || (together() && !sends_in_transactions())) {
      co_await run_together(std::move(batch));
    } else if (one_at_a_time) {
      co_await run_in_turn(std::move(batch));
    } else {
      for (size_t groups = window_.enqueue(std::move(batch)); groups > 0; --groups) wake_worker();
    }
  }
}

async<> RouteLoop::await_quiet() {
  const bool polled = co_await quiet_->wait(kQuietTime);
  if (!polled && !stopping_) note_success();
  quiet_.reset();
  --workers_running_;
  changed_->ring();
}

void RouteLoop::note_success() {
  failures_ = 0;
  poll_failed_ = false;
  progress_.read_worked();
  std::string& trouble = runner_.counters().trouble;
  if (!trouble.empty()) s_.log.info(runner_.id(), uri_ + " works again");
  trouble.clear();
}

// Logs each distinct failure once, not at every attempt.
void RouteLoop::note_failure(const std::string& what, const Error& error) {
  std::string& trouble = runner_.counters().trouble;
  std::string message = error.message();
  progress_.read_failed(s_.clock.steady());
  if (trouble != message) s_.log.warn(runner_.id(), what + message);
  trouble = std::move(message);
}

async<> RouteLoop::run_together(Batch batch) {
  co_await runner_.run_batch(batch);
  std::vector<Receipt> receipts;
  receipts.reserve(batch.size());
  for (Exchange& exchange : batch) receipts.push_back(receipt_of(std::move(exchange)));
  const size_t count = receipts.size();
  const bool done = co_await settle(std::move(receipts));
  share_.ended(count, done);
}

async<> RouteLoop::run_in_turn(Batch batch) {
  FailedKeys failed;
  for (Exchange& exchange : batch) {
    std::vector<Receipt> receipts;
    const std::string key = traits_.keyed ? exchange.ordered_by() : std::string();
    if (gives_back(exchange) || failed.contains(key)) {
      receipts.push_back(Receipt{std::move(exchange), Outcome::released});
    } else {
      Batch one;
      one.push_back(std::move(exchange));
      co_await runner_.run_batch(one);
      receipts.push_back(receipt_of(std::move(one.front())));
    }
    if (receipts.front().outcome != Outcome::done) failed.add(key);
    co_await settle(std::move(receipts));
  }
}

void RouteLoop::review_stalled() {
  window_.set_stalled(stalled_ = destinations_->stalled());
  if (window_.has_next()) wake_worker();
}

bool RouteLoop::may_work() const { return workers_busy_ < workers_max(plan_) + stalled_; }

void RouteLoop::wake_worker() {
  if (!may_work()) return;
  for (const auto& worker : workers_) {
    if (!worker->idle) continue;
    worker->idle = false;
    worker->alarm->ring();
    return;
  }
  if (workers_.size() >= workers_max(plan_) + stalled_) return;
  workers_.push_back(std::make_unique<Worker>());
  Worker* worker = workers_.back().get();
  worker->alarm = s_.clock.make_alarm();
  ++workers_running_;
  s_.tasks.spawn(runner_.id(), work(worker));
}

async<> RouteLoop::work(Worker* worker) {
  // Deregisters the worker, also on cancellation.
  struct Leave {
    RouteLoop& loop;
    ~Leave() {
      --loop.workers_running_;
      loop.changed_->ring();
    }
  };
  const Leave leave{*this};
  while (true) {
    if (!may_work() || (!window_.has_next() && to_recover_.empty() && late_.empty())) {
      if (closing_) co_return;
      worker->idle = true;
      co_await worker->alarm->wait(milliseconds::max());
      worker->idle = false;
      continue;
    }
    const Counted busy(workers_busy_);
    co_await run_next();
    co_await settle_pending();
  }
}

async<> RouteLoop::run_next() {
  if (!to_recover_.empty()) co_return co_await run_next_recovery();
  if (!late_.empty()) co_return co_await run_next_late();
  Batch batch = window_.next();
  if (window_.pipelined()) changed_->ring();  // more may be polled
  if (stalled_ > 0 && window_.has_next()) wake_worker();
  take_out(batch, [this](Exchange& exchange) {
    const bool back = gives_back(exchange);
    if (back) finish(std::move(exchange), Outcome::released);
    return back;
  });
  if (batch.empty()) co_return;
  std::vector<RouteRunner::FailedSend> failed;
  if (window_.pipelined()) {
    co_await runner_.run_to_send(batch, plan_.keeps_line, failed);
  } else {
    co_await runner_.run_batch(batch);
  }
  if (finished_.empty()) finished_.reserve(batch.size());
  for (Exchange& exchange : batch) finish(std::move(exchange), outcome_of(exchange));
  follow_up(std::move(failed));
  if (window_.pipelined() && window_.has_next())
    wake_worker();  // we may be busy with acknowledging
}

void RouteLoop::follow_up(std::vector<RouteRunner::FailedSend> sends) {
  take_out(sends, [this](RouteRunner::FailedSend& one) {
    if (is_late(one.exchange)) return false;
    to_recover_.push_back(std::move(one));
    wake_worker();
    return true;
  });
  if (sends.empty()) return;
  late_.push_back(std::move(sends));
  wake_worker();
}

async<> RouteLoop::run_next_late() {
  std::vector<RouteRunner::FailedSend> late = std::move(late_.front());
  late_.pop_front();
  if (window_.has_next()) wake_worker();
  co_await runner_.await_late(late);
  follow_up(std::move(late));
}

async<> RouteLoop::run_next_recovery() {
  RouteRunner::FailedSend failed = std::move(to_recover_.front());
  to_recover_.pop_front();
  co_await runner_.recover(failed);
  finish(std::move(failed.exchange), outcome_of(failed.exchange));
}

// True if an exchange that has not begun returns to its source: always if the source no longer
// wants it, and during a stop unless a caller awaits the reply or the source is internal.
bool RouteLoop::gives_back(const Exchange& exchange) const {
  if (!consumer_->wants(exchange)) return true;
  if (const auto hold = held_ ? attached<AckHold>(exchange) : nullptr; hold && hold->error())
    return true;
  return stopping_ && !traits_.internal && exchange.pattern == ExchangePattern::in_only;
}

void RouteLoop::finish(Exchange&& exchange, Outcome outcome) {
  const Exchange& ended = finished_.emplace_back(std::move(exchange), outcome).exchange;
  if (outcome == Outcome::done) return window_.done(ended);
  for (Exchange& later : window_.undone(ended))
    finished_.emplace_back(std::move(later), Outcome::released);
}

}  // namespace drom
