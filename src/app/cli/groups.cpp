// `drom groups` and `drom timers`.
#include "app/cli/own_tables.hpp"
#include "durable/batch_sql.hpp"
#include "durable/stores.hpp"

namespace drom::cli {
namespace {

const OwnTables kGroupTables{
    "drom_timer", "the tables of groups and timers are there\n",
    [](const sql::Syntax& syntax) { return durable::ddl(syntax, durable::group_tables()); },
    [](sql::Database& database, bool create) { return durable::prepare_groups(database, create); }};

void add_verbs(CLI::App& parent, bool timers, int& exit_code) {
  const std::string start = "Examples:\n  drom " + parent.get_name() + " ";
  add_table_init(parent, kGroupTables, exit_code);
  const auto add = [&](const std::string& name, const char* doc, const char* example,
                       operate::Command command, bool reads) {
    operate::Verb verb(parent, name, doc, start + name + example + operate::kWhom);
    verb.options->scope = timers ? operate::Scope::timers : operate::Scope::groups;
    verb.options->where.stores = durable::add_stores_of;
    verb.value("--name", verb.options->name, "NAME",
               timers ? "Only of this queue" : "Only of this repository");
    if (reads) {
      verb.ids()->expected(1)->allow_extra_args(false);
      verb.filters();
      verb.state();
    } else {
      verb.selection("All that it applies to");
      verb.changes();
    }
    verb.asks(std::move(command), exit_code, ask_tables(kGroupTables));
    return verb;
  };
  add("status", "Counts them by name and state", " --url shop.db", operate::show_summary, true);
  add("list", "Lists them, oldest first", " --state dead", operate::list_rows, true).limit(100);
  add("show", "Shows them with their messages", " --key 42", operate::show_rows, true).limit(100);
  if (!timers)
    add("complete", "Lets a running process complete open groups", " --key 42",
        operate::repairs("complete", "marked for completion"), false);
  add("retry", "Makes dead, retrying or scheduled ones due now", " --state dead",
      operate::repairs("retry", "made due"), false);
  const operate::Verb discard =
      add(timers ? "cancel" : "discard", "Deletes them; running ones only with --state running",
          " --key 42 --yes", operate::repairs("discard", "deleted"), false);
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
