// The failpoints around a store's request for data. Event loop thread.
#pragma once

#include <algorithm>

#include "outbox/machine/outbox_relay.hpp"
#include "rt/failpoint.hpp"

namespace drom::outbox {

inline bool gives_up(const DataTrip& trip) {
  return std::ranges::any_of(
      trip.failed, [](const FailedMark& mark) { return mark.to != FailedMark::To::retry; });
}

// The name of the failpoint that fails this request before it runs, or null.
inline const char* failing_before(const DataTrip& trip) {
  if (trip.read && failpoint("poll.before_fetch")) return "poll.before_fetch";
  if (gives_up(trip) && failpoint("dlq.before")) return "dlq.before";
  if (!trip.sent.empty() && failpoint("mark.before_commit")) return "mark.before_commit";
  return nullptr;
}

inline const char* failing_after(const DataTrip& trip) {
  if (!trip.sent.empty() && failpoint("mark.after_commit")) return "mark.after_commit";
  if (gives_up(trip) && failpoint("dlq.after")) return "dlq.after";
  if (trip.read && failpoint("poll.after_fetch")) return "poll.after_fetch";
  return nullptr;
}

}  // namespace drom::outbox
