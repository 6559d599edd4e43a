// How a RouteLoop returns outcomes to its source.
#include <algorithm>

#include "engine/run/route_loop.hpp"

namespace drom {
namespace {

// A queue in memory would start an exchange that the shutdown has interrupted again and again.
void fail_interrupted(std::vector<Receipt>& receipts, std::string_view route, Log& log) {
  for (Receipt& receipt : receipts) {
    const Exchange& exchange = receipt.exchange;
    if (receipt.outcome != Outcome::released || !exchange.error_exhausted || !exchange.failed())
      continue;
    receipt.outcome = Outcome::failed;
    if (exchange.pattern == ExchangePattern::in_only && !exchange.redeliverable)
      log_about(exchange, log)
          ->error(route, "a message in memory is lost: " + exchange.error->what);
  }
}

}  // namespace

async<> RouteLoop::settle_pending() {
  if (settling_) co_return;
  settling_ = true;
  while (!finished_.empty()) {
    std::vector<Receipt> receipts = std::move(finished_);
    finished_.clear();
    co_await settle(std::move(receipts));
  }
  settling_ = false;
}

// Groups end at any time, also while the loop waits in a poll.
async<> RouteLoop::settle_held() {
  while (true) {
    co_await held_->wait();
    if (closing_) break;
    held_->review(in_flight() == 0 && !stopping_);
    if (!held_->has_ready()) continue;
    settling_held_ = true;
    co_await settle(std::vector<Receipt>());
    settling_held_ = false;
    changed_->ring();
  }
  --workers_running_;
  changed_->ring();
}

// A closed source delivers its unsettled messages again, so their copies must leave the groups.
async<> RouteLoop::return_held() {
  co_await held_->withdraw(stopping_);
  while (held_->size() > 0 || settling_held_) co_await changed_->wait(milliseconds::max());
}

// A message that has waited in a group has not hung, so it gets `now`.
SteadyTime RouteLoop::polled_at(const Exchange& exchange, SteadyTime now) const {
  const auto poll = std::ranges::lower_bound(polls_, exchange.serial, {}, &Serials::last);
  return held_ || poll == polls_.end() ? now : poll->polled_at;
}

async<bool> RouteLoop::settle(std::vector<Receipt> receipts) {
  const SteadyTime now = s_.clock.steady();
  const uint64_t serial = receipts.empty() ? 0 : receipts.front().exchange.serial;
  const Activity settling(runner_.stalls(),
                          {Activity::Kind::acknowledgement, serial, runner_.id(), {}, uri_}, now);
  if (held_ && !held_->has_window()) co_await held_->wait_in_place(receipts);
  if (s_.transactions && s_.transactions->keeper) co_await s_.transactions->keeper->end(receipts);
  const size_t count = receipts.size();
  const bool done = std::ranges::all_of(
      receipts, [](const Receipt& receipt) { return receipt.outcome == Outcome::done; });
  if (traits_.internal && s_.stop.stopping()) fail_interrupted(receipts, runner_.id(), s_.log);
  if (held_ && held_->has_window()) co_await held_->swap(receipts);
  RouteCounters& counters = runner_.counters();
  const uint64_t completed = counters.completed;
  std::vector<Error> at_destinations;
  for (const Receipt& receipt : receipts) {
    const Error* const error = receipt.exchange.error.get();
    const bool turned_back = error && was_turned_back(*error);
    if (destinations_ && error && error->destination && !turned_back)
      at_destinations.push_back(*error);
    switch (turned_back ? Outcome::released : receipt.outcome) {
      case Outcome::done:
        ++counters.completed;
        progress_.succeeded();
        break;
      case Outcome::failed:
        ++counters.failed;
        if (error) progress_.failed(*error, polled_at(receipt.exchange, now), now);
        break;
      case Outcome::released: ++counters.released; break;
    }
  }
  const uint64_t succeeded = counters.completed - completed;
  Result<void> settled;
  if (!receipts.empty()) settled = co_await consumer_->settle(std::move(receipts));
  progress_.acknowledged(settled, s_.clock);
  if (!settled) counters.unacknowledged += succeeded;
  if (!settled && s_.stop.stopping() && counters.completed > completed) counters.left_over = true;
  if (!settled)
    s_.log.warn(runner_.id(),
                "acknowledging to " + uri_ +
                    " failed, the source will deliver again: " + settled.error().message());
  for (const Error& error : at_destinations) destinations_->judged(error);
  window_.settled(count);
  changed_->ring();
  co_return done;
}

}  // namespace drom
