// What a relay tells in the log of its events: why they wait, once and not at every attempt; that
// nothing is sent, and when something is again; each event that is given up. Owned by a consumer;
// shard thread.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "outbox/machine/outbox_relay.hpp"

namespace drom::outbox {

// What to append to the error of a target that has asked for a wait.
std::string retry_after_note(milliseconds asked, milliseconds max, WallTime now);

class RelayNews {
 public:
  RelayNews(Log& log, Clock& clock, std::string uri)
      : log_(log), clock_(clock), uri_(std::move(uri)) {}

  void failed(const FailedMark& row);
  // What the engine has settled, and whether the relay pauses because of it.
  void settled(const relay::SettledAll& rows);
  void went_on(bool paused);
  // Sends neither succeed nor fail.
  void hangs(std::string reason);
  const std::string& last_failure() const { return failure_; }
  // A look at the table has found so many unsent events.
  void due(uint64_t events);

 private:
  bool is_new(const std::string& text);

  Log& log_;
  Clock& clock_;
  std::string uri_;
  std::deque<std::pair<std::string, SteadyTime>> told_;  // reasons, the oldest first
  std::string failure_;                                  // the last one, until rows are sent again
  bool sent_ = false;                                    // something of what was settled last
  bool stalled_ = false;                                 // nothing is sent
  bool stall_told_ = false;
};

}  // namespace drom::outbox
