// How many rows a relay has in flight. Beyond a base, the window is what the target has taken in
// the last period. So it grows with a backlog and a fast target, where large batches save work, and
// a slow target never has a long queue before it. Pure; owned by a relay's machine.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/value_wire.hpp"
#include "drom/base/value.hpp"

namespace drom {

struct WindowPolicy {
  size_t base = 512;
  size_t max = 0;          // 0: only the engine limits the rows in flight
  size_t bytes = 4 << 20;  // with so many in flight, the window is the base
  milliseconds period{100};
  size_t bytes_max = 16 << 20;  // with so many, no further row starts

  // A few large rows that hang must leave room for the other keys.
  size_t weight(size_t row_bytes) const { return std::min(row_bytes, bytes_max / 4); }
};

inline size_t bytes_in(const List& columns) {
  size_t sum = 0;
  for (const Value& column : columns)
    sum += column.is_object() || column.is_list() ? footprint(column) : column.raw().size();
  return sum;
}

class GrowingWindow {
 public:
  explicit GrowingWindow(WindowPolicy policy) : policy_(policy) {}

  void went(size_t bytes) { bytes_ += policy_.weight(bytes); }
  void returned(size_t bytes) { bytes_ -= policy_.weight(bytes); }
  void all_returned() { bytes_ = 0; }
  void sent(SteadyTime now) {
    if (now >= since_ + policy_.period) {
      before_ = pace(now);
      current_ = 0;
      since_ = now;
    }
    ++current_;
  }

  // Rows sent in a period, lately.
  size_t pace(SteadyTime now) const {
    if (now >= since_ + 2 * policy_.period) return 0;
    return now >= since_ + policy_.period ? current_ : std::max(current_, before_);
  }
  // An empty window takes any number: rows that share a transaction start together.
  size_t room(size_t in_flight, SteadyTime now) const {
    if (bytes_ >= policy_.bytes_max) return 0;
    if (policy_.max == 0 || in_flight == 0) return SIZE_MAX;
    const size_t size =
        bytes_ < policy_.bytes ? std::clamp(pace(now), policy_.base, policy_.max) : policy_.base;
    return size - std::min(size, in_flight);
  }

 private:
  WindowPolicy policy_;
  size_t bytes_ = 0;  // in flight
  SteadyTime since_ = SteadyTime::min();
  size_t current_ = 0;  // rows sent since then
  size_t before_ = 0;
};

}  // namespace drom
