// When the claim relay reads, and what it asks for.
#include "outbox/machine/outbox_relay.hpp"

namespace drom {

// The time of the next useful read; max() if there is none.
SteadyTime OutboxRelay::read_due() const {
  if (stopping_ || !buffer_.empty() || lease_.serving().empty() || !holds_enough())
    return SteadyTime::max();
  SteadyTime at = std::max(std::min(next_read_at_, retry_at_), target_.paused_until());
  // A read must skip all rows of the keys in flight, so let those finish first if they are quick.
  // Beside destinations that are slow or down, some always are in flight.
  if (!in_flight_.empty() && !stuck_ && room_.size() == 0)
    at = std::max(at, emptied_at_ + policy_.mark_delay);
  if (target_.room(in_flight_.size()) == 0) return SteadyTime::max();
  // A read would return the next row, which would overtake the one in flight if that fails.
  if (policy_.ordering == Ordering::total && !in_flight_.empty()) return SteadyTime::max();
  return at;
}

// While a fast target drains a backlog, the database works on the next rows during the sending. The
// buffer then holds two reads at most.
bool OutboxRelay::reads_ahead(SteadyTime now) const {
  if (backlog_ == 0 || buffer_.size() > backlog_ || stopping_) return false;
  return window_.pace(now) >= policy_.read_max && !target_.paused(now) &&
         !target_.denied_lately(now) && !lease_.serving().empty();
}

ReadRequest OutboxRelay::read_of_served() const {
  ReadRequest read;
  read.buckets = lease_.serving();
  read.all_buckets = read.buckets.size() == static_cast<size_t>(kLeaseBuckets);
  if (read.all_buckets) read.buckets.clear();
  return read;
}

ReadRequest OutboxRelay::read_ahead(SteadyTime now) {
  ReadRequest read = read_of_served();
  untried_ = false;
  read.max = std::min(policy_.ahead_max, window_.pace(now));
  read.bytes = policy_.ahead_bytes;
  read.busy_ids.reserve(in_flight_.size() + buffer_.size());
  read.ids_of_busy.reserve(in_flight_.size() + buffer_.size());
  for (const auto& [id, row] : in_flight_) read.leave_out(id, row.fingerprint);
  for (const RelayRow& row : buffer_) read.leave_out(row.id, row.fingerprint);
  // The rows behind a send that hangs would fill the buffer.
  for (const auto& [key, busy] : keys_in_flight_)
    if (now >= busy.since + kStall) read.busy_keys.push_back(key);
  return read;
}

// Denied rows are the oldest and are read first. Every second read skips them, so that many rows
// for one missing topic do not block all others.
ReadRequest OutboxRelay::read_request(SteadyTime now) {
  ReadRequest read = read_of_served();
  read.untried = untried_ = !untried_ && target_.denied_lately(now);
  // Each read passes over the rows that wait for a destination, so there are fewer and larger ones.
  read.max =
      std::max(policy_.read_max, std::min(std::max(key_max_, room_.size()), policy_.read_more));
  const bool by_key = policy_.ordering == Ordering::key;
  stuck_ = false;
  for (const auto& [key, busy] : keys_in_flight_) {
    if (by_key) read.busy_keys.push_back(key);
    stuck_ = stuck_ || now >= busy.since + kStall;
  }
  for (const auto& [id, row] : in_flight_)
    if (!by_key || row.key.empty()) read.busy_ids.push_back(id);
  return read;
}

}  // namespace drom
