// Tells a connection that has died without a sign from a peer that is slow with one answer. Pure.
#pragma once

#include <algorithm>
#include <optional>

#include "drom/base/time.hpp"

namespace drom {

class Silence {
 public:
  void heard(SteadyTime now) {
    heard_ = now;
    since_.reset();
  }

  // A wait for an answer that began at `began` has timed out. True if nothing has come in its second
  // half. Very short waits add up, because they prove little one by one.
  bool means_death(SteadyTime began, SteadyTime now) {
    constexpr nanoseconds kLeast = std::chrono::seconds(1);
    if (!since_) since_ = std::max(heard_, began);
    return now - *since_ >= std::max((now - began) / 2, kLeast);
  }

 private:
  SteadyTime heard_{};
  std::optional<SteadyTime> since_;  // an answer has been due
};

}  // namespace drom
