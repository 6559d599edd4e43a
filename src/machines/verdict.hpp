// Decides for a failed message that goes back to its source or store whether the failure counts
// against it, and whether and when it comes again. Shared by all sources and stores. Pure.
//
// A message is given up only for its own faults. A target that is unreachable, failing, full or
// denies everything costs a message no attempt. The outcomes of other messages tell the two apart,
// so a source also reports each success to its TargetWatch. An unknown error (base/error_reason.hpp)
// counts once another message has got through, unless others fail too.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "drom/base/error.hpp"
#include "machines/backoff.hpp"
#include "machines/target_watch.hpp"

namespace drom {

struct RetryRules {
  int64_t attempts_max = 10;  // the first one included; 0 = unlimited
  // From this age on, a timeout or a 5xx counts even if no other message gets through.
  milliseconds age_max = std::chrono::hours(24);
  Backoff backoff{};
  // Caps Retry-After, unless `backoff.maximum` is longer: a wrong header must not cost years.
  milliseconds retry_after_max = std::chrono::hours(1);
  // These failures always count. If the field is false, the first one is final.
  bool repeats_thrown = false;     // `rejected`, raised by a step of the route
  bool repeats_permanent = false;  // `data`, and every `rejected`
  bool repeats_bugs = true;        // `config` and `bug`
  // True: an answer that can mean a bad message (HTTP 500) counts unless other messages fail too.
  // False: it counts only after another message has got through.
  bool counts_lone_suspect = true;
  // False: a message that was denied or found no target waits only as long as the watch says.
  bool backs_off_in_outage = true;
  // True: `throwException` with the type `transient` or `timeout` is judged like HTTP 500, not 503.
  bool suspects_thrown_kinds = false;
  // All messages pause once many in a row were refused by a breaker or a throttle. True: also by a
  // full or missing destination, although the destinations of other messages can have room.
  bool pauses_when_full = true;
};

struct MessageState {
  int64_t id = 0;                     // the same in each delivery; see message_number()
  int64_t attempts = 0;               // earlier failures that counted
  std::optional<milliseconds> age{};  // unset: the time since the watch first saw it fail
};

// An id for a message that is known by a text. Valid in this process only.
inline int64_t message_number(std::string_view id) {
  return static_cast<int64_t>(std::hash<std::string_view>()(id));
}

struct Verdict {
  bool give_up = false;
  bool counts = true;     // as an attempt
  milliseconds delay{0};  // before the next attempt; also set for a source that cannot give up
  // Set if a new attempt is useless until this destination works or has room (waiting_room.hpp).
  std::shared_ptr<Destination> awaits{};
};

// True if the failure can be the target's, so that it alone says nothing against the message.
bool may_be_outage(const Error& error);

// Judges one failure and records it in `target`, or in the error's destination if it has one.
// `random` is any random number, for the jitter.
Verdict judge(const Error& error, const MessageState& message, const RetryRules& rules,
              TargetWatch& target, SteadyTime now, uint64_t random);

}  // namespace drom
