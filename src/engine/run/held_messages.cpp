#include "engine/run/held_messages.hpp"

#include <algorithm>

#include "machines/failed_keys.hpp"
#include "machines/keyed_window.hpp"

namespace drom {
namespace {

constexpr milliseconds kReviewEvery{500};
constexpr size_t kReliefPart = 4;  // of the held messages, acknowledged to end a deadlock
constexpr const char* kRaise = "raise the source's window or prefetch";

bool needs_time_limit(const Consumer& consumer) {
  const auto* const aware = interface_of<const HoldAware>(consumer);
  return aware && aware->needs_time_limit();
}

}  // namespace

std::optional<Error> HeldMessages::obstacle(const HolderFacts& step, const Consumer& consumer) {
  const size_t window = consumer.traits().unsettled_max;
  const auto because = [](std::string why, std::string cure) {
    return Error(ErrorKind::config, std::move(why), std::move(cure));
  };
  if (window == 0) return because("cannot keep waiting messages unacknowledged", "");
  if (step.size > window && !step.upstream.splits)
    return because("keeps at most " + std::to_string(window) +
                       " messages unacknowledged, and a group has " + std::to_string(step.size),
                   std::string(kRaise) + ", or make the groups smaller");
  if (needs_time_limit(consumer) && !step.timed)
    return because("waits only for groups that end by time", "add `completionTimeout: 1m`");
  return std::nullopt;
}

std::unique_ptr<HeldMessages> HeldMessages::make(Services services) {
  const size_t window = services.consumer.traits().unsettled_max;
  if (window == 0 && !services.keeps_messages) return nullptr;
  const auto [steps, has_queue] = services.holders.held_for(services.route, window > 0);
  const auto cannot = [&](const HolderFacts& step) {
    return obstacle(step, services.consumer).has_value();
  };
  if ((steps.empty() && !has_queue) || std::ranges::any_of(steps, cannot)) return nullptr;
  if (!steps.empty() && needs_time_limit(services.consumer) && services.consumer.traits().keyed)
    services.log.warn(
        services.route,
        services.uri +
            " delivers later messages of a key only after the group of the earlier ones has left, so groups can time out incomplete (turn its ordering off, or put a broker in between)");
  return std::make_unique<HeldMessages>(std::move(services), steps);
}

HeldMessages::HeldMessages(Services services, const std::vector<HolderFacts>& steps)
    : s_(std::move(services)),
      traits_(s_.consumer.traits()),
      aware_(interface_of<HoldAware>(s_.consumer)),
      alarm_(s_.clock.make_alarm()),
      has_groups_(!steps.empty()),
      may_acknowledge_(std::ranges::any_of(steps, &HolderFacts::may_acknowledge)) {
  s_.holders.sources.push_back(this);
}

HeldMessages::~HeldMessages() { std::erase(s_.holders.sources, this); }

void HeldMessages::admit(Batch& batch) {
  for (Exchange& exchange : batch) {
    // The reply leaves with the acknowledgement, and the caller might send nothing more without it.
    if (exchange.pattern == ExchangePattern::in_out) continue;
    Entry& entry = entries_.try_emplace(entries_.end(), ++last_number_)->second;
    entry.hold = std::make_shared<AckHold>(*this, last_number_);
    if (traits_.keyed) entry.key = exchange.ordered_by();
    attach(exchange, entry.hold);
  }
  keep_order();
}

void HeldMessages::ended(uint64_t number) {
  const Entry& entry = entries_.at(number);
  has_failures_ = has_failures_ || entry.hold->error();
  in_place_.ring_all();
  if (!entry.receipt) return;
  if (ready_.empty()) wake();
  ready_.push_back(number);
}

void HeldMessages::moved(int delta) {
  moving_ += delta;
  if (moving_ == 0) wake();
}

void HeldMessages::keep_order() {
  if (!has_failures_ || !traits_.keyed) return;
  const std::shared_ptr<const Error> error = returned_error();
  FailedKeys failed;
  for (auto& [number, entry] : entries_) {
    if (failed.contains(entry.key) && (entry.hold->claimed() || entry.hold->error())) {
      entry.follows_failure = true;
      entry.hold->fail(error);
    }
    if (entry.hold->error()) failed.add(entry.key);
  }
  has_failures_ = !failed.empty();
}

bool HeldMessages::park(Receipt& receipt) {
  const std::shared_ptr<AckHold> hold = attached<AckHold>(receipt.exchange);
  if (!hold) return false;
  hold->release();
  if (receipt.outcome == Outcome::released && hold->claimed() && !hold->error()) {
    hold->fail(returned_error());
    s_.holders.return_stale();
  }
  const bool waits = receipt.outcome == Outcome::done && hold->claimed() && !hold->error();
  if (waits && aware_) aware_->held(receipt.exchange);
  if (!waits) ready_.push_back(hold->number());
  entries_.at(hold->number()).receipt = std::make_unique<Receipt>(std::move(receipt));
  ++parked_;
  return true;
}

void HeldMessages::conclude(const Entry& entry, Receipt& receipt, Sequels& sequels) {
  if (const Error* const error = entry.hold->error()) {
    const bool innocent = entry.follows_failure || error->kind == ErrorKind::cancelled;
    receipt.outcome = innocent ? Outcome::released : Outcome::failed;
    receipt.exchange.fail(*error);
  }
  for (AckHold::Sequel& sequel : entry.hold->take_sequels())
    sequels.emplace_back(std::move(sequel), !entry.hold->error());
  entry.hold->settle(receipt.outcome == Outcome::done);
}

async<> HeldMessages::wait_in_place(std::vector<Receipt>& receipts) {
  Sequels sequels;
  for (Receipt& receipt : receipts) {
    const std::shared_ptr<AckHold> hold = attached<AckHold>(receipt.exchange);
    if (!hold) continue;
    hold->release();
    if (receipt.outcome == Outcome::released && hold->claimed()) hold->fail(returned_error());
    while (hold->claimed() && !hold->error() && receipt.outcome == Outcome::done) {
      co_await in_place_.wait(s_.clock, kReviewEvery);
      if (stopping_ && !s_.holders.works_for(this) && hold->claimed()) hold->fail(returned_error());
    }
    conclude(entries_.extract(hold->number()).mapped(), receipt, sequels);
  }
  for (const auto& [sequel, acknowledged] : sequels) co_await sequel(acknowledged);
}

async<> HeldMessages::swap(std::vector<Receipt>& receipts) {
  const bool was_empty = parked_ == 0;
  const bool arrived = !receipts.empty();
  take_out(receipts, [this](Receipt& receipt) { return park(receipt); });
  Sequels sequels;
  std::ranges::sort(ready_);
  for (const uint64_t number : std::exchange(ready_, {})) {
    const auto node = entries_.extract(number);
    if (node.empty()) continue;
    const Entry& entry = node.mapped();
    Receipt& receipt = receipts.emplace_back(std::move(*entry.receipt));
    --parked_;
    full_since_ = SteadyTime::max();
    conclude(entry, receipt, sequels);
  }
  if (arrived && parked_ > 0 && (was_empty || full())) wake();
  for (const auto& [sequel, acknowledged] : sequels) co_await sequel(acknowledged);
}

async<> HeldMessages::wait() {
  const milliseconds limit = parked_ > 0 ? kReviewEvery : milliseconds::max();
  co_await alarm_->wait(limit);
}

void HeldMessages::return_revoked() {
  std::shared_ptr<const Error> error;
  for (const auto& [number, entry] : entries_) {
    if (!entry.receipt || !entry.hold->claimed()) continue;
    if (s_.consumer.wants(entry.receipt->exchange)) continue;
    if (!error) error = returned_error();
    entry.hold->fail(error);
  }
  if (error) s_.holders.return_stale();
}

void HeldMessages::review(bool idle) {
  const SteadyTime now = s_.clock.steady();
  if (now >= review_at_) {
    review_at_ = now + kReviewEvery;
    return_revoked();
  }
  const bool blocked = full() || (parked_ > 0 && aware_ && aware_->stalled());
  if (!blocked || !idle || !ready_.empty() || !has_groups_) return;
  const auto warn_once = [this](bool& warned, const char* consequence) {
    if (std::exchange(warned, true)) return;
    s_.log.warn(s_.route, s_.uri + " delivers no more while " + std::to_string(parked_) +
                              " messages wait in groups, so " + consequence + " (" + kRaise + ")");
  };
  if (moving_ > 0) {
    full_since_ = std::min(full_since_, now);
    if (now - full_since_ >= kReviewEvery)
      warn_once(warned_of_wait_, "groups can time out before their other messages arrive");
    return;
  }
  if (!may_acknowledge_) return warn_once(warned_of_stall_, "no group can complete");
  for (const auto& [number, entry] : entries_) {
    if (ready_.size() > parked_ / kReliefPart) break;
    if (entry.receipt) ready_.push_back(number);
  }
}

async<> HeldMessages::withdraw(bool graceful) {
  if (graceful) co_await s_.holders.finish(this, SteadyTime::max());
  const std::shared_ptr<const Error> error = returned_error();
  for (const auto& [number, entry] : entries_)
    if (entry.hold->claimed()) entry.hold->fail(error);
  s_.holders.return_stale();
}

}  // namespace drom
