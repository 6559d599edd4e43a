// Joins runs of one of our own INSERTs into statements of several rows. PostgreSQL then sets up the
// checks, defaults and indexes of the table once for all of them. Pure.
#pragma once

#include <map>

#include "drom/sql/database.hpp"

namespace drom::sql {

class ManyRows {
 public:
  // All commands have one text, in which the row follows the last VALUES and each $ begins a parameter.
  // Returns how many of them each of the new ones stands for.
  std::vector<size_t> join(std::vector<Command>& commands);

 private:
  std::map<size_t, std::string> texts_;  // by the number of rows
};

}  // namespace drom::sql
