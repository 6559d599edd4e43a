#include "sql/dialect/catalog.hpp"
#include "base/text.hpp"

#include <algorithm>

namespace drom::sql {
namespace {

// SQLite's affinity rules, and the names that people use for times.
ColumnKind sqlite_kind(std::string_view written) {
  const std::string type = ascii_lower(written);
  if (type.contains("int")) return ColumnKind::integer;
  if (type.starts_with("bool")) return ColumnKind::boolean;
  if (type.starts_with("blob")) return ColumnKind::bytes;
  if (type.starts_with("date") || type.starts_with("timestamp")) return ColumnKind::instant;
  return ColumnKind::unknown;
}

Command sqlite_exists(const std::string& table, const std::string& /*owner*/) {
  return {"SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = $1 COLLATE NOCASE", {table}};
}

Command sqlite_tables(const std::string& prefix, const std::string& /*owner*/) {
  return {
      "SELECT name FROM sqlite_master WHERE type = 'table' AND "
      "lower(substr(name, 1, length($1))) = lower($1) ORDER BY 1",
      {TableName(prefix).name}};
}

Command sqlite_columns(const std::string& table) {
  return {
      "SELECT (SELECT m.name FROM sqlite_master AS m WHERE m.name = $1 COLLATE NOCASE), "
      "name, type, hidden IN (2, 3), NULL FROM pragma_table_xinfo($1)",
      {TableName(table, '"').name}};
}

std::string sqlite_sql_name(const std::string& table, const std::string& /*found*/) {
  return kSqlite.quoted(TableName(table, '"').name);
}

Command sqlite_indexes(std::string table) {
  std::erase(table, '"');
  return {
      "SELECT l.name, CASE WHEN l.partial THEN 'partial' END, (SELECT name FROM "
      "pragma_index_xinfo(l.name) WHERE seqno = 0), l.\"unique\" AND (SELECT count(*) FROM "
      "pragma_index_info(l.name)) = 1, (SELECT name FROM pragma_index_info(l.name) WHERE seqno = "
      "1) FROM pragma_index_list($1) AS l UNION ALL SELECT 'rowid', NULL, name, 0, NULL FROM "
      "pragma_table_xinfo($1) WHERE pk = 1",
      {table}};
}

}  // namespace

constexpr CatalogSql kSqliteCatalog = {
    .kind = sqlite_kind,
    .exists = sqlite_exists,
    .tables = sqlite_tables,
    .columns = sqlite_columns,
    .sql_name = sqlite_sql_name,
    .indexes = sqlite_indexes,
    .no_such_table = "",
    .ignores_case = true,
    .own_tables = "",
    .own_name = "(SELECT file FROM pragma_database_list WHERE name = 'main')",
    .enter_schema = "",
    .leave_schema = "",
    .explain = explain_plainly,
    .lacks_setting = "",
    .checked_at_commit =
        R"(WITH t AS (SELECT name FROM sqlite_master WHERE type = 'table' AND sql LIKE '%INITIALLY%DEFERRED%')
SELECT name FROM t UNION SELECT k."table" FROM t, pragma_foreign_key_list(t.name) AS k)",
    .links =
        "SELECT tbl_name, NULL, 'has a trigger', 1 FROM sqlite_master WHERE type = 'trigger' AND "
        "instr($1, ' ' || lower(tbl_name) || ' ') > 0",
    .newest_trigger = "",
    .reuses_numbers =
        "SELECT 1 FROM sqlite_master WHERE name = $1 COLLATE NOCASE AND sql NOT LIKE '%AUTOINCREMENT%'",
    .all_columns =
        "SELECT 'main', t.name, (SELECT max(name) FROM pragma_table_info(t.name) WHERE pk > 0 HAVING "
        "count(*) = 1 AND upper(max(type)) = 'INTEGER'), 'rowid' FROM sqlite_master AS t WHERE type = 'table' ORDER BY 2",
    .earlier = "",
    .counters = "",
    .skip_numbers = "",
    .url_scheme = "",
    .url_database = "",
    .after_create = "",
    .before_drop = "",
    .drop_database = "",
};

}  // namespace drom::sql
