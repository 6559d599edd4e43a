// What users are told when they name Microsoft SQL Server, for which there is no driver.
#pragma once

#include "config/option_value.hpp"
#include "drom/base/error.hpp"

namespace drom::sql {

// `name` is a bean type or the beginning of a JDBC url.
inline bool names_sql_server(std::string_view name) {
  const std::string folded = folded_name(name.substr(0, name.find('/')));
  return folded.find("sqlserver") != std::string::npos || folded.ends_with("mssql");
}

inline Error no_sql_server() {
  return Error(
      ErrorKind::config, "SQL Server is not supported yet",
      "PostgreSQL (drom.postgres), MariaDB and MySQL (drom.mysql) and SQLite (drom.sqlite) "
      "work; Debezium can carry an outbox of SQL Server to a Kafka topic",
      LoadCause::replaceable);
}

}  // namespace drom::sql
