#include "sql/dialect/catalog.hpp"

namespace drom::sql {
namespace {

// By the whole type, like "tinyint(1)" or "int(10) unsigned".
ColumnKind my_kind(std::string_view type) {
  if (type == "tinyint(1)" || type == "bit(1)") return ColumnKind::boolean;
  for (const std::string_view name : {"tinyint", "smallint", "mediumint", "int", "bigint"})
    if (type.starts_with(name)) return ColumnKind::integer;
  if (type.starts_with("binary") || type.starts_with("varbinary") || type.ends_with("blob"))
    return ColumnKind::bytes;
  if (type.starts_with("timestamp")) return ColumnKind::instant;
  if (type.starts_with("datetime") || type == "date") return ColumnKind::local_time;
  return ColumnKind::unknown;
}

Command my_exists(const std::string& table, const std::string& /*owner*/) {
  return {
      "SELECT 1 FROM information_schema.tables WHERE (table_schema = database() AND "
      "table_name = $1) OR concat(table_schema, '.', table_name) = $1",
      {table}};
}

Command my_tables(const std::string& prefix, const std::string& /*owner*/) {
  const auto [schema, name] = TableName(prefix);
  return {"SELECT table_name FROM information_schema.tables WHERE table_schema = " +
              std::string(schema.is_null() ? "database()" : "$2") +
              " AND left(table_name, char_length($1)) = $1 ORDER BY 1",
          schema.is_null() ? List{name} : List{name, schema}};
}

Command my_columns(const std::string& table) {
  const auto [schema, name] = TableName(table, '`');
  return {
      "SELECT table_name, column_name, column_type, coalesce(generation_expression, '') <> '', "
      "collation_name FROM information_schema.columns WHERE table_schema = coalesce($1, database()) AND "
      "table_name = $2 ORDER BY ordinal_position",
      {schema, name}};
}

std::string my_sql_name(const std::string& table, const std::string& /*found*/) {
  const auto [schema, name] = TableName(table, '`');
  return (schema.is_null() ? "" : kMysql.quoted(schema.raw()) + ".") + kMysql.quoted(name);
}

Command my_indexes(std::string table) {
  const auto [schema, name] = TableName(std::move(table), '`');
  return {
      "SELECT index_name, NULL, max(if(seq_in_index = 1, column_name, NULL)), count(*) = 1 AND "
      "max(non_unique) = 0, max(if(seq_in_index = 2, column_name, NULL)) FROM "
      "information_schema.statistics WHERE table_schema = coalesce($1, database()) AND table_name "
      "= $2 GROUP BY index_name",
      {schema, name}};
}

}  // namespace

constexpr CatalogSql kMysqlCatalog = {
    .kind = my_kind,
    .exists = my_exists,
    .tables = my_tables,
    .columns = my_columns,
    .sql_name = my_sql_name,
    .indexes = my_indexes,
    .no_such_table = "42S02",
    .ignores_case = false,
    .own_tables =
        "SELECT DISTINCT if(table_schema = database(), '', table_schema), table_name FROM "
        "information_schema.columns WHERE (column_name = 'payload_bytes' AND privileges LIKE '%select%') OR table_name = 'drom_lease'",
    .own_name = "database()",
    // The session carries these out itself, since USE takes no parameter.
    .enter_schema = "USE $1",
    .leave_schema = "USE DEFAULT",
    .explain = explain_plainly,
    .lacks_setting = "",
    .checked_at_commit = "",
    .links =
        "SELECT event_object_table, NULL, 'has a trigger', 1 FROM information_schema.triggers WHERE "
        "event_object_schema = database() AND locate(CAST(concat(' ', lower(event_object_table), ' ') AS binary), "
        "CAST($1 AS binary)) > 0",
    .newest_trigger = "",
    .reuses_numbers = "",
    .all_columns =
        "SELECT table_schema, table_name, column_name, data_type FROM information_schema.columns "
        "WHERE table_schema = database() AND (table_schema, table_name) IN (SELECT table_schema, "
        "table_name FROM information_schema.tables WHERE table_schema = database() AND "
        "table_type = 'BASE TABLE') ORDER BY 1, 2",
    .earlier = "IF({0} < '9000-01-01', {0} - INTERVAL {1}000 MICROSECOND, {0})",
    .counters =
        "SELECT table_name, table_name FROM information_schema.tables WHERE table_schema = "
        "database() AND auto_increment IS NOT NULL",
    .skip_numbers = "ALTER TABLE {1} AUTO_INCREMENT = 10000",
    .url_scheme = "mariadb",
    .url_database = "",
    .after_create = "",
    .before_drop = "",
    .drop_database = "DROP DATABASE {0}",
};

}  // namespace drom::sql
