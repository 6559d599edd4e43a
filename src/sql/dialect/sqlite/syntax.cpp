#include "sql/dialect/catalog.hpp"
#include "sql/dialect/store_sql.hpp"
#include "sql/tokens.hpp"

namespace drom::sql {
namespace {

// Without IF NOT EXISTS, the next message gets an error and not the rows of another.
SessionState sqlite_state_left(const std::vector<std::string_view>& tokens) {
  if (!has_words(tokens, "create temp|temporary table if")) return {};
  return {SessionState::Kind::kept, "the temporary table"};
}

}  // namespace

// Other programs write times in other formats, so times are compared as drom_time() values:
// microseconds since 1970 (sqlite_time.hpp). A text that is no time counts as past.
constexpr Syntax kSqlite = {
    .dialect = Dialect::sqlite,
    .name = "sqlite",
    .telemetry_name = "sqlite",
    .catalog = kSqliteCatalog,
    .stores = kSqliteStores,
    .checks = nullptr,
    .embedded = true,
    .single_writer = true,
    .pipelines = false,
    .one_statement_per_trip = false,
    .replicates = false,
    .search_path = false,
    .sqlstates = false,
    .dynamic_types = true,
    .rowids = true,
    .partial_indexes = true,
    .compares_pairs = true,
    .writable_ctes = false,
    .arrays = false,
    .pads = false,
    .rows_per_write = SIZE_MAX,
    .quote = '"',
    .backslash_escapes = false,
    .tagged_texts = false,
    .hash_comments = false,
    .nested_comments = false,
    .code_comments = false,
    .user_variables = false,
    .declared_variables = false,
    .bracket_names = false,
    .sign_operators = false,
    .drops_offsets = false,
    .tells_types = false,
    .inner_commits = false,
    .state_left = sqlite_state_left,
    .script_start = "",
    .now = "strftime('%Y-%m-%dT%H:%M:%fZ', 'now')",
    .now_ms = "CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER)",
    .statement_now_ms = "CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER)",
    .now_utc = "strftime('%Y-%m-%dT%H:%M:%fZ', 'now')",
    .never = "'9999-12-31T23:59:59.999Z'",
    .after_ms = "strftime('%Y-%m-%dT%H:%M:%fZ', 'now', ({0} / 1000.0) || ' seconds')",
    .from_ms = "strftime('%Y-%m-%dT%H:%M:%fZ', {0} / 1000.0, 'unixepoch')",
    .is_past =
        "(coalesce(drom_time({0}), 0) <= "
        "(CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER) * 1000))",
    .is_older =
        "(((CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER) * 1000) - "
        "drom_time({0})) / 1000) > {2}",
    .ms_until =
        "((drom_time({0}) - "
        "(CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER) * 1000)) / 1000)",
    .age_ms =
        "(((CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER) * 1000) "
        "- drom_time({0})) / 1000)",
    .one_moment = {"WITH moment(now) AS MATERIALIZED (SELECT "
                   "(CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER) * 1000))\n",
                   "(coalesce(drom_time({0}), 0) <= (SELECT now FROM moment))"},
    // A text can name its zone.
    .named_zone = {"drom_utc({0}, '{1}')", "strftime('%Y-%m-%dT%H:%M:%fZ', 'now')"},
    .zone_offset = {"drom_utc({0}, '{1}')", "strftime('%Y-%m-%dT%H:%M:%fZ', 'now')"},
    .cast = "{0}",
    .yes = "1",
    .boolean = "{0}",
    .is_not_yes = "{0} IS NOT TRUE",
    .is_true = "coalesce({0}, false)",
    .uuid =
        "lower(hex(randomblob(4))) || '-' || lower(hex(randomblob(2))) || '-4' || "
        "substr(lower(hex(randomblob(2))), 2) || '-' || substr('89ab', (random() & 3) + 1, 1) || "
        "substr(lower(hex(randomblob(2))), 2) || '-' || lower(hex(randomblob(6)))",
    .as_text = "CAST({0} AS TEXT)",
    .whole = "{0}",
    .begins = "substr({0}, 1, length({1})) = {1}",
    .has_bit = "(({0} >> {1}) & 1) = 1",
    .contains = "instr({0}, {1}) > 0",
    .in_ids = "({0} IN (SELECT value FROM json_each({1})))",
    .ids_table = "json_each({0}) AS {1}",
    .in_texts = "(SELECT value FROM json_each({0}))",
    .in_query = "IN ({0})",
    .empty_set = "",
    .unpack = "SELECT value FROM json_each(",
    .first_rows = "LIMIT {0}",
    .row_after = " LIMIT 1 OFFSET {0}",
    .any_order = "",
    .returning = " RETURNING {0}",
    .insert_new = "INSERT INTO",
    .unless_known = " ON CONFLICT DO NOTHING",
    .on_conflict = "ON CONFLICT ({0}) DO UPDATE SET",
    .inserted = "excluded.{0}",
    .own_upsert = nullptr,
    .delete_some =
        "DELETE FROM {0} WHERE ({1}) IN (SELECT {1} FROM {0} WHERE {2} ORDER BY {3} LIMIT {4})",
    .for_update = "",
    .latest_rows = "",
    .force_index = "",
    .by_key = "{0}",
    .delete_by_key = "DELETE FROM {0}",
};

}  // namespace drom::sql
