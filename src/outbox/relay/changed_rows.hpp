// Marks for rows that have changed between their read and their mark, as when a route writes a
// receipt into its own row. The first mark misses such a row, because its fingerprint differs. The
// second one keeps the lease's token, so it is refused after a failover. Owned by the store; event
// loop thread.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "outbox/table/shape.hpp"

namespace drom::outbox {

// What a row is taken for if it has the id of one that was read, and other contents.
enum class ChangedRow : uint8_t {
  compare,  // the same event, unless its event id differs, or two of its time, key and contents
  same,
  other,
};

// Of a row with the columns of RowColumn.
RowTraits traits_of(const TableShape& shape, const List& columns);

class ChangedRows {
 public:
  using Warn = std::function<void(const std::string&)>;

  // `database` and `shape` outlive this object.
  ChangedRows(sql::Database& database, const TableShape& shape, ChangedRow rule, Warn warn)
      : database_(database), shape_(shape), rule_(rule), warn_(std::move(warn)) {}

  // Returns the marks to write once more, after `refused` of those in `written` changed nothing.
  async<Result<DataTrip>> marks_again(const DataTrip& written, size_t refused);

 private:
  struct Found {
    int64_t fingerprint = 0;
    RowTraits traits;
  };
  enum class Verdict : uint8_t { mark, send_again, give_up };

  async<Result<std::map<int64_t, Found>>> changed_of(const DataTrip& written);
  Verdict judge(int64_t id, const RowTraits& read, const RowTraits& now);
  void warn_once(bool& warned, int64_t id, const std::string& consequence);

  sql::Database& database_;
  const TableShape& shape_;
  ChangedRow rule_;
  Warn warn_;
  std::map<int64_t, int> sends_;  // of ids whose row was another one after each of their sends
  bool warned_same_ = false;
  bool warned_other_ = false;
};

}  // namespace drom::outbox
