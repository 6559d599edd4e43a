// One table as the catalog has it at present, and the way to read its rows. The stream can be older,
// so this also finds the columns of an earlier change. Event loop thread.
#pragma once

#include <string>
#include <vector>

#include "connectors/debezium_postgres/options.hpp"
#include "drom/sql/database.hpp"
#include "sql/replication.hpp"

namespace drom::capture {

// Which different texts of a column can be equal values.
enum class Equality : uint8_t { exact, number, any_case, unknown };

struct Definition {
  struct Column {
    std::string name;
    uint32_t type = 0;
    int32_t modifier = -1;
    bool dropped = false;
    bool required = false;
    uint32_t altered = 0;                // the transaction that has last done so
    std::string base_schema, base_type;  // of its type without domains, quoted
    Equality equality = Equality::exact;
    std::string
        sorting{};  // changes with a collation or type that can sort the same texts otherwise
  };
  bool exists() const { return !source.empty(); }
  // For each column that `then` had in the transaction `xid`, what has become of it; null if it is
  // dropped or cannot be told. An `xid` of 0 stands for the present.
  std::vector<const Column*> follow(const sql::WalRelation& then, uint32_t xid) const;

  sql::WalRelation relation;    // as the stream would describe it, without an identity
  std::vector<Column> columns;  // those, and the dropped ones between them
  std::vector<size_t> key;      // in `columns`
  std::string from;             // its name behind FROM
  bool hides_rows = false;      // a policy can hide rows from our user
  std::vector<List> source;     // the catalog's answer
};

// SQL about the row `c` of pg_class. The first is a condition, the second a query of pg_index.
extern const char* const kHidesRows;
extern const char* const kKeyIndex;

// Takes no lock on the table.
async<Result<Definition>> read_definition(sql::Database& database, const Options& options,
                                          uint32_t table);

struct TableRows {
  std::string snapshot;  // from before the commands
  std::vector<sql::Rows> results;
};
// Runs commands that read `tables` in one short transaction, with the texts of the stream. It fails
// as transient if a table is locked, or no longer has its definition.
async<Result<TableRows>> read_tables(sql::Database& database, const Options& options,
                                     std::vector<const Definition*> tables,
                                     std::vector<sql::Command> commands);

// For read_tables(): "(a, b) > ($1, $2)", where the parameters are texts.
std::string compare_columns(const std::vector<const Definition::Column*>& columns,
                            std::string_view sign);
std::string quoted_name(std::string_view name);

// Transaction ids wrap around.
inline bool is_before(uint32_t xid, uint32_t other) {
  return static_cast<int32_t>(xid - other) < 0;
}

}  // namespace drom::capture
