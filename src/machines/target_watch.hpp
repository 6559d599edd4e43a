// Circuit breaker for a source's target, fed with the outcome of each row. While the target is
// unreachable, failing or denies all rows, all rows wait in growing pauses. After each pause a few
// rows probe it. Pure; one for each source or destination. A row is any message; verdict.hpp records the failures.
//
// The outcomes of other rows show whether the target or the row caused a transient failure.
//
// A denial can concern one of many destinations only (a missing topic). So delivery continues while
// any row gets through, and each unsuccessful pause allows more probes. Many events for the missing
// topic then do not block later ones for long.
#pragma once

#include <optional>
#include <unordered_map>

#include "machines/backoff.hpp"

namespace drom {

inline constexpr Backoff kTargetPause{milliseconds(200), 2, milliseconds(30'000), 0.2};

class TargetWatch {
 public:
  explicit TargetWatch(Backoff pause = kTargetPause);

  struct Failure {
    std::optional<milliseconds> retry_after;
    uint64_t dice = 0;
  };
  // These record the outcome of a row.
  void sent(SteadyTime now);
  void answered(SteadyTime now);  // the row was at fault; the target is reachable
  void passed(SteadyTime now);    // the row has failed further on, at a destination of its own
  void away(Failure failure, SteadyTime now);
  // Who has caused the failure of `row`. `suspect`: the target's answer can also mean a bad row, so
  // the cause is unknown until another row has been sent or has failed.
  enum class Cause : uint8_t { row, target, unknown };
  Cause cause_of(int64_t row, bool suspect);
  // A row that has failed alone is gone, so its failures say nothing about the next one.
  void given_up() {
    if (!several_began_to_fail()) began_to_fail_ = 0;
  }
  // Returns the time since the first failure of `row`.
  milliseconds note_failure(int64_t row, SteadyTime now);
  // True if any row has been sent since the first failure of `row`.
  bool sent_after(int64_t row) const;
  // True if two rows have failed for the first time since a row was sent.
  bool several_began_to_fail() const { return began_to_fail_ >= 2; }
  // Records a row that found no room. True if many have, and none was sent between them.
  bool note_refusal();
  // A failure of unknown cause; other rows continue. Returns how long the row waits.
  milliseconds unexplained(Failure failure, SteadyTime now);
  // A failure that is the target's. Returns how long the row waits.
  milliseconds sick(Failure failure, SteadyTime now);
  // Returns how long the row waits. The wait stays short while all rows are denied.
  milliseconds denied(Failure failure, SteadyTime now);
  // The same for a row that is denied by its own address only.
  milliseconds denied_alone(Failure failure, SteadyTime now);
  // The same for a row whose destination is full or away. The more is sent, the shorter the wait.
  milliseconds full(Failure failure, SteadyTime now);

  void pause(milliseconds duration, SteadyTime now);
  SteadyTime paused_until() const { return pause_until_; }
  bool paused(SteadyTime now) const { return now < pause_until_; }
  // How many more rows can start while `under_way` are in flight.
  size_t room(size_t under_way) const;
  // The same, but 0 during a pause. Report the rows that start with went().
  size_t allowed(size_t under_way, SteadyTime now) const {
    return paused(now) ? 0 : room(under_way);
  }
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
  uint64_t sends_ = 0;
  struct FirstFailure {
    SteadyTime at;
    uint64_t sends;
  };
  std::unordered_map<int64_t, FirstFailure> first_failures_;
  int began_to_fail_ = 0;
  int refusals_ = 0;
  struct Round {  // the outcomes during one wait of full()
    milliseconds wait{0};
    SteadyTime end = SteadyTime::min();
    uint64_t sent = 0;
    uint64_t refused = 0;
  } round_;
};

}  // namespace drom
