// What a relay makes of its target as a whole, from what becomes of single rows. While the target
// cannot be reached, is sick, or refuses whatever it gets, all rows wait in growing pauses, and
// after each a few go first. Pure; owned by the relay machines.
//
// Whether a failure that may pass is the target's or the row's own shows in what becomes of others.
//
// A row may be denied because of its own target only, one of many (a missing topic). So rows go on
// as long as one of them is sent now and then, and after each fruitless pause more of them may try:
// many events for the missing topic do not hold up those behind them for long.
// Pattern: Circuit Breaker.
#pragma once

#include <optional>

#include "machines/backoff.hpp"

namespace drom {

class TargetWatch {
 public:
  explicit TargetWatch(Backoff pause);

  struct Failure {
    std::optional<milliseconds> retry_after;
    uint64_t dice = 0;
  };
  // What has become of a row.
  void sent(SteadyTime now);
  void answered(SteadyTime now);  // failed for a reason of its own: somebody is there
  void away(Failure failure, SteadyTime now);
  // Who has caused the failure of `row`. `suspect`: the target's answer can also mean a bad row, so
  // the cause is unknown until another row has been sent or has failed.
  enum class Cause : uint8_t { row, target, unknown };
  Cause cause_of(int64_t row, bool suspect);
  // A failure of unknown cause; other rows go on. Returns how long the row waits.
  milliseconds unexplained(Failure failure, SteadyTime now);
  // A failure that is the target's. Returns how long the row waits.
  milliseconds sick(Failure failure, SteadyTime now);
  // Returns how long the row waits. The wait stays short while all rows are denied.
  milliseconds denied(Failure failure, SteadyTime now);
  // The same for a row that is denied by its own address only.
  milliseconds denied_alone(Failure failure, SteadyTime now);

  void pause(milliseconds duration, SteadyTime now);
  SteadyTime paused_until() const { return pause_until_; }
  bool paused(SteadyTime now) const { return now < pause_until_; }
  // How many more rows may go, when `under_way` have gone.
  size_t room(size_t under_way) const;
  void went(size_t rows);
  // Nothing has been sent since all were denied.
  bool denies_all() const { return denies_all_; }
  // There may be rows that wait because they were denied.
  bool denied_lately(SteadyTime now) const;

 private:
  milliseconds wait_longer(const Backoff& backoff, Failure failure, SteadyTime now);
  void refused(size_t growth, Failure failure, SteadyTime now);
  void let_all_go();

  Backoff pause_;
  Backoff soon_;  // while it may be back any moment
  SteadyTime pause_until_ = SteadyTime::min();
  int pauses_ = 0;
  size_t probes_ = 0;  // rows that may go after a pause; 0: all
  size_t left_ = 0;    // of these
  bool denies_all_ = false;
  bool sent_since_denial_ = true;
  int denials_ = 0;  // in a row, those of one wait counted once
  SteadyTime denied_until_ = SteadyTime::min();
  std::optional<int64_t> failing_;  // the row that failed last
  bool others_fail_ = false;
  int sent_since_ = 0;  // since a row other than `failing_` failed
};

}  // namespace drom
