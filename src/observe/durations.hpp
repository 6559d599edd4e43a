// A histogram of durations, for exchanges in a route or sends to an endpoint. Recorded once per
// batch, so a batch of any size costs two clock reads. Event loop thread only.
#pragma once

#include <array>
#include <cstdint>

#include "drom/base/time.hpp"

namespace drom {

class Durations {
 public:
  // Inclusive upper bounds of the buckets. Dashboards and alerts depend on these values.
  static constexpr std::array<milliseconds, 15> kBounds = {
      milliseconds(1),     milliseconds(5),     milliseconds(10),     milliseconds(25),
      milliseconds(50),    milliseconds(100),   milliseconds(250),    milliseconds(500),
      milliseconds(1000),  milliseconds(2500),  milliseconds(5000),   milliseconds(10'000),
      milliseconds(30000), milliseconds(60000), milliseconds(300'000)};

  // `count` things that took `time` each.
  void add(nanoseconds time, uint64_t count) {
    size_t bucket = 0;
    while (bucket < kBounds.size() && time > kBounds[bucket]) ++bucket;
    counts_[bucket] += count;
    nanoseconds_ += static_cast<double>(time.count()) * static_cast<double>(count);
  }

  void add(const Durations& other) {
    for (size_t i = 0; i < counts_.size(); ++i) counts_[i] += other.counts_[i];
    nanoseconds_ += other.nanoseconds_;
  }

  // By bucket; the last one is above all bounds.
  const std::array<uint64_t, kBounds.size() + 1>& counts() const { return counts_; }
  double seconds() const { return nanoseconds_ / 1e9; }

 private:
  std::array<uint64_t, kBounds.size() + 1> counts_{};
  // Exact for the first 104 days of work, and never overflows.
  double nanoseconds_ = 0;
};

}  // namespace drom
