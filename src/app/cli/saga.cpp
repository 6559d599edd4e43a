// `drom saga`: shows and repairs durable sagas.
#include <CLI/CLI.hpp>

#include "app/cli/database_session.hpp"
#include "app/cli/outbox_print.hpp"
#include "app/cli/outbox_work.hpp"
#include "base/moment.hpp"
#include "drom/base/json.hpp"
#include "observe/spd_log.hpp"
#include "rt/environment.hpp"
#include "saga/operate.hpp"

namespace drom::cli {
namespace {

struct Arguments {
  std::string url, id, reason, older_than, dialect = "sqlite";
  saga::Filter filter;
  bool json = false, all = false, apply = false, watch = false;
  double watch_s = 0;
  int times = 0;

  bool filtered() const {
    return !(filter.name + filter.status + filter.step + filter.error + older_than).empty();
  }
};
using SagaWork = std::function<Result<void>(DatabaseSession&, saga::Store&, const Arguments&)>;

void print_sagas(const sql::Rows& table, bool json) {
  std::vector<std::vector<std::string>> lines{table.columns};
  for (size_t i = 0; i < table.rows.size(); ++i) {
    if (json) std::puts(to_json(table.object(i)).c_str());
    lines.emplace_back();
    for (const Value& cell : table.rows[i])
      lines.back().push_back(cell.is_null() ? "-" : escape_controls(cell.to_text()));
  }
  if (!json) print_table(lines);
}

Result<void> count_sagas(DatabaseSession& session, saga::Store& store, const Arguments& given) {
  for (int shown = 1;; ++shown) {
    const Result<sql::Rows> counts = session.run(saga::count(store));
    if (!counts && !(given.watch && counts.error().retryable())) return counts.error();
    if (counts) print_sagas(*counts, given.json);
    if (!counts) complain(counts.error());
    if (!given.watch || shown == given.times) return {};
    if (!given.json) std::puts("");
    std::fflush(stdout);
    session.sleep(
        milliseconds(given.watch_s > 0 ? static_cast<int64_t>(given.watch_s * 1000) : 2000));
  }
}

Result<void> list_sagas(DatabaseSession& session, saga::Store& store, const Arguments& given) {
  const Result<sql::Rows> sagas = session.run(saga::list(store, given.filter));
  if (!sagas) return sagas.error();
  print_sagas(*sagas, given.json);
  note_limit(sagas->rows.size(), given.filter.limit);
  return {};
}

Result<void> show_saga(DatabaseSession& session, saga::Store& store, const Arguments& given) {
  const Result<Value> one = session.run(saga::show(store, given.id));
  if (!one) return one.error();
  std::puts(to_json_pretty(*one).c_str());
  return {};
}

void warn_if_old(DatabaseSession& session, saga::Store& store, const std::string& id) {
  Result<Value> one = session.run(saga::show(store, id));
  const Value* const created = one ? one->object().find("created_at") : nullptr;
  if (!created) return;  // an error only costs the warning
  if (const Result<WallTime> at = to_moment(*created))
    session.warn_of_replay({std::chrono::floor<milliseconds>(session.now() - *at)});
}

SagaWork repair_sagas(const std::string& verb) {
  return
      [verb](DatabaseSession& session, saga::Store& store, const Arguments& given) -> Result<void> {
        const std::string note = "by " + environment_variable("USER").value_or("an unknown user") +
                                 (given.reason.empty() ? "" : ": " + given.reason);
        const Result<saga::Status> now = session.run(saga::repair(store, given.id, verb, note));
        if (!now) return now.error();
        std::puts(("saga " + given.id + " is " + std::string(name_of(*now))).c_str());
        if (verb == "retry") warn_if_old(session, store, given.id);
        return {};
      };
}

// The sagas are listed first, so one that is parked again meanwhile is not retried twice.
Result<void> retry_sagas(DatabaseSession& session, saga::Store& store, const Arguments& given) {
  if (!given.id.empty()) return repair_sagas("retry")(session, store, given);
  std::vector<std::string> ids;
  Arguments one = given;
  one.filter.limit = INT32_MAX;
  for (const auto status : {saga::Status::compensation_failed, saga::Status::completion_failed}) {
    if (!given.filter.status.empty() && given.filter.status != name_of(status)) continue;
    one.filter.status = name_of(status);
    const Result<sql::Rows> parked = session.run(saga::list(store, one.filter));
    if (!parked) return parked.error();
    for (const List& row : parked->rows) ids.push_back(row[0].to_text());
  }
  if (ids.empty())
    std::puts(given.filtered() ? "no saga is parked that fits the filter" : "no saga is parked");
  for (const std::string& id : ids) {
    one.id = id;
    if (Result<void> done = repair_sagas("retry")(session, store, one); !done) return done;
  }
  return {};
}

int with_store(Arguments given, const SagaWork& work) {
  int exit_code = kOk;
  const auto session = DatabaseSession::open(given.url, given.apply, exit_code);
  if (!session) return exit_code;
  const Result<std::optional<milliseconds>> age = parse_older(given.older_than, session->clock());
  if (!age) {
    complain(age.error());
    return kUsage;
  }
  given.filter.older_than = *age;
  saga::Store store(session->database(), session->clock());
  Result<void> done = session->run(
      durable::prepare(session->database(), saga::tables(), given.apply, "drom saga init"));
  session->about("drom_saga");
  if (done && work) done = work(*session, store, given);
  return done ? kOk : complain(done.error());
}

int init_sagas(const Arguments& given) {
  if (given.apply) return with_store(given, nullptr);
  const sql::Dialect dialect =
      sql::dialect_of_place(given.url.empty() ? given.dialect + "://" : given.url);
  std::fputs(durable::ddl(sql::Syntax::of(dialect), saga::tables()).c_str(), stdout);
  return kOk;
}

}  // namespace

void add_saga(CLI::App& app, int& exit_code) {
  CLI::App* const parent = app.add_subcommand("saga", "Shows and repairs durable sagas");
  parent->require_subcommand(1);
  parent->footer(
      "Examples:\n  drom saga status --url shop.db --watch\n  drom saga show order/42 --url shop.db");
  const auto given = std::make_shared<Arguments>();
  const auto add = [&](const std::string& name, const char* doc, const char* example,
                       SagaWork work) {
    CLI::App* const verb = parent->add_subcommand(name, doc);
    verb->add_option("--url", given->url,
                     "The database: an SQLite file, postgresql://... or mysql://...")
        ->required(work != nullptr);
    verb->footer("Examples:\n  drom saga " + name + " " + example + " --url shop.db");
    verb->callback([given, work, &exit_code] {
      exit_code = work ? with_store(*given, work) : init_sagas(*given);
    });
    return verb;
  };
  const auto add_for_one = [&](const char* name, const char* doc, SagaWork work) {
    CLI::App* const verb = add(name, doc, "order/42", std::move(work));
    verb->add_option("saga", given->id, "Its id, or NAME/CORRELATION")->required();
    return verb;
  };

  const auto add_filter = [&](CLI::App* verb, std::span<const std::string_view> statuses) {
    return std::array{
        verb->add_option("--name", given->filter.name, "Sagas of this name"),
        verb->add_option("--status", given->filter.status, "Sagas with this status")
            ->check(CLI::IsMember(std::vector<std::string>(statuses.begin(), statuses.end()))),
        verb->add_option("--step", given->filter.step, "Sagas at this step, with any item"),
        verb->add_option("--error", given->filter.error,
                         "Sagas whose last error has this text in it"),
        verb->add_option("--older-than", given->older_than,
                         "Sagas begun longer ago than this (30s, 12h, 7d), or before this moment")
            ->type_name("DURATION")};
  };

  CLI::App* verb = add("init", "Prints the SQL of the tables, or creates them", "--apply", nullptr);
  verb->add_option("--dialect", given->dialect, "Which SQL to print without --url")
      ->check(CLI::IsMember({"sqlite", "postgres", "mysql"}));
  verb->add_flag("--apply", given->apply, "Create them in the database of --url")->needs("--url");

  verb = add("status", "Counts sagas by name, definition and status", "--watch 5", count_sagas);
  verb->add_flag("--json", given->json, "One JSON object per line");
  verb->add_option("--watch", given->watch_s, "Repeat every so many seconds")
      ->expected(0, 1)
      ->default_str("2")
      ->type_name("[SECONDS]")
      ->check(CLI::Range(0.1, 86400.0))
      ->each([given](const std::string&) { given->watch = true; });
  verb->add_option("--times", given->times, "With --watch: end after so many")
      ->check(CLI::Range(1, 1000000));

  verb = add("list", "Lists sagas, oldest first; without --status the open ones",
             "--status compensation_failed", list_sagas);
  verb->add_flag("--json", given->json, "One JSON object per line");
  add_filter(verb, saga::kStatuses);
  verb->add_option("--limit", given->filter.limit, "At most this many")
      ->check(CLI::Range(1, 100000))
      ->capture_default_str();

  add_for_one("show", "Shows a saga with its path, steps, signals and history, as JSON", show_saga);
  verb = add("retry", "Retries a saga now, or all parked ones that fit a filter",
             "--step charge --error 503", retry_sagas);
  CLI::Option* const one = verb->add_option("saga", given->id, "Its id, or NAME/CORRELATION");
  verb->add_flag("--all", given->all, "All parked sagas")->excludes(one);
  const std::array parked{name_of(saga::Status::completion_failed),
                          name_of(saga::Status::compensation_failed)};
  for (CLI::Option* const option : add_filter(verb, parked)) option->excludes(one);
  verb->add_option("--reason", given->reason, "Kept in its history");
  verb->parse_complete_callback([given] {
    if (!given->all && !given->filtered() && given->id.empty()) throw CLI::RequiredError("saga");
  });
  for (const auto& [name, doc] : {std::pair("compensate", "Compensates an open saga"),
                                  std::pair("abandon", "Ends a saga without further calls")})
    add_for_one(name, doc, repair_sagas(name))
        ->add_option("--reason", given->reason, "Kept in its history");
}

}  // namespace drom::cli
