#include <CLI/CLI.hpp>

#include "app/cli/outbox_work.hpp"

namespace drom::cli {
namespace {

// Builds the command line.
class Verbs {
 public:
  Verbs(CLI::App& parent, int& exit_code) : parent_(parent), exit_code_(exit_code) {}

  CLI::App* add(const char* name, const char* doc, Work work, const char* examples) {
    CLI::App* verb = parent_.add_subcommand(name, doc);
    auto* url = verb->add_option("--url", options_->place.url,
                                 "The database: an SQLite file, postgresql://... or mysql://...");
    auto* which = verb->add_option_group("which", "Which outbox");
    which->add_option("--name", options_->place.name,
                      "The name in outbox:NAME (table outbox_NAME)");
    which->add_option("--table", options_->place.table, "The table, when the route sets `table`");
    auto* uri = which->add_option("--uri", options_->place.uri,
                                  "The URI of the route, when it sets `format` and columns");
    which->require_option(1);
    verb->add_option("--subscriber", options_->place.subscriber,
                     "The events of this subscriber; not with --uri")
        ->excludes(uri);
    verb->footer(examples);
    if (!work) return verb;
    url->required();
    auto options = options_;
    int& exit_code = exit_code_;
    verb->callback([options, work, &exit_code] { exit_code = with_session(*options, work); });
    return verb;
  }
  void selection(CLI::App* verb) {
    verb->add_option("ids", options_->ids, "Row ids, or event ids as in the log")->type_name("ID");
    verb->add_option("--key", options_->key, "Rows of this key");
    verb->add_option("--type", options_->type, "Rows of this type");
    state(verb);
    older(verb, "Rows written longer ago than this (30s, 12h, 7d), or before this moment");
  }
  void state(CLI::App* verb) {
    verb->add_option("--state", options_->state, "Rows in this state")
        ->type_name("due|waiting|sent|dead|parked");
  }
  void older(CLI::App* verb, const char* doc) {
    verb->add_option("--older-than", options_->older_than, doc)->type_name("DURATION");
  }
  void inbox(CLI::App* verb) {
    verb->add_option("--inbox-retention", options_->inbox_retention,
                     "How long the inboxes of receivers remember an event (0: for ever); older "
                     "rows are warned of. By default as the inboxes in this database do, else 30d")
        ->type_name("DURATION");
  }
  void reason(CLI::App* verb) {
    verb->add_option("--reason", options_->reason, "Kept in drom_actions, with your user name");
  }
  void json(CLI::App* verb, const char* doc) { verb->add_flag("--json", options_->json, doc); }
  void yes(CLI::App* verb) {
    verb->add_flag("--yes", options_->yes, "Do not ask, although this is a terminal");
  }
  std::shared_ptr<OutboxOptions> options() { return options_; }

