// One of several receivers of a source's messages: a host, URL, topic or queue. Its outages and its
// slowness hold up only its own messages. Pure; shared by the sends (spi/destinations.hpp), the
// errors that they return, and the source's WaitingRoom.
#pragma once

#include <algorithm>

#include "machines/target_watch.hpp"

namespace drom {

class Destination {
 public:
  TargetWatch watch;
  size_t running = 0;
  size_t queued = 0;  // sends that wait for a place
  size_t places = SIZE_MAX;

  bool down() const { return watch.room(0) != SIZE_MAX; }
  size_t load() const { return running + queued; }
  // How many more sends it takes. As many can queue as can run, so that it is never idle.
  size_t room() const {
    return places == SIZE_MAX ? SIZE_MAX : 2 * places - std::min(2 * places, load());
  }

  // How many of `max` waiting messages should come now. Those that are on their way count.
  size_t invite(size_t max, SteadyTime now) {
    if (now >= invited_until_) invited_ = 0;
    const size_t wanted = std::min({watch.allowed(running, now), room(), kInvitedMax});
    const size_t count = std::min(max, wanted - std::min(wanted, invited_));
    invited_ += count;
    if (count > 0) invited_until_ = now + kInvitationLife;
    return count;
  }
  void arrived() { invited_ -= std::min<size_t>(invited_, 1); }

 private:
  static constexpr size_t kInvitedMax = 512;
  static constexpr milliseconds kInvitationLife{1000};  // the message can be gone

  size_t invited_ = 0;
  SteadyTime invited_until_ = SteadyTime::min();
};

}  // namespace drom
