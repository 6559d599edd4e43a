// Limits how many exchanges share a transaction. After a failure some run alone to isolate the bad
// one, then the size doubles. The sooner the next failure follows, the more run alone: a source
// with many partitions delivers other exchanges first. Pure; owned by the route loop.
#pragma once

#include <algorithm>
#include <cstddef>

namespace drom {

class ShareLimit {
 public:
  size_t max() const { return max_; }
  // Records the size and outcome of a transaction.
  void ended(size_t exchanges, bool done) {
    if (!done) {
      if (exchanges == 1) return;  // the bad exchange is identified
      max_ = 1;
      alone_ = patience_;
      patience_ = std::min(patience_ * 2, kMax);
      return;
    }
    if (alone_ > 0) --alone_;
    if (alone_ > 0) return;
    max_ = std::min(max_ * 2, kMax);
    if (max_ == kMax) patience_ = 1;
  }

 private:
  static constexpr size_t kMax = 1 << 16;
  size_t max_ = kMax;
  size_t alone_ = 0;     // exchanges that must still run alone
  size_t patience_ = 1;  // how many run alone after the next failure
};

}  // namespace drom
