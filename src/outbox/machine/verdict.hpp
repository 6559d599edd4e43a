// What becomes of an outbox row that has failed: whose fault it is, whether it is tried again, and
// when. One decision for all relays. Pure.
//
// A row is given up for what is its own fault only. A target that cannot be reached, is sick or
// refuses everything costs no row an attempt, until the row is older than `age_max`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "drom/base/error.hpp"
#include "machines/backoff.hpp"
#include "machines/target_watch.hpp"

namespace drom {

// What becomes of a row that has used up its attempts or can never be delivered.
enum class OnExhausted : uint8_t {
  skip,   // the row is dead; later rows of its key go on
  park,   // the row is parked; later rows of its key wait for a person
  block,  // the row is tried for ever; later rows of its key wait
};

struct RetryPolicy {
  int attempts_max = 10;  // 0 = no end
  milliseconds age_max = milliseconds::max();
  Backoff retry;
  OnExhausted on_exhausted = OnExhausted::skip;
};

namespace relay {
enum class Fate : uint8_t { done, failed, released };
struct Settled {
  int64_t id = 0;
  std::string event;  // its identity, for the log
  Fate fate = Fate::released;
  // Of a failure:
  ErrorKind kind = ErrorKind::bug;
  std::string error;
  std::optional<milliseconds> retry_after;
  uint64_t dice = 0;  // a random number for the jitter
  Blame blame = Blame::unclear;

  static Settled failure(int64_t id, const Error& error);
  // The row is not to blame, whatever becomes of others.
  bool denied() const { return kind == ErrorKind::denied || blame == Blame::nobody; }
};
}  // namespace relay

struct Verdict {
  enum class Next : uint8_t { retry, dead, parked };
  Next next = Next::retry;
  bool counts = true;  // as an attempt
  milliseconds delay{0};
};

// A row that has failed `attempts` times before, and is `age` old. Not for a target that cannot be
// reached, for then the row has not been tried.
Verdict judge(const relay::Settled& settled, int attempts, milliseconds age,
              const RetryPolicy& policy, TargetWatch& target, SteadyTime now);

}  // namespace drom
