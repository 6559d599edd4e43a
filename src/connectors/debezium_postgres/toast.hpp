// An update leaves a large value out of the log if it has not changed. This reads such values again,
// by key. They can be newer than their change, and then the stream has a later change with them.
// Event loop thread.
#pragma once

#include <deque>
#include <map>

#include "connectors/debezium_postgres/known_tables.hpp"
#include "connectors/debezium_postgres/messages.hpp"

namespace drom::capture {

class ToastReader {
 public:
  ToastReader(sql::Database& database, const Options& options)
      : database_(database), options_(options) {}

  // Fills in Change::unread of the first changes, in one transaction. False if the first one has to
  // wait, as when other sessions do not see its commit yet.
  async<Result<bool>> read(KnownTables& known, std::deque<Change>& changes);

 private:
  struct Asked {
    Change* change;
    const Definition* table;
    std::vector<const Definition::Column*> columns;  // what has become of those of its shape
    const char* obstacle = nullptr;                  // why its row cannot be read
  };

  async<Result<std::vector<Asked>>> choose(std::deque<Change>& changes);
  static sql::Command command_for(const Asked& asked, size_t bytes_max);
  async<Result<void>> take(KnownTables& known, const Asked& asked, const std::vector<List>& rows);
  async<Result<void>> retype(const Asked& asked);
  void row_is_gone(const Asked& asked) const;
  void give_up(KnownTables& known, Change& change, const std::string& why) const;
  Value placeholder(const Type& type) const;

  sql::Database& database_;
  const Options& options_;
  size_t rows_ = 1;
  std::map<uint32_t, Definition> tables_;  // until a read fails
  ShapePtr retyped_from_, retyped_;
};

}  // namespace drom::capture
