// What the server's catalog says about the captured tables and their publication. Event loop thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "connectors/debezium_postgres/values.hpp"
#include "drom/sql/database.hpp"
#include "sql/replication.hpp"

namespace drom::capture {

// The columns of a table at one time, in the order of its rows in the stream or in a load.
struct Shape {
  struct Column {
    std::string name;
    std::string json_name;  // with quotes and colon
    uint32_t declared = 0;  // the oid of its type
    Type type;
    bool shown = true;
  };
  uint32_t id = 0;
  std::string database, schema, table;
  std::string name;  // SCHEMA.TABLE
  std::string topic;
  std::string source_json;  // the members name, db, schema and table
  std::vector<Column> columns;
  std::vector<size_t> key;
};
using ShapePtr = std::shared_ptr<const Shape>;

// A captured table as it is now.
struct Table {
  struct Column {
    std::string name;
    std::string sql_type;
  };
  const Column* find(const std::string& column) const;
  std::string from() const { return (partitioned ? "" : "ONLY ") + sql_name; }

  std::string name;  // SCHEMA.TABLE
  std::string sql_name;
  bool partitioned = false;
  sql::WalRelation relation;    // the columns that the stream has
  std::vector<Column> columns;  // the same
  std::string definition;       // the result of definition_command()
  std::string filter;           // the publication's condition for rows; can be empty
  std::string stamp;            // changes if the stream can have missed rows of this name
};

struct Survey {
  const Table* find(uint32_t id) const;

  std::vector<Table> tables;    // those that are published
  std::vector<Error> problems;  // with their cures; a table with one is not published
  std::vector<Error> warnings;
  std::string publish;      // the statement that publishes the others; can be empty
  std::string unpublished;  // an array of their oids
  std::string snapshot;
};

// Changes nothing.
async<Result<Survey>> survey_tables(sql::Database& database, const Options& options);
// The same, after it has run Survey::publish.
async<Result<Survey>> publish_tables(sql::Database& database, const Options& options);
sql::Command definition_command(uint32_t table);

async<Result<ShapePtr>> describe(sql::Database& database, const Options& options,
                                 sql::WalRelation relation);

std::string quoted_name(std::string_view name);
// "(a, b) > ($1::text::integer, $2::text::date)", for the key of `shape`. Empty if it lacks a column.
std::string compare_key(const Table& table, const Shape& shape, std::string_view sign);
// The settings under which a statement gives the texts of the stream, and no policy hides a row.
// Its last column is the snapshot.
sql::Command text_settings();

}  // namespace drom::capture
