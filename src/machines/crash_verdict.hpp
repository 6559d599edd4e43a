// Decides what happens to stored work during which the process has died, so that a message that
// kills the process cannot do so for ever. Shared by all stores. Pure; one thread.
//
// `crashes` counts the consecutive runs of a message that began and left no outcome. Any outcome,
// also a failure or the release at a stop, resets it. Crashes also hit innocent messages, so a
// message is set aside only after several crashes during which it ran alone.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

namespace drom {

enum class AfterCrashes : uint8_t {
  run,
  run_alone,  // with a SuspectTurn, and while nothing else of its source runs
  set_aside,  // dead or parked, with crash_reason()
};

inline constexpr int64_t kCrashesToRunAlone = 2;
inline constexpr int64_t kCrashesToSetAside = 6;

constexpr AfterCrashes judge_crashes(int64_t crashes) {
  if (crashes >= kCrashesToSetAside) return AfterCrashes::set_aside;
  return crashes >= kCrashesToRunAlone ? AfterCrashes::run_alone : AfterCrashes::run;
}

// How long the process must live before a suspect starts. A process that dies again and again for
// another reason therefore sets nothing aside.
constexpr std::chrono::milliseconds calm_time(int64_t crashes) {
  if (judge_crashes(crashes) != AfterCrashes::run_alone) return {};
  return std::chrono::milliseconds(int64_t{250} << (crashes - kCrashesToRunAlone));
}

inline std::string crash_reason(int64_t crashes) {
  return "set aside: the process ended " + std::to_string(crashes) +
         " times in a row while handling it (look for a crash or a lack of memory)";
}

// Lets one suspect run at a time among all sources that share this object. Otherwise a slow message
// of one source would be set aside together with the culprit of another.
class SuspectTurn {
 public:
  using Held = std::shared_ptr<const void>;
  // Null while another suspect runs. The turn ends when the result is destroyed.
  Held take() {
    const std::lock_guard lock(mutex_);
    if (!held_.expired()) return nullptr;
    Held out = std::make_shared<const bool>();
    held_ = out;
    return out;
  }

 private:
  std::mutex mutex_;  // the shards of an engine share one turn
  std::weak_ptr<const void> held_;
};

}  // namespace drom
