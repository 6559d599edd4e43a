// Which tables the route captures, what is wrong with them, and their publication. Event loop thread.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "connectors/debezium_postgres/listing.hpp"
#include "connectors/debezium_postgres/shape.hpp"

namespace drom::capture {

struct Survey {
  // Among `tables`; null if there is none.
  const Listed* find(uint32_t id) const;
  const Listed* find(const std::string& name) const;
  // It changes if the stream can have missed rows of that name.
  std::string stamp(const Listed& table) const;

  Look look;                          // owns the tables
  std::vector<const Listed*> tables;  // those that are published, by name
  std::set<uint32_t> withheld;        // would show a column that was protected under another name
  std::vector<Error> problems;        // with their cures; a table with one is not published
  std::vector<Error> warnings;
  size_t gaps = 0;      // those by which a copy is sure to miss changes
  std::string publish;  // the statement that publishes the others; can be empty
  std::vector<uint32_t> unpublished;
};

// Changes nothing, and locks none of the tables. With an earlier result as `last` it is cheaper.
async<Result<Survey>> survey_tables(sql::Database& database, const Options& options,
                                    const Survey* last = nullptr);
// The same, after it has run Survey::publish. A table that is locked is left for the next call.
async<Result<Survey>> publish_tables(sql::Database& database, const Options& options,
                                     const Survey* last = nullptr);

}  // namespace drom::capture
