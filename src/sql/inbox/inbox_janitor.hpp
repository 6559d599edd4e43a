// Deletes inbox keys older than the retention. Works in bounded chunks with pauses, so that inserts
// are not slowed down. Safe to run in several processes at once. Event loop thread.
#pragma once

#include <memory>
#include <string>

#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "drom/sql/database.hpp"

namespace drom {

class BuildContext;

class InboxJanitor {
 public:
  InboxJanitor(sql::Database& database, Clock& clock, Log& log, std::string table,
               milliseconds retention, std::string key_columns = "consumer, message_id");
  // Until stop().
  async<> run();
  void stop();
  // One round: true when there may be more to delete.
  async<Result<bool>> purge();

 private:
  sql::Database& database_;
  Clock& clock_;
  Log& log_;
  std::string table_;
  std::string key_columns_;
  milliseconds retention_;
  std::unique_ptr<Alarm> stopped_;
  bool stopping_ = false;
};

// Runs the janitor from the start of the engine to its stop.
void run_with_engine(InboxJanitor janitor, const std::string& title, BuildContext& context);

}  // namespace drom
