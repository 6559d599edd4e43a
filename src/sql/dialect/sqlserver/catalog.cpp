#include "sql/dialect/catalog.hpp"

#include "base/text.hpp"

namespace drom::sql {
namespace {

// By the whole type, like "varbinary(16)". `timestamp` is the old name of rowversion.
ColumnKind ms_kind(std::string_view type) {
  type = type.substr(0, type.find('('));
  if (type == "bit") return ColumnKind::boolean;
  if (is_among(type, {"tinyint", "smallint", "int", "bigint"})) return ColumnKind::integer;
  if (is_among(type, {"binary", "varbinary", "image", "timestamp"})) return ColumnKind::bytes;
  if (type == "datetimeoffset") return ColumnKind::instant;
  if (type == "uniqueidentifier") return ColumnKind::guid;
  const bool time = is_among(type, {"date", "datetime", "datetime2", "smalldatetime"});
  return time ? ColumnKind::local_time : ColumnKind::unknown;
}

Command ms_exists(const std::string& table, const std::string& /*owner*/) {
  return {"SELECT 1 WHERE object_id($1) IS NOT NULL", {table}};
}

// A name without a schema means a table in the user's default schema, and else one in dbo.
Command ms_tables(const std::string& prefix, const std::string& owner) {
  const auto [schema, name] = TableName(prefix);
  return {
      "SELECT DISTINCT name FROM sys.tables WHERE left(name, len($1)) = $1 AND (schema_id = "
      "schema_id(coalesce($2, schema_name())) OR ($2 IS NULL AND schema_id = schema_id('dbo') AND "
      "object_id(concat(quotename(schema_name()), '.', $3)) IS NULL)) ORDER BY 1",
      {name, schema, owner}};
}

// The server fills a rowversion and the period of a temporal table.
Command ms_columns(const std::string& table) {
  return {R"(SELECT TABLE_NAME, COLUMN_NAME, concat(DATA_TYPE, CASE
    WHEN DATA_TYPE IN ('decimal', 'numeric') THEN concat('(', NUMERIC_PRECISION, ', ', NUMERIC_SCALE, ')')
    WHEN DATA_TYPE NOT LIKE '%char' AND DATA_TYPE NOT LIKE '%binary' THEN ''
    WHEN CHARACTER_MAXIMUM_LENGTH < 0 THEN '(max)' ELSE concat('(', CHARACTER_MAXIMUM_LENGTH, ')') END),
  CASE WHEN DATA_TYPE = 'timestamp' OR columnproperty(object_id($1), COLUMN_NAME, 'IsComputed') = 1
    OR columnproperty(object_id($1), COLUMN_NAME, 'GeneratedAlwaysType') > 0 THEN 1 ELSE 0 END, COLLATION_NAME
FROM INFORMATION_SCHEMA.COLUMNS
WHERE TABLE_SCHEMA = object_schema_name(object_id($1)) AND TABLE_NAME = object_name(object_id($1))
ORDER BY ORDINAL_POSITION)",
          {table}};
}

std::string ms_sql_name(const std::string& table, const std::string& found) {
  const Value schema = TableName(table, '"').schema;
  return (schema.is_null() ? "" : kSqlserver.quoted(schema.raw()) + ".") + kSqlserver.quoted(found);
}

Command ms_indexes(std::string table) {
  return {R"(SELECT i.name, max(CASE WHEN i.has_filter = 1 THEN 1 END),
  max(CASE k.key_ordinal WHEN 1 THEN n.name END), min(CASE WHEN i.is_unique = 1 AND k.key_ordinal = 1 THEN 1 ELSE 0 END),
  max(CASE k.key_ordinal WHEN 2 THEN n.name END)
FROM sys.indexes AS i JOIN sys.index_columns AS k ON k.object_id = i.object_id AND k.index_id = i.index_id
  JOIN (SELECT COLUMN_NAME AS name FROM INFORMATION_SCHEMA.COLUMNS WHERE TABLE_SCHEMA = object_schema_name(object_id($1))
    AND TABLE_NAME = object_name(object_id($1))) AS n ON n.name = col_name(k.object_id, k.column_id)
WHERE i.object_id = object_id($1) AND k.key_ordinal > 0 GROUP BY i.name)",
          {std::move(table)}};
}

