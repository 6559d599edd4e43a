// Circuit breaker for a relay's target, fed with the outcome of each row. While the target is
// unreachable, failing or denies all rows, all rows wait in growing pauses. After each pause a few
// rows probe it. Pure; owned by the relay machines.
//
// The outcomes of other rows show whether the target or the row caused a transient failure.
//
// A denial can concern one of many destinations only (a missing topic). So delivery continues while
// any row gets through, and each unsuccessful pause allows more probes. Many events for the missing
// topic then do not block later ones for long.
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
  // These record the outcome of a row.
  void sent(SteadyTime now);
  void answered(SteadyTime now);  // the row was at fault; the target is reachable
  void away(Failure failure, SteadyTime now);
  // Who has caused the failure of `row`. `suspect`: the target's answer can also mean a bad row, so
  // the cause is unknown until another row has been sent or has failed.
  enum class Cause : uint8_t { row, target, unknown };
  Cause cause_of(int64_t row, bool suspect);
  // A failure of unknown cause; other rows continue. Returns how long the row waits.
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
  // How many more rows can start while `under_way` are in flight.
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
  Backoff soon_;  // while a quick recovery is likely
  SteadyTime pause_until_ = SteadyTime::min();
  int pauses_ = 0;
  size_t probes_ = 0;  // rows allowed after a pause; 0: all
  size_t left_ = 0;    // probes remaining
  bool denies_all_ = false;
  bool sent_since_denial_ = true;
  int denials_ = 0;  // in a row, those of one wait counted once
  SteadyTime denied_until_ = SteadyTime::min();
  std::optional<int64_t> failing_;  // the row that failed last
  bool others_fail_ = false;
  int sent_since_ = 0;  // since a row other than `failing_` failed
};

}  // namespace drom
