#include "machines/target_watch.hpp"

#include <algorithm>

namespace drom {
namespace {

constexpr size_t kProbesMax = 256;
constexpr size_t kProbesGrowth = 4;
// A target that still denies everything after this many pauses gets fewer rows.
constexpr int kEagerPauses = 6;
constexpr size_t kProbesLasting = 16;
// A target that recovers must be in use again within three seconds.
constexpr milliseconds kSoonMax{2000};
constexpr milliseconds kFullMax{8000};
// Bounds the work that is spent on a destination that stays full while others take rows.
constexpr uint64_t kRefusalsPerSend = 16;
// The target counts as working after this many consecutive sends.
constexpr int kWorks = 10;
constexpr int kRefusalsToPause = 32;
// Beyond this the rows are forgotten, which can only spare them an attempt.
constexpr size_t kRememberedMax = 4096;

milliseconds wait_of(const Backoff& backoff, int times, const TargetWatch::Failure& failure) {
  return std::max(backoff.delay(times, failure.dice),
                  failure.retry_after.value_or(milliseconds(0)));
}

}  // namespace

TargetWatch::TargetWatch(Backoff pause) : pause_(pause), soon_(pause) {
  soon_.maximum = std::min(pause.maximum, kSoonMax);
}

size_t TargetWatch::room(size_t under_way) const {
  if (probes_ == 0) return SIZE_MAX;
  if (left_ > 0) return left_;
  return under_way == 0 ? probes_ : 0;
}

void TargetWatch::went(size_t rows) {
  if (probes_ == 0) return;
  if (left_ == 0) left_ = probes_;
  left_ -= std::min(left_, rows);
}

void TargetWatch::let_all_go() {
  pauses_ = 0;
  probes_ = left_ = 0;
  denies_all_ = false;
}

void TargetWatch::sent(SteadyTime now) {
  sent_since_denial_ = true;
  ++round_.sent;
  ++sends_;
  began_to_fail_ = refusals_ = 0;
  sent_since_ = std::min(sent_since_ + 1, kWorks);
  if (denies_all_) pause_until_ = std::min(pause_until_, now);
  if (now >= pause_until_) let_all_go();  // else it was in flight before the outage
}

void TargetWatch::answered(SteadyTime now) {
  if (now >= pause_until_ && !denies_all_) probes_ = left_ = 0;
}

void TargetWatch::passed(SteadyTime now) {
  if (now >= pause_until_) let_all_go();
}

void TargetWatch::away(Failure failure, SteadyTime now) {
  if (now < pause_until_) return;
  pause(wait_of(soon_, ++pauses_, failure), now);
  probes_ = 1;
  left_ = 0;
  denies_all_ = false;
}

TargetWatch::Cause TargetWatch::cause_of(int64_t row, bool suspect) {
  const bool works = sent_since_ >= kWorks;
  const bool another = failing_ != row;
  others_fail_ = sent_since_ == 0 && (another ? failing_.has_value() : others_fail_);
  if (another) sent_since_ = 0;
  failing_ = row;
  if (works) return Cause::row;
  if (!suspect || others_fail_) return Cause::target;
  return sent_since_ > 0 ? Cause::row : Cause::unknown;
}

milliseconds TargetWatch::note_failure(int64_t row, SteadyTime now) {
  if (first_failures_.size() >= kRememberedMax) first_failures_.clear();
  const auto [at, first] = first_failures_.try_emplace(row, FirstFailure{now, sends_});
  if (first && !several_began_to_fail()) ++began_to_fail_;
  return std::chrono::floor<milliseconds>(now - at->second.at);
}

bool TargetWatch::sent_after(int64_t row) const {
  const auto first = first_failures_.find(row);
  return first != first_failures_.end() && first->second.sends < sends_;
}

bool TargetWatch::note_refusal() {
  refusals_ = std::min(refusals_ + 1, kRefusalsToPause);
  return refusals_ == kRefusalsToPause;
}

milliseconds TargetWatch::wait_longer(const Backoff& backoff, Failure failure, SteadyTime now) {
  if (now >= denied_until_) {
    denials_ = denied_lately(now) ? denials_ + 1 : 1;
    denied_until_ = now + wait_of(backoff, denials_, failure);
  }
  return wait_of(backoff, denials_, failure);
}

void TargetWatch::refused(size_t growth, Failure failure, SteadyTime now) {
  if (!sent_since_denial_ && now >= pause_until_ && left_ == 0) {
    pause(wait_of(soon_, ++pauses_, failure), now);
    const size_t max = pauses_ <= kEagerPauses ? kProbesMax : kProbesLasting;
    probes_ = denies_all_ ? std::min(probes_ * growth, max) : 1;
    denies_all_ = true;
  }
  sent_since_denial_ = false;
}

milliseconds TargetWatch::denied(Failure failure, SteadyTime now) {
  refused(kProbesGrowth, failure, now);
  return wait_longer(denies_all_ ? soon_ : pause_, failure, now);
}

milliseconds TargetWatch::sick(Failure failure, SteadyTime now) {
  refused(1, failure, now);
  return wait_longer(soon_, failure, now);
}

milliseconds TargetWatch::unexplained(Failure failure, SteadyTime now) {
  answered(now);
  return wait_longer(soon_, failure, now);
}

milliseconds TargetWatch::denied_alone(Failure failure, SteadyTime now) {
  passed(now);  // the target is up and accepts other addresses
  return wait_longer(pause_, failure, now);
}

milliseconds TargetWatch::full(Failure failure, SteadyTime now) {
  if (now >= round_.end) {
    const bool anew = !denied_lately(now) || round_.sent * kRefusalsPerSend >= round_.refused;
    const milliseconds wait = std::min(anew ? pause_.full(1) : pause_.after(round_.wait),
                                       round_.sent > 0 ? kSoonMax : kFullMax);
    round_ = {wait, now + wait};
  }
  ++round_.refused;
  const Backoff fixed{round_.wait, 1, round_.wait, pause_.jitter};
  const milliseconds wait = wait_of(fixed, 1, failure);
  round_.end = std::min(round_.end, now + wait);  // jitter must not put a retry into its own round
  return std::min(denied_alone(failure, now), wait);
}

// A denied row is retried after its wait, and the target can take a while to deny it again.
bool TargetWatch::denied_lately(SteadyTime now) const {
  return denials_ > 0 && now < denied_until_ + 2 * pause_.maximum;
}

void TargetWatch::pause(milliseconds duration, SteadyTime now) {
  pause_until_ = std::max(pause_until_, now + duration);
}

}  // namespace drom
