#include "broker/session.hpp"

#include <algorithm>
#include <boost/asio/io_context.hpp>

#include "base/answer.hpp"
#include "rt/outside.hpp"
#include "rt/task_failures.hpp"
#include "spi/source_group.hpp"

namespace drom::broker {
namespace {

constexpr milliseconds kRetryDelayMax{30'000};
constexpr milliseconds kCloseTimeout{5'000};
// Other consumers take returned messages too. Forgetting one can only spare it an attempt.
constexpr size_t kReturnedMax = 4096;

bool is_suspect(const Delivery& delivery) {
  return judge_crashes(delivery.crashes) != AfterCrashes::run;
}

}  // namespace

RetryRules rules_of(const SourceParts& parts) {
  if (parts.state->rules) return *parts.state->rules;
  const SourceOptions& options = parts.options;
  return {.attempts_max = parts.state->deliveries_max.value_or(options.deliveries_max),
          .backoff = {options.retry_delay, 2, std::max(options.retry_delay, kRetryDelayMax), 0},
          .repeats_bugs = false,
          .suspects_thrown_kinds = true};
}

Session::Session(std::shared_ptr<Source> source) : source_(std::move(source)) {}

async<Result<void>> Session::open() {
  const std::shared_ptr<Session> self = shared_from_this();
  subscription_ = parts_.subscribe();
  subscription_->unsettled = [this] { return deliveries(); };
  subscription_->demand = [this] { return demand(); };
  Result<void> opened = co_await subscription_->open();
  source_->failed |= !opened;
  if (!opened) co_return opened;
  source_->unacknowledged = false;
  state_.was_open = reading_ = writing_ = true;
  spawn_detached(source_->shard.io, parts_.system, read(), self);
  spawn_detached(source_->shard.io, parts_.system, write(), self);
  co_return opened;
}

async<Result<Batch>> Session::poll(size_t max) {
  const Counted listening(Outside::of(source_->shard.io).news);
  while (!stopped_) {
    source_->failed |= failure_.has_value();
    if (failure_) co_return *failure_;
    const bool recovered = has_read_ && std::exchange(source_->failed, false);
    pace(max);
    const Backlog::Taken taken = suspect_ ? admit_suspect() : take(max);
    if (recovered || !taken.numbers.empty()) co_return deliver(taken.numbers);
    co_await changed_->wait(until(taken.next_due));
  }
  co_return Batch();
}

void Session::settle(std::vector<Receipt>& receipts) {
  for (Receipt& receipt : receipts) {
    const uint64_t number = receipt.exchange.delivery;
    Item* const item = leave_route(number, &receipt);
    if (!item) continue;
    if (receipt.outcome == Outcome::done) {
      source_->target.sent(clock_.steady());
      source_->retries.ended(item->identity);
      // It can be any of those that have gone back to the broker.
      if (item->identity == 0 && item->delivery->redelivered) source_->retries = RetryWatch();
      done_.push_back(number);
      continue;
    }
    acquit(item->delivery);
    if (receipt.outcome == Outcome::failed && receipt.exchange.error)
      failed(number, *item, *receipt.exchange.error);
    else
      backlog_.add(number, item->delivery->key);
  }
  pace(asked_);
  work_->ring();
  changed_->ring();
}

void Session::held(uint64_t number) {
  if (Item* const item = leave_route(number, nullptr)) {
    bytes_ -= std::exchange(item->bytes, 0);
    acquit(item->delivery);
  }
  pace(asked_);
  room_->ring();
  changed_->ring();
}

bool Session::wants(uint64_t number) const {
  Delivery* const delivery = find(number);
  const bool can = !failure_ && !source_->target.paused(clock_.steady());
  return delivery && subscription_->wants(*delivery, can);
}

Delivery* Session::find(uint64_t number) const {
  const auto at = items_.find(number);
  return at == items_.end() ? nullptr : at->second.delivery.get();
}

void Session::stop() {
  stopped_ = true;
  if (subscription_) subscription_->interrupt();
  measured_->ring();
  room_->ring();
  changed_->ring();
}

async<> Session::close() {
  stop();
  closing_ = true;
  work_->ring();
  if (writing_) co_await written_->wait(kCloseTimeout + state_.interrupt_time);
  source_->unacknowledged |= !done_.empty();
  if (subscription_ && !abandoned_) co_await subscription_->disconnect();
  abandon();
}

void Session::abandon() {
  stop();
  closing_ = abandoned_ = true;
  if (suspect_) suspect_->turn.reset();
  if (subscription_) subscription_->close();
  work_->ring();
}

void Session::warn(const std::string& text) const {
  source_->shard.log.warn(parts_.system, parts_.uri + ": " + text);
}

milliseconds Session::until(SteadyTime time) const {
  if (time == SteadyTime::max()) return milliseconds::max();
  return std::chrono::ceil<milliseconds>(time - clock_.steady());
}

Deliveries Session::deliveries() const {
  Deliveries out;
  out.reserve(items_.size());
  for (const auto& [number, item] : items_) out.push_back(item.delivery);
  return out;
}

Demand Session::demand() const {
  const size_t allowed = source_->target.allowed(running_, clock_.steady());
  const size_t passed = waiting_.size() > 0 ? std::max(waiting_.size(), backlog_.passed_over()) : 0;
  return {.asked = std::min(asked_, allowed),
          .open = allowed > 0,
          .probing = source_->target.room(0) != SIZE_MAX,
          .unsettled = items_.size(),
          .bytes = bytes_,
          .fresh = fresh_,
          .repeats = backlog_.size() - std::min(backlog_.size(), fresh_),
          .beside_prefetch = std::min({passed, kFetchedPastMax, count_for(2 * kBufferBytesMax)})};
}

void Session::pace(size_t asked) {
  asked_ = asked;
  if (parts_.features.own_flow && reading_ && !stopped_) subscription_->pace();
}

void Session::fail(Error error) {
  if (failure_ || (stopped_ && error.kind == ErrorKind::cancelled)) return;
  // A pushing source reports what no new connection would mend as config.
  if (!parts_.features.own_flow || error.kind != ErrorKind::config)
    error.kind = ErrorKind::not_connected;
  failure_ = std::move(error);
  state_.lag.reset();
  changed_->ring();
}

Backlog::Taken Session::take(size_t max) {
  const SteadyTime now = clock_.steady();
  TargetWatch& target = source_->target;
  const size_t allowed = target.allowed(running_, now);
  for (const uint64_t number : waiting_.call(now)) backlog_.bring_forward(number);
  if (allowed == 0) return {{}, target.paused(now) ? target.paused_until() : SteadyTime::max()};
  max = suspects_ > 0 ? 1 : std::min({max, allowed, count_for(kBufferBytesMax / 4)});
  Backlog::Taken taken =
      allowed == SIZE_MAX ? backlog_.take(max, now) : backlog_.take_probes(max, now);
  taken.next_due = std::min(taken.next_due, waiting_.next_call());
  if (waiting_.size() > 0) room_->ring();
  if (std::erase_if(taken.numbers, [this](uint64_t one) { return !admit(one); }) > 0)
    taken.next_due = now;
  if (taken.numbers.empty()) return taken;
  target.went(taken.numbers.size());
  const Delivery& first = *items_.at(taken.numbers.front()).delivery;
  if (!is_suspect(first)) return taken;
  suspect_ = Suspect{taken.numbers.front()};
  return admit_suspect();
}

// The broker learns of the run before it begins, since a crash leaves no time for that.
Backlog::Taken Session::admit_suspect() {
  using enum Suspect::Step;
  if (suspect_->step == stored) {
    suspect_->step = runs;
    return {{suspect_->number}};
  }
  if (suspect_->step != waits || running_ > 0) return {};
  const DeliveryPtr& delivery = items_.at(suspect_->number).delivery;
  CrashGate::Admission admission = source_->gate.admit(delivery->crashes, clock_.steady());
  if (!admission.turn) return {{}, clock_.steady() + admission.wait};
  suspect_->turn = std::move(admission.turn);
  suspect_->step = storing;
  ++delivery->crashes;
  source_->ran_alone = message_number(delivery->identity());
  crash_counts_.push_back(delivery);
  work_->ring();
  return {};
}

// The message has left the route, and the process lives.
void Session::acquit(const DeliveryPtr& delivery) {
  if (std::exchange(delivery->crashes, 0) == 0) return;
  crash_counts_.push_back(delivery);
  work_->ring();
}

bool Session::admit(uint64_t number) {
  Item& item = items_.at(number);
  if (std::exchange(item.fresh, false)) --fresh_;
  waiting_.remove(number);
  if (subscription_->admit(*item.delivery)) return true;
  backlog_.leave(item.delivery->key);
  hand_back(number);
  return false;
}

// The connector has settled the message, which can come again.
void Session::hand_back(uint64_t number) {
  const Item& item = items_.at(number);
  if (source_->returned.size() >= kReturnedMax) source_->returned.clear();
  if (item.identity != 0) source_->returned.emplace(item.delivery->fingerprint, item.identity);
  forget(number);
}

Batch Session::deliver(const std::vector<uint64_t>& numbers) {
  Batch batch;
  batch.reserve(numbers.size());
  running_ += numbers.size();
  for (const uint64_t number : numbers) {
    Item& item = items_.at(number);
    item.running = true;
    Exchange& exchange = batch.emplace_back();
    exchange.delivery = number;
    exchange.key = item.delivery->key;
    exchange.redelivered =
        item.delivery->redelivered || item.delivery->deliveries > 1 || item.delivery->crashes > 0;
    subscription_->fill(exchange, item.delivery);
    offer_key(exchange);
    if (!parts_.count_header.empty())
      exchange.message.headers.append(parts_.count_header, item.delivery->deliveries);
  }
  pace(0);
  return batch;
}

// Null for a message of an earlier session.
Session::Item* Session::leave_route(uint64_t number, Receipt* receipt) {
  const auto at = items_.find(number);
  if (at == items_.end()) return nullptr;
  subscription_->left(*at->second.delivery, receipt);
  if (!std::exchange(at->second.running, false)) return &at->second;
  backlog_.leave(at->second.delivery->key);
  --running_;
  if (suspect_ && suspect_->number == number) {
    suspect_.reset();
    --suspects_;
  }
  return &at->second;
}

void Session::failed(uint64_t number, Item& item, const Error& error) {
  const SteadyTime now = clock_.steady();
  Delivery& delivery = *item.delivery;
  if (item.identity == 0) {
    // Messages with equal content are different messages, unless one has come back.
    auto& returned = source_->returned;
    const auto known = delivery.redelivered ? returned.find(delivery.fingerprint) : returned.end();
    item.identity =
        known == returned.end() ? static_cast<int64_t>(number) : returned.extract(known).mapped();
  }
  const MessageState message{item.identity, delivery.earlier_attempts + item.attempts};
  Verdict verdict =
      judge(error, message, rules_of(parts_), source_->target, now, source_->shard.rng.next());
  if (error.kind != ErrorKind::cancelled) ++delivery.failures;
  const int64_t id = item.identity;
  source_->retries.failed(id, now, verdict.delay);
  const bool settled = subscription_->settles(delivery, error, verdict);
  if (verdict.give_up && (settled || !state_.dead_letters.empty())) source_->retries.ended(id);
  if (settled) {
    state_.dead += verdict.give_up ? 1 : 0;
    return verdict.give_up ? forget(number) : hand_back(number);
  }
  if (verdict.give_up && !state_.dead_letters.empty())
    return give_up(number, {item.delivery, error}, state_.dead_letters);
  if (verdict.give_up && !parts_.dead_letter_option.empty() &&
      !std::exchange(source_->warned, true))
    warn("a failing message is repeated without end; set " + parts_.dead_letter_option +
         ", or give the route a dead letter channel");
  if (verdict.counts) {
    ++item.attempts;
    ++item.delivery->deliveries;
  }
  if (verdict.awaits) {
    verdict.delay = waiting_.delay(*verdict.awaits, now);
    // Such a broker limits the time for which a message can be held.
    if (state_.rules) verdict.delay = std::min(verdict.delay, kTargetPause.maximum);
    source_->retries.failed(id, now, verdict.delay);
    waiting_.add(verdict.awaits, number, number, now);
  }
  // No other message would reach that target, so probing with one could only change the order.
  const bool leads = error.kind == ErrorKind::not_connected && !error.destination &&
                     parts_.options.concurrent == 1;
  backlog_.add(number, item.delivery->key, leads ? now : now + verdict.delay, leads);
}

void Session::give_up(uint64_t number, DeadLetter letter, const std::string& place) {
  warn(letter.delivery->name() + " moves to '" + place + (letter.crashed ? "', " : "': ") +
       with_answer(letter.why));
  dead_.push_back(std::move(letter));
  dead_numbers_.push_back(number);
  work_->ring();
}

void Session::receive(const DeliveryPtr& delivery) {
  if (parts_.features.repeats_held) {
    const auto [at, is_new] = numbers_.try_emplace(delivery->id, source_->last_number + 1);
    if (!is_new) {
      DeliveryPtr& earlier = items_.at(at->second).delivery;
      delivery->crashes = earlier->crashes;
      delivery->deliveries = std::max(delivery->deliveries, earlier->deliveries);
      delivery->key = earlier->key;
      auto entry = numbers_.extract(at);
      entry.key() = delivery->id;
      numbers_.insert(std::move(entry));
      earlier = delivery;
      return;
    }
  }
  const uint64_t number = ++source_->last_number;
  items_.emplace(number, Item{delivery, delivery->bytes});
  bytes_ += delivery->bytes;
  if (std::optional<Error> why = judge_arrival(*delivery))
    return give_up(number, {delivery, std::move(*why), true}, crash_place());
  if (is_suspect(*delivery)) ++suspects_;
  ++fresh_;
  backlog_.add(number, delivery->key);
}

// Returns the reason to set the message aside.
std::optional<Error> Session::judge_arrival(Delivery& delivery) {
  if (parts_.features.stores_crashes) {
    // It was the connection that ended during that run, not this process.
    if (delivery.crashes > kCrashesToRunAlone &&
        source_->ran_alone == message_number(delivery.identity()))
      --delivery.crashes;
    if (judge_crashes(delivery.crashes) != AfterCrashes::set_aside) return std::nullopt;
    return Error(ErrorKind::bug, crash_reason(delivery.crashes));
  }
  if (state_.restarts_were_clean) return std::nullopt;
  // The count also rises for messages that only wait behind the culprit. Those before it run alone
  // and are acknowledged, so the culprit is the first suspect of a process.
  const int64_t earlier = delivery.deliveries - 1;
  delivery.crashes = std::clamp<int64_t>(earlier, 0, kCrashesToRunAlone);
  if (!is_suspect(delivery) || std::exchange(source_->had_suspect, true)) return std::nullopt;
  const int64_t limit = std::max(kDeliveriesToSetAside, rules_of(parts_).attempts_max);
  if (earlier < limit || crash_place().empty()) return std::nullopt;
  return set_aside_error(earlier);
}

const std::string& Session::crash_place() const {
  return state_.crashed_letters.empty() ? state_.dead_letters : state_.crashed_letters;
}

void Session::forget(uint64_t number) {
  const auto item = items_.extract(number);
  bytes_ -= item.mapped().bytes;
  if (parts_.features.repeats_held) numbers_.erase(item.mapped().delivery->id);
  room_->ring();
}

}  // namespace drom::broker