 private:
  CLI::App& parent_;
  int& exit_code_;
  std::shared_ptr<OutboxOptions> options_ = std::make_shared<OutboxOptions>();
};

void add_looking(Verbs& verbs) {
  auto options = verbs.options();
  CLI::App* status_verb =
      verbs.add("status", "Counts rows by state; who works, what lags, what holds back", status,
                "Examples:\n"
                "  drom outbox status --name orders --url shop.db\n"
                "  drom outbox status --name orders --url postgresql://localhost/shop --watch 5\n"
                "  drom outbox status --name orders --url shop.db --json | jq .dead");
  verbs.json(status_verb, "For machines, with the lag of each bucket");
  auto* watch = status_verb->add_option("--watch", options->watch_s,
                                        "Again and again, every so many seconds");
  watch->expected(0, 1)
      ->type_name("[SECONDS]")
      ->check(CLI::Range(0.1, 86400.0))
      ->each([options](const std::string&) { options->watch = true; });
  status_verb->add_option("--times", options->times, "With --watch: end after so many")
      ->check(CLI::Range(1, 1000000));

  CLI::App* list_verb =
      verbs.add("list", "Lists rows; without --state those that are not sent", list,
                "Examples:\n"
                "  drom outbox list --name orders --url shop.db --state dead\n"
                "  drom outbox list --name orders --url shop.db --key 42 --json");
  verbs.selection(list_verb);
  list_verb->add_option("--limit", options->limit, "At most this many")
      ->check(CLI::Range(1, 100000))
      ->capture_default_str();
  verbs.json(list_verb, "One JSON object per line");

  CLI::App* show_verb = verbs.add("show", "Shows rows with payload and headers, as JSON", show,
                                  "Examples:\n"
                                  "  drom outbox show 17 --name orders --url shop.db");
  show_verb->add_option("ids", options->ids, "Row ids, or event ids as in the log")
      ->type_name("ID")
      ->required();

  CLI::App* verify_verb = verbs.add(
      "verify", "Looks for what is wrong; exit code 1 and advice when it finds something", verify,
      "Examples:\n"
      "  drom outbox verify --name orders --url postgresql://localhost/shop\n"
      "  drom outbox verify --name orders --url shop.db --max-age 30s --json");
  verify_verb->add_option("--max-age", options->max_age, "How old the oldest due row may be")
      ->type_name("DURATION")
      ->capture_default_str();
  verify_verb
      ->add_option("--max-transaction", options->max_transaction,
                   "How long a transaction may be open (PostgreSQL)")
      ->type_name("DURATION")
      ->capture_default_str();
  verbs.json(verify_verb, "One JSON object per line");
}

void add_changing(Verbs& verbs) {
  auto options = verbs.options();
  CLI::App* retry_verb = verbs.add("retry", "Makes dead, parked or waiting rows due again", retry,
                                   "Examples:\n"
                                   "  drom outbox retry 17 18 --name orders --url shop.db\n"
                                   "  drom outbox retry --dead --name orders --url shop.db\n"
                                   "  drom outbox retry --state dead --type order.created "
                                   "--older-than 1h --name orders --url shop.db");
  verbs.selection(retry_verb);
  retry_verb->add_flag("--dead", options->dead, "The same as --state dead");
  verbs.inbox(retry_verb);
  verbs.reason(retry_verb);
  verbs.json(retry_verb, "For machines");

  CLI::App* discard_verb =
      verbs.add("discard", "Deletes rows that were never sent", discard,
                "Examples:\n"
                "  drom outbox discard 17 --name orders --url shop.db --yes\n"
                "  drom outbox discard --state dead --type test --name orders --url shop.db --yes");
  verbs.selection(discard_verb);
  verbs.yes(discard_verb);
  verbs.reason(discard_verb);
  verbs.json(discard_verb, "For machines");

  CLI::App* park_verb = verbs.add("park", "Holds rows back, and their keys with them", park,
                                  "Examples:\n"
                                  "  drom outbox park --key 42 --name orders --url shop.db");
  verbs.selection(park_verb);
  verbs.reason(park_verb);
  verbs.json(park_verb, "For machines");

  CLI::App* unpark_verb =
      verbs.add("unpark", "Lets parked rows go", unpark,
                "Examples:\n"
                "  drom outbox unpark --key 42 --name orders --url shop.db\n"
                "  drom outbox unpark --state parked --name orders --url shop.db");
  verbs.selection(unpark_verb);
  verbs.inbox(unpark_verb);
  verbs.reason(unpark_verb);
  verbs.json(unpark_verb, "For machines");

  CLI::App* purge_verb = verbs.add(
      "purge", "Deletes sent rows, or dead ones with --state dead, in chunks", purge,
      "Examples:\n"
      "  drom outbox purge --older-than 7d --name orders --url shop.db\n"
      "  drom outbox purge --state dead --older-than 30d --name orders --url shop.db --yes");
  purge_verb->add_option("--state", options->state, "sent (default) or dead")
      ->type_name("sent|dead");
  verbs.older(purge_verb, "Sent (or, if dead, written) longer ago than this");
  verbs.reason(purge_verb);
  verbs.yes(purge_verb);

  CLI::App* unsubscribe_verb = verbs.add(
      "unsubscribe", "Ends a subscriber: deletes its table, whatever is in it", unsubscribe,
      "Examples:\n"
      "  drom outbox unsubscribe --subscriber billing --name orders --url shop.db --yes");
  unsubscribe_verb->get_option("--subscriber")->required();
  verbs.yes(unsubscribe_verb);
}

}  // namespace

void add_outbox(CLI::App& app, int& exit_code) {
  CLI::App* verb = app.add_subcommand("outbox", "Shows and repairs outbox tables");
  verb->require_subcommand(1);
  Verbs verbs(*verb, exit_code);
  auto options = verbs.options();
  CLI::App* init_verb = verbs.add("init", "Prints the SQL of the tables, or creates them", nullptr,
                                  "Examples:\n"
                                  "  drom outbox init --name orders --dialect postgres\n"
                                  "  drom outbox init --name orders --mode log\n"
                                  "  drom outbox init --name orders --url shop.db --apply");
  init_verb->add_option("--dialect", options->dialect, "Which SQL to print without --url")
      ->check(CLI::IsMember({"sqlite", "postgres", "mysql"}))
      ->capture_default_str();
  init_verb
      ->add_option("--mode", options->place.mode, "As in the route; log and cdc mean PostgreSQL")
      ->check(CLI::IsMember({"claim", "log", "cdc"}))
      ->capture_default_str();
  init_verb->add_flag("--apply", options->apply, "Create them in the database of --url");
  init_verb->callback([options, &exit_code] { exit_code = init(*options); });
  add_looking(verbs);
  add_changing(verbs);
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
