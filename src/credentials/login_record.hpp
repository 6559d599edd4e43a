// What one server has said to one user and secret, and so when they can be sent again. Pure.
#pragma once

#include <set>
#include <span>
#include <string>

#include "drom/base/time.hpp"

namespace drom::credentials {

// A login is for a whole connection, or with an `object`, part of the request of that name. Such a
// refusal can be about the request alone. So a pause holds back the refused requests, and the others
// only when a few of them have been refused too. Once the secret is known to be right, a single
// refusal begins no pause, and many others are tried.
class LoginRecord {
 public:
  enum class Answer : uint8_t {
    go,
    lead,  // go; others wait for the verdict, or are held back until it
    wait,  // for the verdict on the leader
    hold,
  };

  // Nobody waits for a leader who has begun more than `wait_max` ago.
  Answer ask(const std::string& object, milliseconds wait_max, SteadyTime now);

  // Each `go` and `lead` ends with one of these three.
  void accepted(const std::string& object, SteadyTime now);
  // True if a pause begins. The last of `pauses` repeats.
  bool refused(const std::string& object, bool led, std::span<const milliseconds> pauses,
               SteadyTime now);
  void no_verdict(const std::string& object, bool led, SteadyTime now);

  // Allows one attempt at once.
  void end_pause(SteadyTime now) { until_ = now; }

  int64_t refusals() const { return refusals_; }
  milliseconds pause_left(SteadyTime now) const;

 private:
  Answer decide(const std::string& object, milliseconds wait_max, SteadyTime now);
  void trust(const std::string& object, SteadyTime now);

  int64_t refusals_ = 0;  // since the last accepted login
  size_t pauses_ = 0;
  SteadyTime until_{};
  bool leading_ = false;
  SteadyTime led_from_{};
  SteadyTime trusted_until_{};
  std::set<std::string> refused_objects_;
  int other_objects_left_ = 0;
  int64_t under_way_ = 0;   // attempts without a verdict
  bool was_right_ = false;  // for a request, and no pause has begun since
  bool excused_ = false;    // the last verdict was a refusal that began no pause
};

}  // namespace drom::credentials
