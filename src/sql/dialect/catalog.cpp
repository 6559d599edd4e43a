#include "sql/dialect/catalog.hpp"

#include <algorithm>

#include "drom/model/headers.hpp"

namespace drom::sql {
namespace {

ColumnKind postgres_kind(std::string_view type) {
  if (type == "smallint" || type == "integer" || type == "bigint") return ColumnKind::integer;
  if (type == "boolean") return ColumnKind::boolean;
  if (type == "bytea") return ColumnKind::bytes;
  if (type.starts_with("timestamp") && type.ends_with("without time zone"))
    return ColumnKind::local_time;
  if (type.starts_with("timestamp")) return ColumnKind::instant;
  return ColumnKind::unknown;
}

// SQLite's affinity rules, and the names that people use for times.
ColumnKind sqlite_kind(std::string type) {
  std::ranges::transform(type, type.begin(), [](char c) {
    return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
  });
  if (type.find("int") != std::string::npos) return ColumnKind::integer;
  if (type.starts_with("bool")) return ColumnKind::boolean;
  if (type.starts_with("blob")) return ColumnKind::bytes;
  if (type.starts_with("date") || type.starts_with("timestamp")) return ColumnKind::instant;
  return ColumnKind::unknown;
}

// By the whole type, like "tinyint(1)" or "int(10) unsigned".
ColumnKind mysql_kind(std::string_view type) {
  if (type == "tinyint(1)" || type == "bit(1)") return ColumnKind::boolean;
  for (const std::string_view name : {"tinyint", "smallint", "mediumint", "int", "bigint"})
    if (type.starts_with(name)) return ColumnKind::integer;
  if (type.starts_with("binary") || type.starts_with("varbinary") || type.ends_with("blob"))
    return ColumnKind::bytes;
  if (type.starts_with("timestamp")) return ColumnKind::instant;
  if (type.starts_with("datetime") || type == "date") return ColumnKind::local_time;
  return ColumnKind::unknown;
}

ColumnKind kind_of(Dialect dialect, const std::string& type) {
  switch (dialect) {
    case Dialect::postgres: return postgres_kind(type);
    case Dialect::mysql: return mysql_kind(type);
    case Dialect::sqlite: return sqlite_kind(type);
  }
  return ColumnKind::unknown;
}

bool is_true(const Value& value) { return value == Value(true) || value == Value(1); }

// Of the table c: its schema has no other table with the name of $2.
constexpr const char* kServesOwner =
    " AND NOT EXISTS (SELECT 1 FROM pg_class AS o JOIN pg_class AS other ON other.relname = o.relname "
    "AND other.oid <> o.oid WHERE o.oid = to_regclass($2::text) AND other.relnamespace = c.relnamespace)";

bool can_have_namesake(Dialect dialect, const std::string& owner) {
  return dialect == Dialect::postgres && !owner.empty() && owner.find('.') == std::string::npos;
}

// Names of tables that begin with $1, whose case the database may have changed. $2 is a schema or
// an owner.
std::string tables_statement(Dialect dialect, bool schema, bool owner) {
  switch (dialect) {
    case Dialect::postgres:
      return "SELECT c.relname::text FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = "
             "c.relnamespace WHERE c.relkind = 'r' AND left(c.relname::text, length($1::text)) = "
             "lower($1::text) AND " +
             std::string(schema ? "n.nspname = lower($2::text)" : "pg_table_is_visible(c.oid)") +
             (owner ? kServesOwner : "") + " ORDER BY 1";
    case Dialect::mysql:
      return "SELECT table_name FROM information_schema.tables WHERE table_schema = " +
             std::string(schema ? "$2" : "database()") +
             " AND left(table_name, char_length($1)) = $1 ORDER BY 1";
    case Dialect::sqlite: break;
  }
  return "SELECT name FROM sqlite_master WHERE type = 'table' AND "
         "lower(substr(name, 1, length($1))) = lower($1) ORDER BY 1";
}

const char* exists_statement(Dialect dialect) {
  switch (dialect) {
    case Dialect::postgres: return "SELECT 1 WHERE to_regclass($1::text) IS NOT NULL";
    case Dialect::mysql:
      return "SELECT 1 FROM information_schema.tables WHERE (table_schema = database() AND "
             "table_name = $1) OR concat(table_schema, '.', table_name) = $1";
    case Dialect::sqlite: break;
  }
  return "SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = $1 COLLATE NOCASE";
}

// Returns name, condition or null, first column, whether that alone is unique, second column.
Command indexes_command(Dialect dialect, std::string table) {
  if (dialect == Dialect::postgres)
    return {
        "SELECT i.indexrelid::regclass::text, pg_get_expr(i.indpred, i.indrelid), a.attname::text, "
        "i.indisunique AND i.indnkeyatts = 1, (SELECT b.attname::text FROM pg_attribute AS b WHERE "
        "b.attrelid = i.indrelid AND b.attnum = i.indkey[1] AND i.indnkeyatts > 1) FROM pg_index AS "
        "i JOIN pg_attribute AS a ON a.attrelid = i.indrelid AND a.attnum = i.indkey[0] WHERE "
        "i.indrelid = to_regclass($1::text) AND i.indisvalid",
        {table}};
  std::erase(table, dialect == Dialect::mysql ? '`' : '"');
  if (dialect == Dialect::sqlite)
    return {
        "SELECT l.name, CASE WHEN l.partial THEN 'partial' END, (SELECT name FROM "
        "pragma_index_xinfo(l.name) WHERE seqno = 0), l.\"unique\" AND (SELECT count(*) FROM "
        "pragma_index_info(l.name)) = 1, (SELECT name FROM pragma_index_info(l.name) WHERE seqno = "
        "1) FROM pragma_index_list($1) AS l UNION ALL SELECT 'rowid', NULL, name, 0, NULL FROM "
        "pragma_table_xinfo($1) WHERE pk = 1",
        {table}};
  const size_t dot = table.find('.');
  return {
      "SELECT index_name, NULL, max(if(seq_in_index = 1, column_name, NULL)), count(*) = 1 AND "
      "max(non_unique) = 0, max(if(seq_in_index = 2, column_name, NULL)) FROM "
      "information_schema.statistics WHERE table_schema = coalesce($1, database()) AND table_name "
      "= $2 GROUP BY index_name",
      {dot == std::string::npos ? Value() : Value(table.substr(0, dot)), without_schema(table)}};
}

}  // namespace

const CatalogColumn* CatalogTable::find(std::string_view name) const {
  for (const CatalogColumn& column : columns)
    if (column.name == name) return &column;
  for (const CatalogColumn& column : columns)
    if (iequals(column.name, name)) return &column;
  return nullptr;
}

async<Result<bool>> table_exists(Database& database, std::string table, std::string owner) {
  std::string text = exists_statement(database.dialect());
  List params{std::move(table)};
  if (can_have_namesake(database.dialect(), owner)) {
    text = std::string("SELECT 1 FROM pg_class AS c WHERE c.oid = to_regclass($1::text)") +
           kServesOwner;
    params.emplace_back(std::move(owner));
  }
  Result<Rows> rows = co_await database.execute(std::move(text), std::move(params));
  if (!rows) co_return std::move(rows.error());
  co_return !rows->rows.empty();
}

async<Result<CatalogTable>> read_catalog(Database& database, std::string table) {
  const Syntax& syntax = Syntax::of(database.dialect());
  CatalogTable out;
  std::string schema = "main";
  std::string name = table;
  const size_t dot = table.find('.');
  if (dot != std::string::npos) {
    schema = table.substr(0, dot);
    name = table.substr(dot + 1);
  }
  std::string text;
  List params;
  if (syntax.postgres()) {
    const bool is_quoted = table.find('"') != std::string::npos;
    const std::string exact =
        is_quoted
            ? table
            : (dot == std::string::npos ? "" : syntax.quoted(schema) + ".") + syntax.quoted(name);
    // With -1 a char(36) is a bpchar. Without it, it is a character, which holds only one.
    text =
        "SELECT coalesce(to_regclass($1::text), to_regclass($2::text))::text, a.attname::text, "
        "format_type(a.atttypid, -1), a.attgenerated <> '', NULL FROM pg_attribute AS a WHERE "
        "a.attrelid = coalesce(to_regclass($1::text), to_regclass($2::text)) AND a.attnum > 0 AND "
        "NOT a.attisdropped ORDER BY a.attnum";
    params = {exact, table};
  } else if (syntax.mysql()) {
    std::erase(name, '`');
    std::erase(schema, '`');
    text =
        "SELECT table_name, column_name, column_type, coalesce(generation_expression, '') <> '', "
        "collation_name FROM information_schema.columns WHERE table_schema = coalesce($1, database()) AND "
        "table_name = $2 ORDER BY ordinal_position";
    params = {dot == std::string::npos ? Value() : Value(schema), name};
  } else {
    std::erase(name, '"');
    text =
        "SELECT (SELECT m.name FROM sqlite_master AS m WHERE m.name = $1 COLLATE NOCASE), "
        "name, type, hidden IN (2, 3), NULL FROM pragma_table_xinfo($1)";
    params = {name};
  }
  Result<Rows> rows = co_await database.execute(std::move(text), std::move(params));
  if (!rows) co_return std::move(rows.error());
  for (const List& row : rows->rows) {
    if (out.sql_name.empty()) {
      out.sql_name = syntax.postgres() ? row[0].to_text() : syntax.quoted(name);
      if (syntax.mysql() && dot != std::string::npos)
        out.sql_name = syntax.quoted(schema) + "." + out.sql_name;
    }
    CatalogColumn column;
    column.name = row[1].to_text();
    column.type = row[2].to_text();
    column.kind = kind_of(syntax.dialect, column.type);
    column.generated = is_true(row[3]);
    column.collation = row[4].to_text();
    out.columns.push_back(std::move(column));
  }
  co_return out;
}

async<Result<std::vector<CatalogIndex>>> read_indexes(Database& database, std::string sql_name) {
  Command command = indexes_command(database.dialect(), std::move(sql_name));
  Result<Rows> rows = co_await database.execute(std::move(command.sql), std::move(command.params));
  if (!rows) co_return std::move(rows.error());
  std::vector<CatalogIndex> out;
  for (const List& row : rows->rows)
    out.push_back({row[2].to_text(), !row[1].is_null(), is_true(row[3]), row[4].to_text()});
  co_return out;
}

async<Result<std::vector<std::string>>> table_suffixes(Database& database, std::string prefix,
                                                       std::string owner) {
  const size_t dot = prefix.find('.');
  const bool schema = dot != std::string::npos && database.dialect() != Dialect::sqlite;
  const std::string name = without_schema(prefix);
  List params{name};
  if (schema) params.push_back(prefix.substr(0, dot));
  const bool owned = can_have_namesake(database.dialect(), owner);
  if (owned) params.emplace_back(std::move(owner));
  std::string text = tables_statement(database.dialect(), schema, owned);
  Result<Rows> rows = co_await database.execute(std::move(text), std::move(params));
  if (!rows) co_return std::move(rows.error());
  std::vector<std::string> out;
  for (const List& row : rows->rows) out.push_back(row[0].to_text().substr(name.size()));
  co_return out;
}

}  // namespace drom::sql
