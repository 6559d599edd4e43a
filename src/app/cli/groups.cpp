// `drom groups` and `drom timers`.
#include "app/cli/operate/stores.hpp"
#include "app/cli/outbox_print.hpp"
#include "app/cli/own_tables.hpp"
#include "durable/batch_sql.hpp"
#include "durable/operate.hpp"
#include "durable/stores.hpp"

namespace drom::cli {
namespace {

const OwnTables kGroupTables{
    "drom_timer", "the tables of groups and timers are there\n",
    [](const sql::Syntax& syntax) { return durable::ddl(syntax, durable::group_tables()); },
    [](sql::Database& database, bool create) { return durable::prepare_groups(database, create); }};

std::string noun_of(const operate::Options& given) {
  return given.scope == operate::Scope::timers ? "timer" : "group";
}

durable::Selection rows_of(const operate::Options& given, const Object& times, WallTime now) {
  const bool timers = given.scope == operate::Scope::timers;
  const bool is_bare = timers && !given.name.empty() && !given.name.starts_with("seda:");
  return {.timers = timers,
          .name = (is_bare ? "seda:" : "") + given.name,
          .key = given.key,
          .state = given.state,
          .type = given.type,
          .id = given.texts.empty() ? "" : given.texts.front(),
          .older_than = operate::age_of(times, "to", now),
          .newer_than = operate::age_of(times, "from", now),
          .limit = given.limit};
}

// Columns that end in _ms are durations.
int print(const Result<sql::Rows>& rows, const operate::Options& given) {
  if (!rows) return complain(rows.error());
  std::vector<std::vector<std::string>> table(1);
  for (const std::string& column : rows->columns)
    table[0].push_back(column.substr(0, column.rfind("_ms")));
  for (size_t i = 0; i < rows->rows.size(); ++i) {
    const Object row = rows->object(i);
    if (given.json) print_json(row);
    std::vector<std::string>& line = table.emplace_back();
    for (const auto& [column, value] : row) {
      const std::optional<int64_t> ms = column.ends_with("_ms") ? value.to_int() : std::nullopt;
      line.push_back(ms ? (*ms < 0 ? "-" : "") + rough(milliseconds(std::abs(*ms)))
                        : cell(row, column.c_str(), 160));
    }
  }
  if (rows->rows.empty()) table[0].assign(1, "no " + noun_of(given) + "s");
  if (!given.json) print_table(table);
  return kOk;
}

int count_groups(DatabaseSession& session, const operate::Options& given, const Object& times) {
  const durable::Selection which = rows_of(given, times, session.now());
  return print(session.run(durable::summarize(session.database(), which)), given);
}

int list_groups(DatabaseSession& session, const operate::Options& given, const Object& times) {
  const durable::Selection which = rows_of(given, times, session.now());
  const Result<sql::Rows> rows = session.run(durable::list(session.database(), which));
  if (rows) note_limit(rows->rows.size(), which.limit);
  return print(rows, given);
}

int show_groups(DatabaseSession& session, const operate::Options& given, const Object& times) {
  const durable::Selection which = rows_of(given, times, session.now());
  const Result<sql::Rows> rows = session.run(durable::list(session.database(), which));
  if (!rows) return complain(rows.error());
  for (size_t i = 0; i < rows->rows.size(); ++i) {
    Object row = rows->object(i);
    durable::Selection one = which;
    one.id = row.find("id")->raw();
    Result<List> messages = session.run(durable::messages(session.database(), one));
    if (!messages) return complain(messages.error());
    row.append("messages", std::move(*messages));
    print_json(std::move(row));
  }
  if (!rows->rows.empty()) return kOk;
  return complain(Error(ErrorKind::data, "no " + noun_of(given) + " matches",
                        "`drom " + noun_of(given) + "s list` shows ids, keys and states"));
}

void add_verbs(CLI::App& parent, bool timers, int& exit_code) {
  const std::string start = "Examples:\n  drom " + parent.get_name() + " ";
  add_table_init(parent, kGroupTables, exit_code);
  const auto add = [&](const std::string& name, const char* doc, const char* example,
                       operate::Command command, TableView work) {
    operate::Verb verb(parent, name, doc, start + name + example + operate::kWhom);
    verb.options->scope = timers ? operate::Scope::timers : operate::Scope::groups;
    verb.options->where.stores = durable::add_stores_of;
    verb.value("--name", verb.options->name, "NAME",
               timers ? "Only of this queue" : "Only of this repository");
    if (work) {
      verb.ids()->expected(1)->allow_extra_args(false);
      verb.filters();
      verb.state();
    } else {
      verb.selection("All that it applies to");
      verb.changes();
    }
    verb.asks(std::move(command), exit_code, ask_tables(kGroupTables, work));
    return verb;
  };
  add("status", "Counts them by name and state", " --url shop.db", operate::show_counts,
      count_groups);
  add("list", "Lists them, oldest first", " --state dead", operate::list_dead, list_groups)
      .limit(100);
  add("show", "Shows them with their messages", " --key 42", operate::show_dead, show_groups)
      .limit(100);
  if (!timers)
    add("complete", "Lets a running process complete open groups", " --key 42",
        operate::repairs("complete", "marked for completion"), nullptr);
  add("retry", "Makes dead, retrying or scheduled ones due now", " --state dead",
      operate::repairs("retry", "made due"), nullptr);
  const operate::Verb discard =
      add(timers ? "cancel" : "discard", "Deletes them; running ones only with --state running",
          " --key 42 --yes", operate::repairs("discard", "deleted"), nullptr);
  discard.yes();
  parent.require_subcommand(1)->footer(
      start +
      "list --state dead --url shop.db\n\nExit codes: 0, 1 an error or no match, 64 wrong call, 66 no such file.");
}

}  // namespace

void add_groups(CLI::App& app, int& exit_code) {
  add_verbs(*app.add_subcommand("groups", "Shows and repairs the stored groups of aggregators"),
            false, exit_code);
  add_verbs(*app.add_subcommand("timers", "Shows and cancels the messages of durable queues"), true,
            exit_code);
}

}  // namespace drom::cli
