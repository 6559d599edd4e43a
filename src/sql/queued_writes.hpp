// An attachment: the statements of several messages that pass their steps in turn. They go to the
// database together and in this order (eip/statement_order.hpp). Event loop thread only.
#pragma once

#include "drom/spi/scope.hpp"
#include "drom/sql/database.hpp"
#include "model/error_place.hpp"

namespace drom::sql {

struct QueuedWrites {
  struct Writer {
    size_t member;
    std::string_view step;
    std::string_view count_header;  // gets the number of changed rows; can be empty
  };

  // For a Producer with UsesTables, in place of running the command.
  void add(const Exchange& exchange, Database& target, Command command, const Scope& scope,
           std::string_view count_header = {}) {
    database = &target;
    commands.push_back(std::move(command));
    writers.push_back(
        {member, scope.step, part_number(exchange) == part ? count_header : std::string_view()});
  }

  size_t member = 0;  // whose turn it is
  std::string part;   // its part_number(); the parts of a further split have another
  Database* database = nullptr;
  std::vector<Command> commands;
  std::vector<Writer> writers;  // one for each command
};

}  // namespace drom::sql
