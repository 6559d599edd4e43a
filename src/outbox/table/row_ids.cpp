#include "outbox/table/row_ids.hpp"

#include "drom/base/json.hpp"
#include "outbox/table/sql.hpp"

namespace drom::outbox {
namespace {

// 53 bits, so that ids survive tools that read JSON numbers as doubles. drom_trouble stores the
// result. MySQL 9.6 has no md5().
std::string hash_pattern(const Syntax& syntax, const sql::CatalogColumn& column) {
  if (syntax.sqlite()) return "drom_hash({0})";
  if (syntax.mysql()) return "CAST((crc32(reverse({0})) & 2097151) << 32 | crc32({0}) AS SIGNED)";
  return std::string(column.type == "uuid" ? "(uuid_hash_extended({0}"
                                           : "(hashtextextended({0}::text") +
         ", 0) & 9007199254740991)";
}

// An index serves only a comparison in the type and collation of its column.
std::string id_of_name(const Syntax& syntax, const sql::CatalogColumn& column) {
  if (syntax.sqlite()) return "drom_unquote({0})";
  if (syntax.postgres()) return "CAST({0} AS " + column.type + ")";
  if (column.kind == ColumnKind::bytes) return "unhex({0})";
  if (column.type == "uuid") return "CAST({0} AS uuid)";
  if (column.collation.empty()) return "{0}";
  const std::string charset = column.collation.substr(0, column.collation.find('_'));
  return "CONVERT({0} USING " + charset + ") COLLATE " + column.collation;
}

std::string applied(const std::string& pattern, const std::string& argument) {
  return sql::fill(pattern, {{"0", argument}});
}

// The rows of $1 joined with the table.
std::string mysql_listed(const std::string& table, const Listed& listed) {
  const bool by_name = !listed.of_name.empty();
  const std::string entry = "drom_ids.drom_id";
  return "JSON_TABLE($1, '$[*]' COLUMNS (drom_id " + mysql_entry_type(by_name) +
         " PATH '$')) AS drom_ids STRAIGHT_JOIN " + table + " ON " + listed.column + " = " +
         (by_name ? applied(listed.of_name, entry) : entry);
}

// The application can choose event ids that come again. The payload costs more than the time.
std::vector<Column> telling_columns(const TableShape& shape) {
  if (!shape.foreign()) return {{"event_id"}, {"created_at", ColumnKind::instant}};
  const bool enough = shape.created && !shape.counts_events();
  std::vector<Column> out{shape.event_id, shape.created, shape.key};
  if (!enough) out.insert(out.end(), {shape.type, shape.payload});
  std::erase_if(out, [](const Column& column) { return !column; });
  return out;
}

}  // namespace

std::string lookup_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  if (!shape.foreign()) return alias.empty() ? "id" : std::string(alias) + ".id";
  if (shape.by_rowid) return alias.empty() ? "rowid" : std::string(alias) + ".rowid";
  return column_sql(syntax, shape.by_name() ? shape.event_id : shape.sequence, alias);
}

std::string entry_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  const std::string column = lookup_sql(syntax, shape, alias);
  if (!shape.by_name()) return column;
  if (shape.by_rowid) return "(" + column + " || ':' || " + id_sql(syntax, shape, alias) + ")";
  // In SQLite each row can hold a value of another type, which a literal preserves.
  return syntax.sqlite() ? "quote(" + column + ")" : text_sql(syntax, shape.event_id, alias);
}

std::string id_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  return shape.by_name() ? applied(shape.hash_of_id, column_sql(syntax, shape.event_id, alias))
                         : lookup_sql(syntax, shape, alias);
}

std::string lookup_of(const TableShape& shape, const std::string& entry) {
  return shape.by_name() ? applied(shape.id_of_name, entry) : entry;
}

std::string event_id_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  const std::string text =
      text_sql(syntax, shape.event_id ? shape.event_id : shape.sequence, alias);
  if (!shape.by_name() || !syntax.sqlite()) return text;
  const std::string column = column_sql(syntax, shape.event_id, alias);
  return "CASE typeof(" + column + ") WHEN 'blob' THEN lower(hex(" + column + ")) ELSE " + text +
         " END";
}

std::string fingerprint_sql(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  std::string out = id_sql(syntax, shape, alias);
  for (const Column& column : telling_columns(shape)) {
    const char* pattern = syntax.mysql() ? "{1}, CAST({0} AS BINARY)" : "{1} || quote({0})";
    if (syntax.postgres())  // the text of a time depends on the session's zone
      pattern = column.kind == ColumnKind::instant
                    ? "hashfloat8extended(coalesce(date_part('epoch', {0}), 1), {1})"
                    : "hashtextextended(coalesce({0}::text, ''), {1})";
    out = sql::fill(pattern, {{"0", column_sql(syntax, column, alias)}, {"1", out}});
  }
  if (syntax.postgres()) return out;
  return applied(hash_pattern(syntax, {}), syntax.mysql() ? "concat_ws(',', " + out + ")" : out);
}

