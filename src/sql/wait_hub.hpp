// In-process wake-up hints of one database, by channel. A hint without a waiter is kept for the
// next one, so that "check, then wait" misses nothing. Event loop thread only.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "rt/wait_list.hpp"

namespace drom::sql {

class WaitHub {
 public:
  void signal(std::string_view channel);
  void signal_all();
  // Returns at a signal, at cancel() or after `timeout`. The hub can be destroyed meanwhile.
  async<> wait(Clock& clock, std::string channel, milliseconds timeout);
  // Ends the pending waits. Later waits are unaffected.
  void cancel();

 private:
  struct Channel {
    WaitList waiting;
    bool kept = false;
  };
  static void signal(Channel& channel);
  std::map<std::string, Channel, std::less<>> channels_;
};

}  // namespace drom::sql