// Compiles the statement with nulls, which neither a count of rows nor all results of a CASE can be.
// A plan would need the grant SHOWPLAN.
Command ms_explain(Command statement) {
  for (size_t i = statement.params.size(); i > 0; --i) {
    const std::string mark = "$" + std::to_string(i);
    for (size_t at = statement.sql.find(mark); at != kNone; at = statement.sql.find(mark, at)) {
      const std::string before = ascii_lower(trim(statement.sql.substr(0, at), "( \t\r\n"));
      const std::string word = before.substr(before.find_last_of("(),= \t\r\n") + 1);
      statement.sql.replace(at, mark.size(),
                            is_among(word, {"top", "offset", "next", "first"}) ? "1"
                            : is_among(word, {"then", "coalesce", "nullif"})   ? "''"
                                                                               : "NULL");
    }
  }
  // Babelfish fails at random when this call is prepared.
  std::string call = "EXEC sp_describe_first_result_set N'";
  for (const char c : statement.sql) call.append(c == '\'' ? 2 : 1, c);
  return {call + "'", {}};
}

}  // namespace

constexpr CatalogSql kSqlserverCatalog = {
    .kind = ms_kind,
    .exists = ms_exists,
    .tables = ms_tables,
    .columns = ms_columns,
    .sql_name = ms_sql_name,
    .indexes = ms_indexes,
    .no_such_table = "42S02",
    .ignores_case = true,
    .own_tables =
        "SELECT DISTINCT CASE WHEN TABLE_SCHEMA = object_schema_name(object_id(quotename(TABLE_NAME))) THEN '' ELSE TABLE_SCHEMA END, TABLE_NAME "
        "FROM INFORMATION_SCHEMA.COLUMNS WHERE COLUMN_NAME = 'payload_bytes' OR TABLE_NAME = 'drom_lease'",
    .own_name = "db_name()",
    .enter_schema = "",
    .leave_schema = "",
    .explain = ms_explain,
    // Babelfish has OPENJSON at its level 120.
    .lacks_setting =
        "SELECT concat('ALTER DATABASE ', quotename(name), ' SET READ_COMMITTED_SNAPSHOT ON WITH ROLLBACK "
        "IMMEDIATE; -- it ends the other sessions'), 'its reads see no snapshot, so events could overtake each other' "
        "FROM sys.databases WHERE name = db_name() AND is_read_committed_snapshot_on = 0 UNION ALL SELECT "
        "concat('ALTER DATABASE ', quotename(name), ' SET COMPATIBILITY_LEVEL = 130;'), 'its compatibility level "
        "has no OPENJSON' FROM sys.databases WHERE name = db_name() AND compatibility_level < 130 AND @@VERSION NOT "
        "LIKE 'Babelfish%'",
    .checked_at_commit = "",
    .links = "",
    .newest_trigger = "",
    .reuses_numbers = "",
    .all_columns =
        "SELECT c.TABLE_SCHEMA, c.TABLE_NAME, c.COLUMN_NAME, CASE WHEN c.DATA_TYPE LIKE '%datetime%' THEN "
        "'datetime' WHEN c.DATA_TYPE = 'timestamp' OR columnproperty(object_id(concat(quotename(c.TABLE_SCHEMA), "
        "'.', quotename(c.TABLE_NAME))), c.COLUMN_NAME, 'IsIdentity') = 1 THEN 'generated' ELSE c.DATA_TYPE END "
        "FROM INFORMATION_SCHEMA.COLUMNS AS c JOIN INFORMATION_SCHEMA.TABLES AS t ON t.TABLE_SCHEMA = "
        "c.TABLE_SCHEMA AND t.TABLE_NAME = c.TABLE_NAME WHERE t.TABLE_TYPE = 'BASE TABLE' ORDER BY 1, 2",
    .earlier =
        "CASE WHEN year({0}) < 9000 THEN dateadd(millisecond, -CAST({1} % 1000 AS int), dateadd(second, "
        "-CAST({1} / 1000 AS int), {0})) ELSE {0} END",
    .counters =
        "SELECT object_name(object_id), object_name(object_id) FROM sys.identity_columns WHERE "
        "object_schema_name(object_id) = schema_name()",
    .skip_numbers = "DBCC CHECKIDENT ('{0}', RESEED, 10000)",
    .url_scheme = "sqlserver",
    .url_database = "",
    .after_create =
        "IF EXISTS (SELECT 1 FROM sys.databases WHERE name = '{0}' AND is_read_committed_snapshot_on = 0) "
        "EXEC ('ALTER DATABASE {0} SET READ_COMMITTED_SNAPSHOT ON')",
    // Azure SQL Database and Babelfish have no SINGLE_USER.
    .before_drop =
        "IF @@VERSION LIKE 'Microsoft SQL Server%' EXEC ('ALTER DATABASE {0} SET SINGLE_USER WITH ROLLBACK IMMEDIATE')",
    .drop_database = "DROP DATABASE {0}",
};

}  // namespace drom::sql
