// The last events that a relay has given to its route. When the database has gone back in time, the
// log names those that it no longer knows, because their receivers do. Event loop thread.
#pragma once

#include <deque>
#include <string>

#include "outbox/relay/relay.hpp"

namespace drom::outbox {

class RecentSends {
 public:
  // Both arguments outlive this object.
  RecentSends(const OutboxServices& services, const OutboxOptions& options)
      : s_(services), options_(options) {}

  // `serial` is that of the relay's last write.
  void note(const RelayRow& row, int64_t serial = 0);
  // After a step back to the serial `kept`.
  async<> report_table(TableShape shape, int64_t kept);
  // Log and CDC mode: silent if nothing is missing.
  async<> report_log();

 private:
  struct Send {
    Value entry;
    int64_t fingerprint = 0;
    int64_t serial = 0;
    Value event;
  };
  void tell(const std::deque<Send>& sends, const std::string& what) const;

  const OutboxServices& s_;
  const OutboxOptions& options_;
  std::deque<Send> sends_;
};

}  // namespace drom::outbox
