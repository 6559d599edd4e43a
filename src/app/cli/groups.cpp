#include "app/cli/groups.hpp"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>

#include "app/cli/database_session.hpp"
#include "app/cli/outbox_print.hpp"
#include "durable/batch_sql.hpp"
#include "durable/operate.hpp"

namespace drom::cli {
namespace {

using durable::Repair;

struct Call {
  std::string url, dialect = "sqlite";
  durable::Selection selection;
  bool json = false, apply = false, all = false, yes = false;

  std::string noun() const { return selection.timers ? "timer" : "group"; }
};

int wrong_usage(const std::string& what, const std::string& hint) {
  complain(Error(ErrorKind::config, what, hint));
  return kUsage;
}

int init_tables(const Call& call) {
  if (call.apply) {
    int code = kOk;
    const auto session = DatabaseSession::open(call.url, true, code);
    if (!session) return code;
    const Result<void> made = session->run(durable::prepare_groups(session->database(), true));
    if (!made) return complain(made.error());
    std::puts("the tables of groups and timers are there");
    return kOk;
  }
  const sql::Syntax& syntax =
      sql::Syntax::of(sql::dialect_of_place(call.url.empty() ? call.dialect + "://" : call.url));
  std::fputs(durable::ddl(syntax, durable::group_tables()).c_str(), stdout);
  return kOk;
}

// Columns that end in _ms are durations.
int print(const Result<sql::Rows>& rows, const Call& call) {
  if (!rows) return complain(rows.error());
  std::vector<std::vector<std::string>> table(1);
  for (const std::string& column : rows->columns)
    table[0].push_back(column.substr(0, column.rfind("_ms")));
  for (size_t i = 0; i < rows->rows.size(); ++i) {
    const Object row = rows->object(i);
    if (call.json) print_json(row);
    std::vector<std::string>& line = table.emplace_back();
    for (const auto& [column, value] : row) {
      const std::optional<int64_t> ms = column.ends_with("_ms") ? value.to_int() : std::nullopt;
      line.push_back(ms ? (*ms < 0 ? "-" : "") + rough(milliseconds(std::abs(*ms)))
                        : cell(row, column.c_str(), 160));
    }
  }
  if (rows->rows.empty()) table[0].assign(1, "no " + call.noun() + "s");
  if (!call.json) print_table(table);
  return kOk;
}

int count_groups(DatabaseSession& session, const Call& call) {
  return print(session.run(durable::summarize(session.database(), call.selection)), call);
}

int list_groups(DatabaseSession& session, const Call& call) {
  const Result<sql::Rows> rows = session.run(durable::list(session.database(), call.selection));
  if (rows) note_limit(rows->rows.size(), call.selection.limit);
  return print(rows, call);
}

int none_matches(const Call& call) {
  return complain(Error(ErrorKind::data,
                        "no " + call.noun() + " matches in a state that allows this",
                        "`drom " + call.noun() + "s list` shows ids, keys and states"));
}

int show_groups(DatabaseSession& session, const Call& call) {
  const Result<sql::Rows> rows = session.run(durable::list(session.database(), call.selection));
  if (!rows) return complain(rows.error());
  for (size_t i = 0; i < rows->rows.size(); ++i) {
    Object row = rows->object(i);
    durable::Selection one = call.selection;
    one.id = row.find("id")->raw();
    Result<List> messages = session.run(durable::messages(session.database(), one));
    if (!messages) return complain(messages.error());
    row.append("messages", std::move(*messages));
    print_json(std::move(row));
  }
  return rows->rows.empty() ? none_matches(call) : kOk;
}

// The ages of the selected ones that have run before. An error only costs the warning.
std::vector<milliseconds> ages_of_failed(DatabaseSession& session, durable::Selection which) {
  std::vector<milliseconds> out;
  which.limit = INT32_MAX;
  const Result<sql::Rows> rows = session.run(durable::list(session.database(), which));
  for (size_t i = 0; rows && i < rows->rows.size(); ++i) {
    const Object row = rows->object(i);
    const std::string state = row.find("state")->to_text();
    if (state == "dead" || state == "retrying")
      out.emplace_back(row.find("age_ms")->to_int().value_or(0));
  }
  return out;
}

template <Repair action>
int repair(DatabaseSession& session, const Call& call) {
  const durable::Selection& which = call.selection;
  if (!call.all && which.id.empty() && which.key.empty() && which.state.empty())
    return wrong_usage("nothing is selected", "give an id, --key, --state or --all");
  if (action == Repair::discard && !call.yes && ::isatty(STDIN_FILENO) != 0)
    return wrong_usage("this deletes messages for good", "add --yes when that is meant");
  std::vector<milliseconds> ages;
  if (action == Repair::retry) ages = ages_of_failed(session, which);
  const Result<int64_t> count = session.run(durable::repair(session.database(), which, action));
  if (!count) return complain(count.error());
  if (*count == 0) return none_matches(call);
  const char* const done = action == Repair::discard ? "deleted"
                           : action == Repair::retry ? "made due"
                                                     : "marked for completion";
  const std::string number = std::to_string(*count);
  std::puts((call.json ? "{\"changed\":" + number + "}"
                       : number + " " + call.noun() + (*count == 1 ? " " : "s ") + done)
                .c_str());
  session.warn_of_replay(std::move(ages));
  return kOk;
}

using GroupWork = int (*)(DatabaseSession&, const Call&);

int with_tables(Call call, GroupWork work) {
  std::string& name = call.selection.name;
  if (call.selection.timers && !name.empty() && !name.starts_with("seda:")) name = "seda:" + name;
  int code = kOk;
  const auto session = DatabaseSession::open(call.url, false, code);
  if (!session) return code;
  const Result<void> there = session->run(durable::prepare_groups(session->database(), false));
  session->about("drom_timer");
  return there ? work(*session, call) : complain(there.error());
}

void add_verbs(CLI::App& parent, bool timers, int& exit_code) {
  const auto call = std::make_shared<Call>();
  durable::Selection& which = call->selection;
  which.timers = timers;
  const char* const url = "The database: an SQLite file, postgresql://... or mysql://...";
  std::string examples = "Examples:";
  const auto verb = [&](const std::string& name, const char* doc, const std::string& arguments) {
    const std::string line =
        "\n  drom " + parent.get_name() + " " + name + " --url shop.db" + arguments;
    examples += line;
    return parent.add_subcommand(name, doc)->footer("Examples:" + line);
  };
  CLI::App* const first = verb("init", "Prints the SQL of the tables, or creates them", " --apply");
  first->add_flag("--apply", call->apply, "Create them")
      ->needs(first->add_option("--url", call->url, url));
  first->add_option("--dialect", call->dialect, "Which SQL to print without --url")
      ->check(CLI::IsMember({"sqlite", "postgres", "mysql"}))
      ->capture_default_str();
  first->callback([call, &exit_code] { exit_code = init_tables(*call); });

  const auto add = [&](const char* name, const char* doc, const char* arguments, GroupWork work) {
    CLI::App* const one = verb(name, doc, arguments);
    // An unset shell variable must not widen the selection.
    const auto filled = [](const std::string& text) {
      return std::string(text.empty() ? "is empty" : "");
    };
    one->add_option("--url", call->url, url)->required();
    one->add_option("id", which.id, "Only this one")->check(filled);
    one->add_option("--name", which.name, timers ? "Only of this queue" : "Only of this repository")
        ->check(filled);
    one->add_option("--key", which.key, "Only with this key")->check(filled);
    one->add_option("--state", which.state, "Only in this state")
        ->check(CLI::IsMember({"open", "closed", "waiting", "due", "running", "retrying", "dead"}));
    one->add_flag("--json", call->json, "One JSON object per line");
    if (work == list_groups || work == show_groups) {
      one->add_option("--limit", which.limit, "At most this many")
          ->check(CLI::Range(1, 1000000))
          ->capture_default_str();
    } else if (work != count_groups) {
      one->add_flag("--all", call->all, "Without an id, key or state");
    }
    one->callback([call, work, &exit_code] { exit_code = with_tables(*call, work); });
    return one;
  };
  add("status", "Counts them by name and state", "", count_groups);
  add("list", "Lists them, oldest first", " --state dead", list_groups);
  add("show", "Shows them with their messages, as JSON", " --key 42", show_groups);
  if (!timers)
    add("complete", "Lets a running process complete open groups", " --key 42",
        repair<Repair::complete>);
  add("retry", "Makes dead, retrying or waiting ones due now", " --state dead",
      repair<Repair::retry>);
  add(timers ? "cancel" : "discard", "Deletes them; running ones only with --state running",
      " --key 42 --yes", repair<Repair::discard>)
      ->add_flag("--yes", call->yes, "Do not ask, although this is a terminal");
  parent.require_subcommand(1)->footer(
      examples + "\n\nExit codes: 0, 1 an error or no match, 64 wrong call, 66 no such file.");
}

}  // namespace

void add_groups(CLI::App& app, int& exit_code) {
  add_verbs(*app.add_subcommand("groups", "Shows and repairs the stored groups of aggregators"),
            false, exit_code);
  add_verbs(*app.add_subcommand("timers", "Shows and cancels the messages of durable queues"), true,
            exit_code);
}

}  // namespace drom::cli
