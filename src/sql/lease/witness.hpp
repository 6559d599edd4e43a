// Notices that a database has gone back in time, by a failover or a restore. A process numbers its
// writes in a row of drom_lease with the bucket -2. A database loses only its latest commits, so the
// serial that is left there tells how far it has gone back. One write at a time; event loop thread.
#pragma once

#include <string>

#include "sql/dialect/syntax.hpp"

namespace drom::sql {

class Witness {
 public:
  // `name` is the row's resource, and unique among all processes and their restarts.
  Witness(Database& database, std::string name) : database_(&database), name_(std::move(name)) {}

  // Writes the next serial. Pass its result, if there is one, to confirm().
  Command advance();
  // False if the database lacks a serial that it had confirmed, from then on until restart().
  bool confirm(const Rows& advanced);
  int64_t serial() const { return serial_; }
  // Returns the last serial that the database has kept.
  async<Result<int64_t>> restart();
  // Call before the row is deleted.
  void forget() { confirmed_ = 0; }

 private:
  Database* database_;
  std::string name_;
  int64_t serial_ = 0;
  int64_t confirmed_ = 0;
};

}  // namespace drom::sql
