// Values as parameters and results of ODBC. Times without a zone are UTC. On the session's lane.
#pragma once

#include "drom/sql/database.hpp"
#include "sql/sqlserver/odbc.hpp"

namespace drom::sql {

// Sizes come in two classes, so that the server keeps few plans of a statement.
struct OdbcParameter {
  struct Type {
    SQLSMALLINT in_c = SQL_C_CHAR, in_sql = SQL_VARCHAR;
    SQLULEN size = 0;  // 0: (max)
    SQLSMALLINT digits = 0;
  };
  Type type;
  std::string bytes;
};

// FreeTDS has other names for the types with (max), and cuts values without them.
OdbcParameter::Type for_freetds(OdbcParameter::Type type);

enum class TextsAs : uint8_t {
  unicode,
  narrowest,  // varchar if they are ASCII
  received,   // bytes that could be text stay bytes
};
// `value` is not null.
Result<OdbcParameter> to_parameter(const Value& value, TextsAs texts);

// Reads the current result, which has so many columns, into `out`. Returns the errors, if any.
std::vector<Diagnostic> read_result(const OdbcHandle& statement, SQLSMALLINT columns, bool spools,
                                    Rows& out);

}  // namespace drom::sql
