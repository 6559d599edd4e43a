// The command line of `drom outbox`.
#include "app/cli/operate/verb.hpp"
#include "app/cli/operate/words.hpp"
#include "app/cli/outbox_work.hpp"
#include "engine/uri.hpp"
#include "outbox/operate/stores.hpp"
#include "outbox/relay/tenants/noted_tenants.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/dialect/syntax.hpp"

namespace drom::cli {
namespace {

using operate::Command;

constexpr std::string_view kPrefix = "outbox_";  // of a table; the name of its store lacks it

int find_tenants(DatabaseSession& session, OutboxTarget& target, const OutboxOptions&) {
  // The command itself reports an error of these.
  const auto own = session.run(sql::table_exists(session.database(), target.outbox));
  if (!own || *own) return operate::kNotFound;
  const auto noted = session.run(outbox::noted_tenants(session.database()));
  const bool found =
      noted && (noted->contains({target.outbox, false}) || noted->contains({target.outbox, true}));
  return found ? kOk : operate::kNotFound;
}

// kOk: in the database of --url, only tenants have the named table. kNotFound: it is another case.
// Any other code follows a printed error.
int look_for_tenants(const OutboxOptions& options) {
  const Result<OutboxTarget> target = outbox_target(options.place);
  const bool possible =
      options.where.is_database() && target && target->subscriber.empty() &&
      outbox::OutboxSql::of(sql::Syntax::of(sql::dialect_of_place(options.where.url))).tenants;
  return possible ? with_session(options, find_tenants) : operate::kNotFound;
}

// Asks the store of the outbox that the options name. In a database the table is checked first,
// because that explains what is missing.
int ask_outbox(OutboxOptions options, const Command& command) {
  options.subscriber = options.place.subscriber;
  options.where.stores = outbox::add_stores_of;
  options.where.adds_tenants = true;
  if (!options.place.is_named()) return operate::ask_one(options, command);
  const int tenants = look_for_tenants(options);
  if (tenants != kOk && tenants != operate::kNotFound) return tenants;
  const Result<OutboxTarget> target = outbox_target(options.place);
  if (!target) return operate::fail({ErrorKind::config, target.error().what, target.error().hint});
  options.subscriber = target->subscriber;
  options.name = options.place.name.empty() ? target->outbox : options.place.name;
  if (!options.place.uri.empty()) options.name = split_uri(options.place.uri).path;
  if (!options.where.is_database()) return operate::ask_one(options, command);
  options.name = target->outbox.substr(target->outbox.starts_with(kPrefix) ? kPrefix.size() : 0);
  if (tenants == kOk) return operate::ask_one(options, command);
  if (const int code = with_session(options, examine); code != kOk) return code;
  options.where.adds_tenants = false;
  const outbox::KnownOutbox known{
      options.name, target->subscriber.empty() ? target->shape : outbox::own_shape(target->outbox)};
  options.where.stores = [known](Lifetime& engine, sql::Database& database, Clock& clock) {
    outbox::add_store(engine, database, clock, known);
  };
  return operate::ask_one(options, command);
}

class OutboxVerb : public operate::Verb {
 public:
  OutboxVerb(CLI::App& parent, int& exit_code, const std::string& name, const char* doc,
             std::initializer_list<const char*> examples)
      : Verb(parent, name, doc, "", std::make_shared<OutboxOptions>()), exit_code_(exit_code) {
    std::string footer = "Examples:";
    for (const char* const example : examples) footer += "\n  drom outbox " + name + " " + example;
    app->footer(footer);
    own->scope = operate::Scope::outbox;
    value("--name", own->place.name, "NAME", "The name in outbox:NAME (table outbox_NAME)", which_);
    value("--table", own->place.table, "TABLE", "The table, when the route sets `table`", which_);
    auto* const uri = value("--uri", own->place.uri, "URI",
                            "The URI of the route, when it sets `format` and columns", which_);
    which_->require_option(0, 1);
    app->add_option("--subscriber", own->place.subscriber,
                    "The events of this subscriber; not with --uri")
        ->excludes(uri);
  }

  // For a verb that needs the tables themselves.
  CLI::Option* opens(std::function<int(const OutboxOptions&)> run) {
    which_->require_option(1);
    app->callback([given = own, run = std::move(run), &code = exit_code_] { code = run(*given); });
    return app->add_option(
        "--url", own->where.url,
        "The database: an SQLite file, postgresql://..., mysql://... or sqlserver://...");
  }
  void works(Work work) {
    opens([work](const OutboxOptions& given) { return with_session(given, work); })->required();
  }
  void runs(Command command) {
    asks(std::move(command), exit_code_,
         [given = own](const operate::Options&, const Command& chosen) {
           return ask_outbox(*given, chosen);
         });
  }
  void shows(Command command) {
    own->only_reads = true;
    runs(std::move(command));
  }
  void repairs(const char* done) {
    const std::string action = app->get_name();
    selection("All that it applies to");
    changes();
    if (action == "discard") yes();
    if (action == "retry" || action == "unpark")
      app->add_option("--inbox-retention", own->inbox_retention,
                      "How long the inboxes of receivers remember an event (0: for ever); older "
                      "rows are warned of. By default as the inboxes in this database do, else 30d")
          ->type_name("DURATION");
    runs(operate::repairs(action, done));
  }

  std::shared_ptr<OutboxOptions> own = std::static_pointer_cast<OutboxOptions>(options);

