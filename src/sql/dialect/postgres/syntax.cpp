#include "base/text.hpp"
#include "sql/checkup/rights.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/dialect/store_sql.hpp"
#include "sql/tokens.hpp"

namespace drom::sql {
namespace {

// Whether the call whose name is at `name` has true as its last argument.
bool ends_with_true(const std::vector<std::string_view>& tokens, size_t name) {
  size_t last = name;
  int depth = 0;
  for (size_t i = name + 1; i < tokens.size(); ++i) {
    if (tokens[i] == "(") ++depth;
    if (tokens[i] == "," && depth == 1) last = i + 1;
    if (tokens[i] == ")" && --depth == 0) return is_one_of(tokens[last], "true 't' 'true' 'on'");
  }
  return false;
}

SessionState state_of_calls(const std::vector<std::string_view>& tokens) {
  using enum SessionState::Kind;
  SessionState out;
  for (size_t i = 0; i < tokens.size(); ++i) {
    const std::string name = ascii_lower(trim(tokens[i].substr(tokens[i].rfind('.') + 1), "\""));
    if (name == "set_config" && !ends_with_true(tokens, i)) return {kept, "the setting"};
    if (name == "set_config") out = {local, "the setting"};
    if (!name.starts_with("pg_advisory_") && !name.starts_with("pg_try_advisory_")) continue;
    if (name.find("advisory_lock") != kNone) return {kept, "the lock"};
    if (name.find("xact_lock") != kNone) out = {local, "the lock"};
  }
  return out;
}

// Looks into the literals of DO, which can have literals for EXECUTE.
bool block_sets(const std::vector<std::string_view>& tokens) {
  return std::ranges::any_of(tokens, [](std::string_view token) {
    const size_t quote = token.starts_with('$') ? token.find('$', 1) + 1 : token.starts_with('\'');
    if (quote == 0 || token.size() < 2 * quote) return false;
    std::vector<std::string_view> inner =
        sql_tokens(token.substr(quote, token.size() - 2 * quote), &kPostgres);
    inner.insert(inner.begin(), ";");
    return state_of_calls(inner).kind == SessionState::Kind::kept || block_sets(inner) ||
           (has_words(inner, ";|begin|then|else set") &&
            !has_words(inner, "set local|constraints"));
  });
}

SessionState postgres_state_left(const std::vector<std::string_view>& tokens) {
  using enum SessionState::Kind;
  if (tokens.size() < 2) return {};
  if (begins_with(tokens, "set local")) return {local, "the setting"};
  if (begins_with(tokens, "set transaction") || begins_with(tokens, "set constraints")) return {};
  if (is_one_of(tokens[0], "set") || has_words(tokens, "update pg_settings") ||
      (is_one_of(tokens[0], "do") && block_sets(tokens)))
    return {kept, "the setting"};
  if (has_words(tokens, "on commit drop|delete")) return {local, "the temporary table"};
  const auto is_temporary = [](std::string_view name) { return name.starts_with("pg_temp."); };
  if ((has_words(tokens, "create|replace|local|global|into temp|temporary") &&
       !has_words(tokens, "insert into temp")) ||
      (is_one_of(tokens[0], "create") && std::ranges::any_of(tokens, is_temporary)))
    return {kept, "the temporary table"};
  if (has_words(tokens, "cursor with hold")) return {kept, "the cursor"};
  const SessionState called = state_of_calls(tokens);
  return called.kind != none || is_plain_statement(tokens) ? called : SessionState{unseen};
}

}  // namespace

constexpr Syntax kPostgres = {
    .dialect = Dialect::postgres,
    .name = "postgres",
    .telemetry_name = "postgresql",
    .catalog = kPostgresCatalog,
    .stores = kPostgresStores,
    .checks = &kPostgresChecks,
    .embedded = false,
    .single_writer = false,
    .pipelines = true,
    .one_statement_per_trip = false,
    .replicates = true,
    .search_path = true,
    .sqlstates = true,
    .dynamic_types = false,
    .rowids = false,
    .partial_indexes = true,
    .compares_pairs = true,
    .writable_ctes = true,
    .arrays = true,
    .pads = false,
    .rows_per_write = SIZE_MAX,
    .quote = '"',
    .backslash_escapes = false,
    .tagged_texts = true,
    .hash_comments = false,
    .nested_comments = true,
    .code_comments = false,
    .user_variables = false,
    .declared_variables = false,
    .bracket_names = false,
    .sign_operators = true,
    .drops_offsets = false,
    .tells_types = true,
    .inner_commits = false,
    .state_left = postgres_state_left,
    .script_start = "",
    .now = "now()",
    .now_ms = "(extract(epoch FROM now()) * 1000)::bigint",
    .statement_now_ms = "(extract(epoch FROM statement_timestamp()) * 1000)::bigint",
    .now_utc = "(now() AT TIME ZONE 'UTC')",
    .never = "'infinity'::timestamptz",
    .after_ms = "(now() + {0}::float8 * interval '1 millisecond')",
    .from_ms = "to_timestamp({0} / 1000.0)",
    .is_past = "({0} <= now())",
    .is_older = "{0} < {1} - {2}::float8 * interval '1 millisecond'",
    // PostgreSQL cannot subtract infinite times.
    .ms_until =
        "(CASE WHEN isfinite({0}) THEN ceil(extract(epoch FROM {0} - now()) * 1000)::bigint "
        "WHEN {0} < now() THEN 0 END)",
    .age_ms = "(CASE WHEN isfinite({0}) THEN (extract(epoch FROM now() - {0}) * 1000)::bigint END)",
    .one_moment = {"", "({0} <= now())"},
    // As a text, +02:00 would be two hours west of Greenwich.
    .named_zone = {"({0} AT TIME ZONE '{1}')", "(now() AT TIME ZONE '{0}')"},
    .zone_offset = {"({0} AT TIME ZONE INTERVAL '{1}')", "(now() AT TIME ZONE INTERVAL '{0}')"},
    .cast = "{0}::{1}",
    .yes = "true",
    .boolean = "{0}",
    .is_not_yes = "{0} IS NOT TRUE",
    .is_true = "coalesce({0}, false)",
    .uuid = "gen_random_uuid()::text",
    .as_text = "{0}::text",
    .whole = "{0}",
    .begins = "substr({0}, 1, length({1})) = {1}",
    .has_bit = "(({0} >> {1}) & 1) = 1",
    .contains = "position({1} IN {0}) > 0",
    // Without the inner SELECT, a scan of the table would parse the list anew for each row.
    .in_ids = "({0} = ANY((SELECT {1}::text::bigint[])::bigint[]))",
    .ids_table = "unnest({0}::text::bigint[]) AS {1}(value)",
    .in_texts = "(SELECT x FROM jsonb_array_elements_text({0}::text::jsonb) AS j(x))",
    .in_query = "= ANY (ARRAY({0}))",
    .empty_set = "'{}'",
    .unpack = "",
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
    .for_update = " FOR UPDATE",
    .latest_rows = "",
    .force_index = "",
    .by_key = "{0}",
    .delete_by_key = "DELETE FROM {0}",
};

}  // namespace drom::sql
