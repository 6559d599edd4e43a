#include "sql/dialect/syntax.hpp"

#include <algorithm>

namespace drom::sql {

// Other programs write times in other formats, so times are compared as drom_time() values:
// microseconds since 1970 (sqlite_time.hpp). A text that is no time counts as past.
constexpr Syntax kSqlite = {
    .dialect = Dialect::sqlite,
    .one_statement_per_trip = false,
    .now = "strftime('%Y-%m-%dT%H:%M:%fZ', 'now')",
    .now_ms = "CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER)",
    .never = "'9999-12-31T23:59:59.999Z'",
    .after_ms = "strftime('%Y-%m-%dT%H:%M:%fZ', 'now', ({0} / 1000.0) || ' seconds')",
    .from_ms = "strftime('%Y-%m-%dT%H:%M:%fZ', {0} / 1000.0, 'unixepoch')",
    .is_past =
        "(coalesce(drom_time({0}), 0) <= "
        "(CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER) * 1000))",
    .ms_until =
        "((drom_time({0}) - "
        "(CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER) * 1000)) / 1000)",
    .age_ms =
        "(((CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER) * 1000) "
        "- drom_time({0})) / 1000)",
    .one_moment = {"WITH moment(now) AS MATERIALIZED (SELECT "
                   "(CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER) * 1000))\n",
                   "(coalesce(drom_time({0}), 0) <= (SELECT now FROM moment))"},
    .from_zone = "drom_utc({0}, {1})",
    .now_in_zone = "strftime('%Y-%m-%dT%H:%M:%fZ', 'now')",  // a text can name its zone
    .uuid =
        "lower(hex(randomblob(4))) || '-' || lower(hex(randomblob(2))) || '-4' || "
        "substr(lower(hex(randomblob(2))), 2) || '-' || substr('89ab', (random() & 3) + 1, 1) || "
        "substr(lower(hex(randomblob(2))), 2) || '-' || lower(hex(randomblob(6)))",
    .as_text = "CAST({0} AS TEXT)",
    .in_ids = "({0} IN (SELECT value FROM json_each({1})))",
    .in_texts = "(SELECT value FROM json_each({0}))",
    .on_conflict = "ON CONFLICT ({0}) DO UPDATE SET",
    .inserted = "excluded.{0}",
};

constexpr Syntax kPostgres = {
    .dialect = Dialect::postgres,
    .one_statement_per_trip = false,
    .now = "now()",
    .now_ms = "(extract(epoch FROM now()) * 1000)::bigint",
    .never = "'infinity'::timestamptz",
    .after_ms = "(now() + {0}::float8 * interval '1 millisecond')",
    .from_ms = "to_timestamp({0} / 1000.0)",
    .is_past = "({0} <= now())",
    // PostgreSQL cannot subtract infinite times.
    .ms_until =
        "(CASE WHEN isfinite({0}) THEN ceil(extract(epoch FROM {0} - now()) * 1000)::bigint "
        "WHEN {0} < now() THEN 0 END)",
    .age_ms = "(CASE WHEN isfinite({0}) THEN (extract(epoch FROM now() - {0}) * 1000)::bigint END)",
    .one_moment = {"", "({0} <= now())"},
    .from_zone = "({0} AT TIME ZONE {1})",
    .now_in_zone = "(now() AT TIME ZONE {0})",
    .uuid = "gen_random_uuid()::text",
    .as_text = "{0}::text",
    .in_ids = "({0} = ANY({1}::text::bigint[]))",
    .in_texts = "(SELECT x FROM jsonb_array_elements_text({0}::text::jsonb) AS x)",
    .on_conflict = "ON CONFLICT ({0}) DO UPDATE SET",
    .inserted = "excluded.{0}",
};

constexpr Syntax kMysql = {
    .dialect = Dialect::mysql,
    .one_statement_per_trip = true,
    .now = "utc_timestamp(3)",
    .now_ms = "CAST(unix_timestamp(now(3)) * 1000 AS SIGNED)",
    .never = "'9999-12-31 23:59:59.999'",
    .after_ms = "(utc_timestamp(3) + INTERVAL ({0} * 1000) MICROSECOND)",
    .from_ms = "from_unixtime({0} / 1000.0)",
    .is_past = "({0} <= utc_timestamp(3))",
    .ms_until = "(timestampdiff(MICROSECOND, utc_timestamp(3), {0}) DIV 1000)",
    .age_ms = "(timestampdiff(MICROSECOND, {0}, utc_timestamp(3)) DIV 1000)",
    .one_moment = {"", "({0} <= utc_timestamp(3))"},
    .from_zone = "convert_tz({0}, {1}, '+00:00')",
    .now_in_zone = "convert_tz(utc_timestamp(3), '+00:00', {0})",
    .uuid = "CAST(uuid() AS CHAR)",
    .as_text = "(CONVERT({0} USING utf8mb4) COLLATE utf8mb4_bin)",
    .in_ids = "({0} IN (SELECT j.x FROM JSON_TABLE({1}, '$[*]' COLUMNS (x bigint PATH '$')) AS j))",
    .in_texts =
        "(SELECT j.x COLLATE utf8mb4_bin FROM JSON_TABLE({0}, '$[*]' "
        "COLUMNS (x varchar(512) CHARACTER SET utf8mb4 PATH '$')) AS j)",
    .on_conflict = "ON DUPLICATE KEY UPDATE",
    .inserted = "VALUES({0})",
};

const Syntax& Syntax::of(Dialect dialect) {
  switch (dialect) {
    case Dialect::postgres: return kPostgres;
    case Dialect::mysql: return kMysql;
    case Dialect::sqlite: break;
  }
  return kSqlite;
}

std::string Syntax::quoted(std::string_view name) const {
  const char quote = mysql() ? '`' : '"';
  std::string out(1, quote);
  for (const char c : name) {
    if (c == quote) out += quote;
    out += c;
  }
  return out + quote;
}

std::string Syntax::cast(std::string_view parameter, std::string_view type) const {
  return std::string(parameter) + (postgres() ? "::" + std::string(type) : "");
}

std::string Syntax::fill(std::string text, Words words) const {
  for (const char* type : {"text", "integer", "bigint", "bytea"})
    text = sql::fill(std::move(text), {{type, cast("", type)}});
  return sql::fill(std::move(text), words);
}

std::string Syntax::zone(const std::string& name) const {
  // As a text, PostgreSQL would take +02:00 for two hours west of Greenwich.
  const bool offset = name.starts_with('+') || name.starts_with('-');
  return (postgres() && offset ? "INTERVAL '" : "'") + name + "'";
}

std::string Syntax::now_for(ColumnKind kind) const {
  if (kind == ColumnKind::boolean) return postgres() ? "true" : "1";
  if (kind == ColumnKind::integer) return now_ms();
  return kind == ColumnKind::local_time && postgres() ? "(now() AT TIME ZONE 'UTC')" : now();
}

std::string Syntax::older_than_ms(const std::string& column, ColumnKind kind,
                                  const std::string& parameter) const {
  const std::string before = column + " < " + now_for(kind) + " - ";
  if (kind == ColumnKind::integer) return before + cast(parameter, "float8");
  if (postgres()) return before + parameter + "::float8 * interval '1 millisecond'";
  if (mysql()) return column + " < " + now() + " - INTERVAL (" + parameter + " * 1000) MICROSECOND";
  return age_ms(column) + " > " + parameter;
}

std::string fill(std::string text, Words words) {
  for (const auto& [word, value] : words) {
    const std::string mark = "{" + std::string(word) + "}";
    for (size_t at = text.find(mark); at != std::string::npos;
         at = text.find(mark, at + value.size()))
      text.replace(at, mark.size(), value);
  }
  return text;
}

std::string id_list(Dialect dialect, const std::vector<int64_t>& ids) {
  const bool postgres = dialect == Dialect::postgres;
  std::string out(1, postgres ? '{' : '[');
  for (const int64_t id : ids) {
    if (out.size() > 1) out += ',';
    out += std::to_string(id);
  }
  out += postgres ? '}' : ']';
  return out;
}

bool is_table_name(std::string_view text, const NameRules& rules) {
  const auto digit = [](char c) { return c >= '0' && c <= '9'; };
  const auto is_part = [&](std::string_view part, bool digit_first) {
    return !part.empty() && part.size() <= rules.part_max && (digit_first || !digit(part[0])) &&
           std::ranges::all_of(part, [&](char c) {
             return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || digit(c);
           });
  };
  const size_t dot = text.find('.');
  return text.size() <= rules.total_max && is_part(text.substr(0, dot), false) &&
         (dot == std::string_view::npos || is_part(text.substr(dot + 1), rules.digit_after_dot));
}

std::string without_schema(std::string_view table) {
  return std::string(table.substr(table.rfind('.') + 1));
}

}  // namespace drom::sql
