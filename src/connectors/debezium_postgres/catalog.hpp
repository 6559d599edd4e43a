// What the server's catalog says about the captured tables and their publication. Event loop thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "connectors/debezium_postgres/shape.hpp"
#include "drom/sql/database.hpp"
#include "sql/replication.hpp"

namespace drom::capture {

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

// For describe(), which runs the command. Its one row begins with the name of the database.
sql::Command key_command(const sql::WalRelation& relation);
void choose_key(const sql::WalRelation& relation, const List& facts, Shape& shape);
// The table and the values of the key. Changes with an equal one keep their order.
std::string order_key(const Shape& shape, const List& row);

std::string quoted_name(std::string_view name);
// "(a, b) > ($1::text::integer, $2::text::date)", for the key of `shape`. Empty if it lacks a column.
std::string compare_key(const Table& table, const Shape& shape, std::string_view sign);
// The settings under which a statement gives the texts of the stream, and no policy hides a row.
// Its last column is the snapshot.
sql::Command text_settings();

}  // namespace drom::capture