std::string was_read(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  return among_ids(syntax, fingerprint_sql(syntax, shape, alias), "$5");
}

std::string fingerprint_list(sql::Dialect dialect, const List& entries,
                             const std::vector<int64_t>& fingerprints) {
  if (dialect != sql::Dialect::mysql) return sql::id_list(dialect, fingerprints);
  List pairs;
  pairs.reserve(entries.size());
  for (size_t i = 0; i < entries.size(); ++i) pairs.emplace_back(List{entries[i], fingerprints[i]});
  return to_json(Value(std::move(pairs)));
}

void name_rows_by(const Syntax& syntax, const sql::CatalogColumn& column, TableShape& shape) {
  shape.id_of_name = id_of_name(syntax, column);
  shape.hash_of_id = hash_pattern(syntax, column);
}

void find_rows_by_rowid(TableShape& shape) {
  shape.by_rowid = true;
  shape.id_of_name = "CAST({0} AS INTEGER)";
}

Listed listed_rows(const Syntax& syntax, const TableShape& shape, std::string_view alias) {
  return {lookup_sql(syntax, shape, alias), shape.id_of_name,
          shape.by_rowid ? entry_sql(syntax, shape, alias) : ""};
}

Listed listed_ids(const TableShape& shape, std::string column) {
  if (shape.by_rowid)
    return {std::move(column), "CAST(substr({0}, instr({0}, ':') + 1) AS INTEGER)"};
  return {std::move(column), applied(shape.hash_of_id, shape.id_of_name)};
}

std::string is_listed(const Syntax& syntax, const Listed& listed) {
  if (listed.of_name.empty()) return syntax.in_ids(listed.column, "$1");
  const std::string value = applied(listed.of_name, "drom_ids.value");
  if (syntax.postgres())
    return "(" + listed.column + " = ANY(ARRAY(SELECT " + value +
           " FROM jsonb_array_elements_text($1::text::jsonb) AS drom_ids(value))))";
  return "(" + listed.column + " IN (SELECT " + value + " FROM " +
         (syntax.sqlite()
              ? "json_each($1)"
              : "JSON_TABLE($1, '$[*]' COLUMNS (value " + mysql_entry_type(true) + " PATH '$'))") +
         " AS drom_ids)" +
         (listed.entry.empty() ? "" : " AND " + listed.entry + " IN " + syntax.in_texts("$1")) +
         ")";
}

std::string delete_listed(const Syntax& syntax, const std::string& table, const Listed& listed,
                          const std::string& condition) {
  if (syntax.mysql())
    return "DELETE " + table + " FROM " + mysql_listed(table, listed) + " WHERE " + condition;
  return "DELETE FROM " + table + " WHERE " + is_listed(syntax, listed) + " AND " + condition;
}

std::string update_listed(const Syntax& syntax, const std::string& table, const Listed& listed,
                          const std::string& changes, const std::string& condition) {
  if (syntax.mysql())
    return "UPDATE " + mysql_listed(table, listed) + " SET " + changes + " WHERE " + condition;
  return "UPDATE " + table + " SET " + changes + " WHERE " + is_listed(syntax, listed) + " AND " +
         condition;
}

std::string lock_listed(const Syntax& syntax, const std::string& table, const Listed& listed) {
  if (syntax.mysql())
    return "SELECT 1 FROM " + mysql_listed(table + " t", listed) + mysql_for_update("t");
  return "SELECT 1 FROM " + table + " WHERE " + is_listed(syntax, listed) + " ORDER BY " +
         listed.column + " FOR UPDATE";
}

std::string mysql_for_update(const std::string& tables) {
  return " FOR UPDATE /*!80001 OF " + tables + " */";
}

// InnoDB indexes at most 3072 bytes of a column.
std::string mysql_entry_type(bool by_name) {
  return by_name ? "varchar(6144) CHARACTER SET utf8mb4" : "bigint";
}

std::string row_list(sql::Dialect dialect, List entries) {
  if (entries.empty() || entries.front().is_text()) return to_json(Value(std::move(entries)));
  std::vector<int64_t> ids;
  ids.reserve(entries.size());
  for (const Value& entry : entries) ids.push_back(entry.to_int().value_or(0));
  return sql::id_list(dialect, ids);
}

sql::Command read_fingerprints(sql::Dialect dialect, const TableShape& shape, List entries) {
  const Syntax& syntax = Syntax::of(dialect);
  return {"SELECT " + fingerprint_sql(syntax, shape, "t") + " FROM " + shape.sql_table +
              " AS t WHERE " + is_listed(syntax, listed_rows(syntax, shape, "t")),
          {row_list(dialect, std::move(entries))}};
}

std::set<int64_t> fingerprints_in(const sql::Rows& read) {
  std::set<int64_t> out;
  for (const List& row : read.rows) out.insert(row[0].to_int().value_or(0));
  return out;
}

}  // namespace drom::outbox
