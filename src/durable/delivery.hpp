// What the readers of stored groups and messages share: the headers of a delivery, the verdict on a
// failure, and the pace of counting. Event loop thread only.
#pragma once

#include "base/refusal.hpp"
#include "durable/group_store.hpp"

namespace drom::durable {

// The same in each delivery of one group or message.
inline constexpr std::string_view kDeliveryId = "CamelDeliveryId";

inline void mark(Exchange& exchange, const Delivery& delivery, const Recovery& recovery) {
  Headers& headers = exchange.message.headers;
  headers.erase_if(
      [](const Headers::Entry& one) { return one.first.starts_with("CamelRedeliver"); });
  headers.set(kDeliveryId, delivery.id);
  exchange.kept = true;
  if (delivery.takes <= 1) return;
  headers.set("CamelRedelivered", true);
  headers.set("CamelRedeliveryCounter", delivery.takes - 1);
  if (recovery.redeliveries_max > 0)
    headers.set("CamelRedeliveryMaxCounter", recovery.redeliveries_max);
}

inline bool is_exhausted(int64_t failures, const Recovery& recovery) {
  if (!recovery.enabled) return failures > 0;
  return recovery.redeliveries_max > 0 && failures > recovery.redeliveries_max;
}

// An outage of the target or a refusal by a limit does not count, or it would make every delivery dead.
inline Settlement verdict(const Delivery& delivery, const Error& error, const Recovery& recovery) {
  const bool outage = error.kind == ErrorKind::not_connected || error.kind == ErrorKind::denied ||
                      error.kind == ErrorKind::cancelled || error.blame == Blame::nobody ||
                      error.type == kBreakerOpen || error.type == kBulkheadFull ||
                      error.type == kThrottled;
  const int64_t failures = delivery.failures + (outage ? 0 : 1);
  return {
      .id = delivery.id,
      .fate = is_exhausted(failures, recovery) ? Settlement::Fate::dead : Settlement::Fate::retry,
      .failures = failures,
      .delay = recovery.interval,
      .error = (error.where.empty() ? "" : error.where + ": ") + error.message()};
}

// For a delivery that cannot be read: a repetition would not help.
inline Settlement unreadable(const Delivery& delivery, const Error& error) {
  return {.id = delivery.id,
          .fate = Settlement::Fate::dead,
          .failures = delivery.failures + 1,
          .error = error.message()};
}

// `what` is "group" or "message".
inline void log_failure(Log& log, std::string_view category, const std::string& what,
                        const Settlement& one) {
  const bool dead = one.fate == Settlement::Fate::dead;
  const std::string fate = dead ? " is dead and stays stored: "
                                : " failed and comes again in " + to_string(one.delay) + ": ";
  log.write(dead ? LogLevel::error : LogLevel::warn, category,
            what + " " + one.id + fate + one.error);
}

// Counting reads every row, so it gets a fiftieth of the time at most.
inline SteadyTime next_count(SteadyTime began, SteadyTime ended) {
  return ended + std::clamp<nanoseconds>(50 * (ended - began), std::chrono::seconds(1),
                                         std::chrono::seconds(30));
}

}  // namespace drom::durable
