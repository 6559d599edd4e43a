// An update leaves a large value out of the log if it has not changed. This reads such values again,
// by key. They can be newer than their change, and then the stream has a later change with them.
// Event loop thread.
#pragma once

#include <deque>

#include "connectors/debezium_postgres/messages.hpp"

namespace drom::capture {

class ToastReader {
 public:
  ToastReader(sql::Database& database, Log& log, const Options& options)
      : database_(database), log_(log), options_(options) {}

  // Fills in Change::unread of the first changes, in one round trip. False if the first one has to
  // wait, because other sessions do not see its commit yet.
  async<Result<bool>> read(const Survey& survey, std::deque<Change>& changes);

 private:
  std::optional<sql::Command> command_for(const Table* table, Change& change);
  void give_up(Change& change, size_t column) const;

  sql::Database& database_;
  Log& log_;
  const Options& options_;
  size_t rows_ = 1;
  std::string warned_of_;
};

}  // namespace drom::capture
