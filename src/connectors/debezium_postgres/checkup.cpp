#include "connectors/debezium_postgres/checkup.hpp"

#include "base/text.hpp"
#include "config/guesses.hpp"
#include "connectors/debezium_postgres/drift.hpp"
#include "connectors/debezium_postgres/loader.hpp"
#include "connectors/debezium_postgres/slot.hpp"
#include "connectors/debezium_postgres/source.hpp"
#include "outbox/table/cdc_checkup.hpp"
#include "outbox/table/sql.hpp"
#include "sql/checkup/checkup.hpp"
#include "sql/checkup/policy_watch.hpp"
#include "sql/checkup/rights.hpp"
#include "sql/database_clock.hpp"

namespace drom::capture {
namespace {

constexpr milliseconds kIdleAgeMax{15'000};  // of the checkpoint of a reader that has caught up

std::vector<sql::TableNeed> needs_of(const sql::Database& database, const Options& options) {
  const std::string cure = "set createTable=true, or create it with `drom ddl`";
  std::vector<sql::TableNeed> out{
      sql::lease_need(database), {options.table}, {options.marks()}, {options.loads_table()}};
  for (sql::TableNeed& need : out) {
    need.creates = options.create_table;
    need.cure = cure;
  }
  out[1].ddl = outbox::own_table_ddl(database.dialect(), options.table);
  out[2].ddl = source_ddl(options);
  out[2].rights = {"SELECT", "INSERT", "DELETE", "TRUNCATE"};
  if (options.streams) out[2].grant = "ALTER ROLE {0} REPLICATION;\n";
  return out;
}

// The statement cannot be tried, so this asks for the rights that it takes.
async<> check_may_publish(sql::Database& database, const Options& options, const Survey& survey,
                          Findings& out) {
  const List params{options.publication, oid_array(survey.unpublished)};
  const List may = co_await sql::first_row(
      database,
      "SELECT coalesce((SELECT pg_has_role(pubowner, 'USAGE') FROM pg_publication WHERE pubname = $1::text), "
      "has_database_privilege(current_database(), 'CREATE')) AND NOT EXISTS (SELECT FROM pg_class "
      "WHERE oid = ANY($2::text::oid[]) AND NOT pg_has_role(relowner, 'USAGE'))",
      params);
  if (!may.empty() && may[0] == Value(false))
    out.error(ailment::kRights, "the start would publish the tables, but its user may not",
              "let their owner run: " + survey.publish);
  else
    out.ok("the start runs: " + survey.publish);
}

std::optional<Error> slot_gap(const Options& options, const SlotFacts& facts) {
  if (facts.gap() == outbox::SlotGap::none) return std::nullopt;
  return gap_error(options, facts, facts.gap(), facts.is_unusable());
}

// As at the start, `suppressWarnings` applies.
void check_adoption(const EvalEnv& env, const Options& options, const SlotFacts& facts,
                    Findings& out) {
  const std::optional<Error> doubt = adoption(options, facts);
  if (!doubt) return;
  Diagnostics found;
  found.warning(code_of({Guess::unsafe_combination, "slot"}), options.where, doubt->what,
                doubt->hint);
  Guesses::of(env).judge(found);
  std::ranges::move(found.take_items(), std::back_inserter(out.problems));
}

async<> examine(BuildContext& context, sql::Database& database, Options options, Findings& out) {
  const auto tables = sql::table_check(context, database, needs_of(database, options));
  co_await tables(out);
  if (options.streams) {
    const List server = co_await outbox::check_cdc_server(database, kScheme, out);
    if (server.empty()) co_return;
  }
  const Result<Survey> survey = co_await survey_tables(database, options);
  if (!survey) co_return out.skip("the tables: " + survey.error().what);
  for (const Error& one : survey->problems) out.error(ailment::kSetting, one.what, one.hint);
  for (const Error& one : survey->warnings) out.warning(ailment::kMissing, one.what, one.hint);
  if (!survey->tables.empty())
    out.ok("captures " +
           counted(survey->tables.size(), options.streams ? "published table" : "table"));
  if (!survey->publish.empty()) co_await check_may_publish(database, options, *survey, out);
  if (!options.streams) co_return;
  const Result<SlotFacts> facts = co_await read_slot(database, options);
  if (!facts) co_return out.skip("the replication slot: " + facts.error().what);
  const std::optional<Error> gap = slot_gap(options, *facts);
  check_adoption(context.shard().env, options, *facts, out);
  if (const Error foreign = foreign_slot(options); facts->slot && facts->slot->foreign)
    out.error(ailment::kSetting, foreign.what, foreign.hint);
  else if (gap && options.loads_after_gap)
    out.warning(ailment::kSetting, gap->what, "the start loads all tables again");
  else if (gap)
    out.error(ailment::kSetting, gap->what, gap->hint);
  else
    co_await outbox::check_slot(database, options.slot, out);
}

std::string in_mib(int64_t bytes) { return std::to_string(bytes >> 20) + " MiB"; }

// Only with truncateBeforeLoad is it known that somebody keeps a copy.
async<Result<void>> add_last_look(sql::Database& database, const Options& options, LookNote look,
                                  work::Counts& counts) {
  if (look.problems > 0 && counts.trouble.empty())
    counts.trouble = "tables or changes are left out; `drom doctor` names them, with the cures";
  const std::string query = "SELECT name FROM " + options.loads_table() +
                            " AS t WHERE to_jsonb(t) ->> 'doubt' IS NOT NULL ORDER BY name";
  const Result<sql::Rows> names = co_await database.execute(query, List());
  if (!names) co_return names.error();
  if (names->rows.empty()) co_return Result<void>();
  const std::string text =
      "a copy of " + names->rows[0][0].to_text() +
      (names->rows.size() > 1 ? " and of " + counted(names->rows.size() - 1, "other table") : "") +
      " can differ until it is loaded again";
  if (options.truncates_before_load && counts.trouble.empty())
    counts.trouble = text;
  else
    counts.note += "; " + text;
  co_return Result<void>();
}

}  // namespace

void watch_own_tables(BuildContext& context, sql::Database& database, const Options& options) {
  sql::watch_policies(context, database, needs_of(database, options));
}

DoctorCheck capture_check(BuildContext& context, sql::Database& database, const Options& options) {
  sql::promise_tables(context, database,
                      [&database, options] { return needs_of(database, options); });
  return sql::database_check(
      database, std::bind_front(examine, std::ref(context), std::ref(database), options));
}

async<Result<void>> add_slot_status(sql::Database& database, Clock& clock, const Options& options,
                                    work::Counts& counts) {
  if (!options.streams) co_return Result<void>();
  const Result<SlotFacts> facts = co_await read_slot(database, options);
  if (!facts) co_return facts.error();
  if (const std::optional<Error> gap = slot_gap(options, *facts)) counts.trouble = gap->message();
  if (!facts->slot || !facts->has_read_slot()) co_return Result<void>();
  const Result<sql::Rows> loading = co_await database.execute(loading_query(options), List());
  if (!loading) co_return loading.error();
  sql::DatabaseClock time(database, clock);
  const Result<void> known = co_await time.synchronize();
  if (!known) co_return known;
  const auto age = std::chrono::floor<std::chrono::seconds>(time.now() - facts->checkpoint_time);
  const bool late = age > kIdleAgeMax;
  if (late) counts.oldest = std::min(counts.oldest.value_or(WallTime::max()), clock.wall() - age);
  counts.note = "slot " + options.slot + " is " + in_mib(facts->slot->behind) +
                (late ? " and " + to_string(age) : "") + " behind, and retains " +
                in_mib(facts->slot->lag) + " of WAL";
  if (facts->slot->active_pid == 0) counts.note += "; nobody reads it";
  if (!loading->rows.empty())
    counts.note += "; " + counted(loading->rows.size(), "table") + " to load, first " +
                   loading->rows[0][0].to_text();
  co_return co_await add_last_look(database, options, LookNote::parse(facts->note), counts);
}

}  // namespace drom::capture
