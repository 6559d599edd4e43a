// A table as data, from which each dialect writes its DDL. Pure; any thread.
#pragma once

#include "sql/dialect/store_sql.hpp"

namespace drom::sql {

// Columns and options can have these words, which StoreSql explains:
//   {name}     a text of up to 200 characters that compares exactly and can be indexed
//   {key}      the same with 500 characters
//   {binary}   up to 1000 bytes that can be indexed
//   {long}     a text of any length        {blob}     bytes of any length
//   {serial}   a generated primary key
struct Table {
  struct Index {
    std::string suffix;
    std::string columns;
    std::string where = {};  // only saves space: MySQL has no partial indexes
    bool unique = false;
  };
  std::string name;
  std::vector<std::string> columns;  // "size bigint NOT NULL"
  std::string primary_key = {};      // empty if a column says it
  std::vector<Index> indexes = {};
  std::optional<std::string> options = {};  // StoreSql::busy_table unless it is set
};

// Replaces these words.
std::string fill_types(const StoreSql& types, std::string text);
// Creates the table and its indexes if they do not exist.
std::string table_ddl(const Syntax& syntax, const Table& table);

}  // namespace drom::sql
