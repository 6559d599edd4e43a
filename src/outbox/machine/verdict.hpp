// The outbox's side of the verdict on a failure (machines/verdict.hpp): its options, and what becomes
// of a row that is given up. Shared by all relay modes. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "drom/base/error.hpp"
#include "machines/backoff.hpp"
#include "machines/verdict.hpp"

namespace drom {

// Policy for a row that has used up its attempts or can never be delivered.
enum class OnExhausted : uint8_t {
  skip,   // the row is dead; later rows of its key continue
  park,   // the row is parked; later rows of its key wait for an operator
  block,  // the row is retried without limit; later rows of its key wait
};

struct RetryPolicy {
  int attempts_max = 10;  // 0 = unlimited
  milliseconds age_max = milliseconds::max();
  Backoff retry;
  OnExhausted on_exhausted = OnExhausted::skip;
  bool parks_all = true;  // false: a row for which no other one waits is dead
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
  uint16_t status = 0;
  std::string type;
  bool kills = false;  // the row was not tried, because it has killed the process too often
  std::shared_ptr<Destination> destination{};
  ErrorReason reason = ErrorReason::none;
  bool holds_key = true;  // false: no later row has to wait for it

  static Settled failure(int64_t id, const Error& error);
  // True if all rows must wait.
  bool unreachable() const { return kind == ErrorKind::not_connected && !destination; }
  // True if the row is not at fault, regardless of the outcome of other rows.
  bool denied() const { return kind == ErrorKind::denied || blame == Blame::nobody; }
};
}  // namespace relay

struct RowVerdict {
  enum class Next : uint8_t { retry, dead, parked };
  Next next = Next::retry;
  bool counts = true;  // as an attempt
  milliseconds delay{0};
  std::shared_ptr<Destination> awaits{};
};

// Judges a row that has failed `attempts` times before and is `age` old.
RowVerdict judge(const relay::Settled& settled, int attempts, milliseconds age,
                 const RetryPolicy& policy, TargetWatch& target, SteadyTime now);

}  // namespace drom
