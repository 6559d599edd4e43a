// Limits the size of a block's batches after deadlocks, across polls. A server finds a deadlock only
// after a wait, so each one costs far more than the batch could save. Pure.
#pragma once

#include <algorithm>

#include "drom/base/time.hpp"

namespace drom {

class BatchPace {
 public:
  size_t limit() const { return limit_; }

  // A batch of `count` messages has met a deadlock after `lost`.
  void deadlocked(size_t count, nanoseconds lost, SteadyTime now) {
    limit_ = std::max<size_t>(count / kShrink, 1);
    rest_ = lost * kRestPerLoss;
    grows_at_ = now + rest_;
  }
  // Call it before each batch.
  void review(SteadyTime now) {
    if (limit_ >= kUnlimited || now < grows_at_) return;
    limit_ *= 2;
    grows_at_ = now + rest_ / kShrink;
  }

 private:
  static constexpr size_t kShrink = 8, kUnlimited = size_t{1} << 20U;
  static constexpr int kRestPerLoss = 10;  // so further deadlocks take a tenth of the time at most

  size_t limit_ = kUnlimited;
  nanoseconds rest_{0};
  SteadyTime grows_at_{};
};

}  // namespace drom
