// Names whoever holds a lock that a statement of ours waits for: nothing else would tell why
// nothing gets on. Servers only: SQLite gives up by itself. Shard thread.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "drom/sql/database.hpp"

namespace drom::outbox {

// Who keeps a statement about `table` waiting, and how that ends; empty: nobody.
async<std::string> lock_holder(sql::Database& database, std::string table);

// Watches the statements of one relay.
class LockWatch {
 public:
  LockWatch(sql::Database& database, Clock& clock, Log& log, std::string uri, std::string table);
  void begins();
  // Only a statement that succeeded shows that the table is free.
  void ends(bool ok);
  // Runs beside the relay, until stop().
  async<> run();
  void stop();
  const std::string& holder() const { return holder_; }  // while somebody is in the way

 private:
  sql::Database& database_;
  Clock& clock_;
  Log& log_;
  std::string uri_;
  std::string table_;
  std::unique_ptr<Alarm> look_;
  std::optional<SteadyTime> since_;  // of the statement that is under way
  std::string holder_;
  bool logged_ = false;  // a lock, and not yet its end
  bool stopped_ = false;
};

}  // namespace drom::outbox