 private:
  int& exit_code_;
  CLI::App* which_ = app->add_option_group("which", "Which outbox");
};

void add_looking(CLI::App& parent, int& code) {
  OutboxVerb counts(parent, code, "status",
                    "Counts rows by state; who works, what lags, what holds back",
                    {"--name orders --url postgresql://localhost/shop --watch 5",
                     "--name orders --url shop.db --json | jq .dead"});
  counts.watches();
  counts.shows(operate::show_summary);

  OutboxVerb rows(parent, code, "list", "Lists rows; without --state those that are not sent",
                  {"--state retrying", "--name orders --url shop.db --key 42 --json"});
  rows.ids();
  rows.filters();
  rows.state();
  rows.limit(50);
  rows.shows(operate::list_rows);

  OutboxVerb one(parent, code, "show", "Shows rows with payload and headers",
                 {"17 --name orders --url shop.db"});
  one.ids()->required();
  one.shows(operate::show_rows);

  OutboxVerb checks(parent, code, "verify",
                    "Looks for what is wrong; exit code 1 and advice when it finds something",
                    {"--name orders --url postgresql://localhost/shop",
                     "--name orders --url shop.db --max-age 30s --json"});
  checks.filter("--max-age", checks.own->max_age, "DURATION", "How old the oldest due row may be")
      ->capture_default_str();
  checks
      .filter("--max-transaction", checks.own->max_transaction, "DURATION",
              "How long a transaction may be open (PostgreSQL)")
      ->capture_default_str();
  checks.works(verify);
}

void add_changing(CLI::App& parent, int& code) {
  OutboxVerb retry(parent, code, "retry", "Makes dead, parked or retrying rows due again",
                   {"17 18", "--state dead --older-than 1h --name orders --url shop.db"});
  retry.repairs("will be tried again");
  retry.app->add_flag_callback(
      "--dead", [given = retry.own] { given->state = "dead"; }, "The same as --state dead");
  OutboxVerb(parent, code, "discard", "Deletes rows that were never sent",
             {"17 --yes", "--state dead --type test --name orders --url shop.db --yes"})
      .repairs("deleted");
  OutboxVerb(parent, code, "park", "Holds rows back, and their keys with them", {"--key 42"})
      .repairs("parked");
  OutboxVerb(parent, code, "unpark", "Lets parked rows go", {"--key 42", "--all --name orders"})
      .repairs("will be tried again");

  OutboxVerb old(parent, code, "purge",
                 "Deletes sent rows, or dead ones with --state dead, in chunks",
                 {"--older-than 7d --name orders --url shop.db"});
  old.app->remove_option(old.app->get_option("--json"));
  old.filter("--state", old.own->state, "sent|dead", "sent (default) or dead");
  old.filter("--older-than", old.own->older_than, "DURATION",
             "Sent (or, if dead, written) longer ago than this");
  old.app->add_option("--reason", old.own->reason, "Is recorded for dead rows");
  old.yes();
  old.own->adjective = "dead ";
  old.opens([](const OutboxOptions& given) {
       if (given.state == "dead") return ask_outbox(given, operate::repairs("discard", "deleted"));
       const int purged = with_session(given, purge);
       OutboxOptions sent = given;
       sent.state = "sent";
       // An error only costs the hint.
       if (purged == kOk && given.place.subscriber.empty())
         ask_outbox(sent, operate::hint_unpurged);
       return purged;
     })
      ->required();

  OutboxVerb end(parent, code, "unsubscribe",
                 "Ends a subscriber: deletes its table, whatever is in it",
                 {"--subscriber billing --name orders --url shop.db --yes"});
  end.app->remove_option(end.app->get_option("--json"));
  end.app->get_option("--subscriber")->required();
  end.yes();
  end.works(unsubscribe);
}

}  // namespace

void add_outbox(CLI::App& app, int& exit_code) {
  CLI::App* verb = app.add_subcommand("outbox", "Shows and repairs outbox tables");
  verb->require_subcommand(1);
  OutboxVerb first(*verb, exit_code, "init", "Prints the SQL of the tables, or creates them",
                   {"--name orders --dialect postgres", "--name orders --mode log",
                    "--name orders --url shop.db --apply"});
  first.app->remove_option(first.app->get_option("--json"));
  first.app->add_option("--dialect", first.own->dialect, "Which SQL to print without --url")
      ->check(CLI::IsMember(sql::dialect_names()))
      ->capture_default_str();
  first.app
      ->add_option("--mode", first.own->place.mode, "As in the route; log and cdc mean PostgreSQL")
      ->check(CLI::IsMember({"claim", "log", "cdc"}))
      ->capture_default_str();
  first.app->add_flag("--apply", first.own->apply, "Create them in the database of --url");
  first.opens(init);
  add_looking(*verb, exit_code);
  add_changing(*verb, exit_code);
  verb->footer(
      "Examples:\n"
      "  drom outbox init   --name orders --url shop.db --apply\n"
      "  drom outbox status --name orders --url postgresql://localhost/shop\n"
      "  drom outbox list   --name orders --url shop.db --state dead\n"
      "  drom outbox retry  --name orders --url shop.db --dead\n"
      "  drom outbox verify --url shop.db --uri 'outbox:x?format=mapped&table=Messages&...'\n\n"
      "Exit codes: 0, 1 the database said no or something is wrong, 64 wrong call, 66 no such "
      "file.");
}

}  // namespace drom::cli
