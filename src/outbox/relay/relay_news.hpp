// A relay's log lines about its events: why they wait (once, not per attempt), when sending stalls
// and resumes, and each event that is given up. Owned by a consumer; event loop thread.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "drom/model/exchange.hpp"
#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "outbox/machine/outbox_relay.hpp"

namespace drom {
struct Trace;  // spi/trace_context.hpp
}

namespace drom::outbox {

// The suffix for the error text of a target that has requested a delay.
std::string retry_after_note(milliseconds asked, milliseconds max, WallTime now);

class RelayNews {
 public:
  RelayNews(Log& log, Clock& clock, std::string uri)
      : log_(log), clock_(clock), uri_(std::move(uri)) {}

  // The row has failed in this exchange. Its line follows when the failure is stored.
  void note_trace(int64_t row, const Exchange& exchange);
  void failed(const FailedMark& row);
  // Record the settled rows, and whether the relay pauses because of them.
  void settled(const relay::SettledAll& rows);
  void went_on(bool paused);
  // Sends neither succeed nor fail.
  void hangs(std::string reason);
  const std::string& last_failure() const { return failure_; }
  // Records the number of unsent events that a sample of the table found.
  void due(uint64_t events);

 private:
  bool is_new(const std::string& text);

  Log& log_;
  Clock& clock_;
  std::string uri_;
  std::deque<std::pair<std::string, SteadyTime>> told_;  // reasons, the oldest first
  std::map<int64_t, std::shared_ptr<const Trace>> traces_;
  std::string failure_;   // the last one, until rows are sent again
  bool sent_ = false;     // the last settled batch had a sent row
  bool stalled_ = false;  // nothing is sent
  bool stall_told_ = false;
};

}  // namespace drom::outbox
