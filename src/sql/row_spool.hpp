// Bounds the memory of a result that is read row by row. Its first rows stay in Rows::rows, and the
// others wait in a file without a name. One thread at a time; the calls wait only for the page cache.
#pragma once

#include <deque>
#include <optional>
#include <string>

#include "drom/sql/database.hpp"
#include "rt/files/posix.hpp"

namespace drom::sql {

class RowSpool {
 public:
  void add(List row);
  size_t size() const { return ends_.size(); }
  Result<List> row(size_t i) const;
  // Why the file has taken no more rows. They then stay in memory.
  const std::optional<Error>& failure() const { return failure_; }
  size_t bytes_in_memory() const { return tail_.size(); }

 private:
  void flush();

  std::string folder_;
  file::Fd file_;
  uint64_t written_ = 0;
  std::string tail_;  // whole rows after those in the file
  std::deque<uint64_t> ends_;
  std::optional<Error> failure_;
};

// How a driver adds the rows of a statement to its result.
class RowCollector {
 public:
  // `spools` is Command::spools. `out` outlives it.
  RowCollector(Rows& out, bool spools) : out_(out), spools_(spools) {}
  void add(List row) {
    if (spools_) return add_bounded(std::move(row));
    out_.rows.push_back(std::move(row));
  }

 private:
  void add_bounded(List row);

  Rows& out_;
  bool spools_;
  size_t bytes_ = 0;
};

// Both include the spooled rows.
size_t row_count(const Rows& rows);
Result<Object> object_at(const Rows& rows, size_t i);

}  // namespace drom::sql
