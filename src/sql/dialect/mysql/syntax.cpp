#include "sql/checkup/rights.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/dialect/store_sql.hpp"
#include "sql/tokens.hpp"

namespace drom::sql {
namespace {

SessionState mysql_state_left(const std::vector<std::string_view>& tokens) {
  using enum SessionState::Kind;
  if (tokens.size() < 2) return {unseen};  // as of /*! SET ... */
  if (begins_with(tokens, "set @") || has_words(tokens, "into @") || has_words(tokens, ": ="))
    return {kept, "the variable"};
  if (is_one_of(tokens[0], "use prepare") ||
      (is_one_of(tokens[0], "set") && !is_one_of(tokens[1], "statement global persist password")))
    return {kept, "the setting"};
  if (has_words(tokens, "temporary table") && is_one_of(tokens[0], "create"))
    return {kept, "the temporary table"};
  if (has_words(tokens, "get_lock (") || is_one_of(tokens[0], "lock")) return {kept, "the lock"};
  return {is_plain_statement(tokens) ? none : unseen};
}

}  // namespace

constexpr Syntax kMysql = {
    .dialect = Dialect::mysql,
    .name = "mysql",
    .telemetry_name = "mysql",
    .catalog = kMysqlCatalog,
    .stores = kMysqlStores,
    .checks = &kMysqlChecks,
    .embedded = false,
    .single_writer = false,
    .pipelines = false,
    .one_statement_per_trip = true,
    .replicates = false,
    .search_path = false,
    .sqlstates = true,
    .dynamic_types = false,
    .rowids = false,
    .partial_indexes = false,
    .compares_pairs = false,
    .writable_ctes = false,
    .arrays = false,
    .pads = false,
    .rows_per_write = SIZE_MAX,
    .quote = '`',
    .backslash_escapes = true,
    .tagged_texts = false,
    .hash_comments = true,
    .nested_comments = false,
    .code_comments = true,
    .user_variables = true,
    .declared_variables = false,
    .bracket_names = false,
    .sign_operators = false,
    .drops_offsets = false,
    .tells_types = false,
    .inner_commits = true,
    .state_left = mysql_state_left,
    .script_start = "",
    .now = "utc_timestamp(3)",
    .now_ms = "CAST(unix_timestamp(now(3)) * 1000 AS SIGNED)",
    .statement_now_ms = "CAST(unix_timestamp(now(3)) * 1000 AS SIGNED)",
    .now_utc = "utc_timestamp(3)",
    .never = "'9999-12-31 23:59:59.999'",
    .after_ms = "(utc_timestamp(3) + INTERVAL ({0} * 1000) MICROSECOND)",
    .from_ms = "from_unixtime({0} / 1000.0)",
    .is_past = "({0} <= utc_timestamp(3))",
    .is_older = "{0} < utc_timestamp(3) - INTERVAL ({2} * 1000) MICROSECOND",
    .ms_until = "(timestampdiff(MICROSECOND, utc_timestamp(3), {0}) DIV 1000)",
    .age_ms = "(timestampdiff(MICROSECOND, {0}, utc_timestamp(3)) DIV 1000)",
    .one_moment = {"", "({0} <= utc_timestamp(3))"},
    .named_zone = {"convert_tz({0}, '{1}', '+00:00')",
                   "convert_tz(utc_timestamp(3), '+00:00', '{0}')"},
    .zone_offset = {"convert_tz({0}, '{1}', '+00:00')",
                    "convert_tz(utc_timestamp(3), '+00:00', '{0}')"},
    .cast = "{0}",
    .yes = "1",
    .boolean = "{0}",
    .is_not_yes = "{0} IS NOT TRUE",
    .is_true = "coalesce({0}, false)",
    .uuid = "CAST(uuid() AS CHAR)",
    .as_text = "(CONVERT({0} USING utf8mb4) COLLATE utf8mb4_bin)",
    .whole = "{0}",
    .begins = "substr({0}, 1, char_length({1})) = {1}",
    .has_bit = "(({0} >> {1}) & 1) = 1",
    .contains = "instr({0}, {1}) > 0",
    .in_ids = "({0} IN (SELECT j.x FROM JSON_TABLE({1}, '$[*]' COLUMNS (x bigint PATH '$')) AS j))",
    .ids_table = "JSON_TABLE({0}, '$[*]' COLUMNS (value {2} PATH '$')) AS {1}",
    .in_texts =
        "(SELECT j.x COLLATE utf8mb4_bin FROM JSON_TABLE({0}, '$[*]' "
        "COLUMNS (x varchar(512) CHARACTER SET utf8mb4 PATH '$')) AS j)",
    .in_query = "IN ({0})",
    .empty_set = "SELECT NULL FROM dual WHERE FALSE",
    .unpack = "",
    .first_rows = "LIMIT {0}",
    .row_after = " LIMIT 1 OFFSET {0}",
    .any_order = "",
    .returning = "",
    .insert_new = "INSERT IGNORE INTO",
    .unless_known = "",
    .on_conflict = "ON DUPLICATE KEY UPDATE",
    .inserted = "VALUES({0})",
    .own_upsert = nullptr,
    // It cannot read the table that it deletes from.
    .delete_some = "DELETE FROM {0} WHERE {2} ORDER BY {3} LIMIT {4}",
    .for_update = " FOR UPDATE",
    .latest_rows = " FOR UPDATE",
    .force_index = " FORCE INDEX ({0})",
    .by_key = "{0} FORCE INDEX (PRIMARY)",
    .delete_by_key = "DELETE {0} FROM {0} FORCE INDEX (PRIMARY)",
};

}  // namespace drom::sql
