// The two coroutines of a session that talk to the broker: one fetches, the other acknowledges.
#include <algorithm>

#include "broker/session.hpp"

namespace drom::broker {
namespace {

constexpr milliseconds kLastFetchTimeout{2'500};

}  // namespace

// Brokers limit a reply by count. The count starts at 1 and follows the size of the messages.
async<> Session::read() {
  const size_t prefetch = parts_.options.prefetch;
  size_t count = 1;
  while (!stopped_ && !failure_) {
    const size_t limit =
        prefetch +
        (waiting_.size() > 0 ? std::min(backlog_.passed_over() + running_, kFetchedPastMax) : 0);
    const bool pulls = !parts_.features.own_flow;
    if (pulls && (items_.size() >= limit || bytes_ >= kBufferBytesMax)) {
      co_await room_->wait(milliseconds::max());
      continue;
    }
    const size_t wanted = pulls ? std::min(count, limit - items_.size()) : SIZE_MAX;
    const Result<Deliveries> fetched = co_await subscription_->fetch(wanted);
    if (!fetched) {
      fail(fetched.error());
      break;
    }
    if (!std::exchange(has_read_, true)) changed_->ring();
    if (fetched->empty()) continue;
    size_t largest = 1;
    for (const DeliveryPtr& delivery : *fetched) {
      largest = std::max(largest, delivery->bytes);
      receive(delivery);
    }
    count =
        std::clamp<size_t>(std::min(count * 4, parts_.fetch_bytes / largest), 1, prefetch / 2 + 1);
    changed_->ring();
  }
  reading_ = false;
  work_->ring();
}

async<> Session::write() {
  SteadyTime renew_at = clock_.steady();
  while (!abandoned_ && (!closing_ || !done_.empty() || !dead_.empty())) {
    if (!dead_.empty()) co_await bury();
    if (!done_.empty()) co_await acknowledge();
    // After the acknowledgements, so that a crash does not count against the suspect before.
    if (!crash_counts_.empty() && done_.empty()) co_await store_crashes();
    if (!closing_ && clock_.steady() >= renew_at) {
      const Deliveries held = deliveries();
      const Result<void> renewed = co_await subscription_->renew(held);
      if (!renewed) fail(renewed.error());
      renew_at = clock_.steady() + state_.renew_period;
    }
    if (!closing_ && std::exchange(measures_, false)) co_await measure();
    if (!closing_) co_await work_->wait(until(renew_at));
  }
  if (!failure_ || parts_.features.releases_after_error) co_await release();
  writing_ = false;
  written_->ring();
}

// The writer asks, because the settling functions must not overlap.
async<Result<void>> Session::confirm_drained() {
  const std::shared_ptr<Session> self = shared_from_this();
  drained_.reset();
  measures_ = true;
  work_->ring();
  while (!drained_ && !stopped_ && writing_) co_await measured_->wait(milliseconds::max());
  co_return drained_.value_or(Error(ErrorKind::transient, "it is not connected"));
}

async<> Session::measure() {
  Result<void> asked;
  if (items_.empty()) asked = co_await subscription_->measure();
  if (asked && failure_) asked = *failure_;
  if (asked && (!items_.empty() || state_.lag > 0))
    asked = Error(ErrorKind::transient, "the broker has unfinished messages");
  drained_ = asked ? Result<void>() : Error(ErrorKind::transient, asked.error().what);
  measured_->ring();
}

async<> Session::bury() {
  std::vector<DeadLetter> letters = std::exchange(dead_, std::vector<DeadLetter>());
  const std::vector<uint64_t> numbers = std::exchange(dead_numbers_, std::vector<uint64_t>());
  for (size_t i = 0; i < letters.size(); ++i) letters[i].delivery = items_.at(numbers[i]).delivery;
  co_await subscription_->dead_letter(letters);
  for (size_t i = 0; i < letters.size(); ++i) {
    if (std::optional<Error>& error = letters[i].failure) {
      error->what = "cannot write to " + parts_.dead_letter_option + ": " + error->what;
      source_->acknowledgements.failed(0, clock_.steady(), milliseconds(0));
      source_->acknowledgement_error = error->message();
      fail(*error);
    } else {
      ++state_.dead;
      source_->acknowledgements.ended(0);
      forget(numbers[i]);
    }
  }
}

async<> Session::acknowledge() {
  const std::vector<uint64_t> numbers = std::exchange(done_, std::vector<uint64_t>());
  Deliveries finished;
  finished.reserve(numbers.size());
  for (const uint64_t number : numbers) finished.push_back(items_.at(number).delivery);
  const Result<void> done = co_await subscription_->acknowledge(finished);
  if (!done) {
    warn("acknowledging has failed, so messages can come again: " + done.error().message());
    source_->acknowledgements.failed(0, clock_.steady(), milliseconds(0));
    source_->unacknowledged = true;
    source_->acknowledgement_error = "acknowledging has failed: " + done.error().message();
    co_return fail(done.error());
  }
  source_->acknowledgements.ended(0);
  for (size_t i = 0; i < numbers.size(); ++i) {
    const std::optional<Error> refusal = std::exchange(finished[i]->refusal, std::nullopt);
    if (!refusal)
      forget(numbers[i]);
    else if (refusal->kind == ErrorKind::cancelled)
      backlog_.add(numbers[i], finished[i]->key);
    else
      failed(numbers[i], items_.at(numbers[i]), *refusal);
    if (refusal) changed_->ring();
  }
  pace(asked_);
}

async<> Session::store_crashes() {
  const bool admits = suspect_ && suspect_->step == Suspect::Step::storing;
  const Deliveries changed = std::exchange(crash_counts_, Deliveries());
  const Result<void> stored = co_await subscription_->store_crashes(changed);
  if (!stored) co_return fail(stored.error());
  if (admits) suspect_->step = Suspect::Step::stored;
  changed_->ring();
}

// A fetch that is still under way would receive the released messages again.
async<> Session::release() {
  const SteadyTime end = clock_.steady() + kLastFetchTimeout + state_.interrupt_time;
  while (reading_ && !abandoned_ && clock_.steady() < end) co_await work_->wait(until(end));
  if (abandoned_) co_return;
  const Deliveries held = deliveries();
  const Result<void> released = co_await subscription_->release(held);
  if (!released)
    warn("unfinished messages return only when the broker takes them back: " +
         released.error().message());
}

}  // namespace drom::broker
