// Decides what happens to stored work during which the process has died, so that a message that
// kills the process cannot do so for ever. Shared by all stores. Pure; one thread.
//
// `crashes` counts the consecutive runs of a message that began and left no outcome. Any outcome,
// also a failure or the release at a stop, resets it. Crashes also hit innocent messages, so a
// message is set aside only after several crashes during which it ran alone.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "drom/base/error.hpp"
#include "drom/base/time.hpp"

namespace drom {

enum class AfterCrashes : uint8_t {
  run,
  run_alone,  // in its turn at the CrashGate, and while nothing else of its source runs
  set_aside,  // dead or parked, with crash_reason()
};

inline constexpr int64_t kCrashesToRunAlone = 2;
inline constexpr int64_t kCrashesToSetAside = 6;

constexpr AfterCrashes judge_crashes(int64_t crashes) {
  if (crashes >= kCrashesToSetAside) return AfterCrashes::set_aside;
  return crashes >= kCrashesToRunAlone ? AfterCrashes::run_alone : AfterCrashes::run;
}

inline std::string crash_reason(int64_t crashes) {
  return "set aside: the process ended " + std::to_string(crashes) +
         " times in a row while handling it (look for a crash or a lack of memory)";
}

// A broker's count includes restarts that a message only waited through. So only the first message
// that a process receives is set aside, after this many deliveries unless the source has a limit.
inline constexpr int64_t kDeliveriesToSetAside = 10;
inline Error set_aside_error(int64_t deliveries) {
  return {ErrorKind::data,
          "set aside: the broker has delivered it " + std::to_string(deliveries) + " times before",
          "it may end the process; look for a crash or a lack of memory"};
}

// Admits the suspects of all sources of an engine, one at a time. Otherwise a slow message of one
// source would be set aside together with the culprit of another.
class CrashGate {
 public:
  using Held = std::shared_ptr<const void>;
  struct Admission {
    Held turn;             // ends when it is destroyed
    milliseconds wait{0};  // without a turn: ask again after this time
  };

  // How much longer the process must live before a suspect starts, counted from its first suspect.
  // A process that dies again and again for another reason therefore sets nothing aside.
  milliseconds calm_left(int64_t crashes, SteadyTime now) {
    const std::lock_guard lock(mutex_);
    if (judge_crashes(crashes) != AfterCrashes::run_alone) return {};
    if (!since_) since_ = now;
    const SteadyTime from = *since_ + milliseconds(int64_t{250} << (crashes - kCrashesToRunAlone));
    return std::chrono::ceil<milliseconds>(std::max(from, now) - now);
  }

  Admission admit(int64_t crashes, SteadyTime now) {
    if (const milliseconds left = calm_left(crashes, now); left.count() > 0) return {nullptr, left};
    const std::lock_guard lock(mutex_);
    if (!held_.expired()) return {nullptr, kTurnPoll};
    Held out = std::make_shared<const bool>();
    held_ = out;
    return {std::move(out)};
  }

  static constexpr milliseconds kTurnPoll{50};

 private:
  std::mutex mutex_;  // the shards of an engine share one gate
  std::optional<SteadyTime> since_;
  std::weak_ptr<const void> held_;
};

}  // namespace drom
