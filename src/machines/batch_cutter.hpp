// Decides how many messages the next transaction takes. After a rollback, those before the suspect
// share one, the suspect runs alone, and then the size grows again. So the work that is repeated
// stays in proportion to the work that succeeds, however many messages are bad. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>

namespace drom {

class BatchCutter {
 public:
  explicit BatchCutter(size_t size_max) : size_max_(size_max), size_(size_max) {}

  size_t next() const { return before_suspect_ ? std::max<size_t>(*before_suspect_, 1) : size_; }
  // Nothing of the last transaction stays. `suspect` counts from its first message.
  void rolled_back(size_t suspect) {
    before_suspect_ = suspect;
    size_ = 1;
  }
  // So many messages have their outcome.
  void ended(size_t count, bool well) {
    if (before_suspect_ && count <= *before_suspect_) {
      *before_suspect_ -= count;
      return;
    }
    before_suspect_.reset();
    size_ = well ? std::min(size_ * kGrowth, size_max_) : 1;
  }

 private:
  static constexpr size_t kGrowth = 4;
  size_t size_max_;
  size_t size_;
  std::optional<size_t> before_suspect_;
};

}  // namespace drom
