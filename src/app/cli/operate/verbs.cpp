// The command lines of `drom ps`, `status`, `top`, `trace`, `dlq`, `outbox replay`, `saga edit` and `saga signal`.
#include <CLI/CLI.hpp>

#include "app/cli/operate/commands.hpp"
#include "app/cli/operate/words.hpp"

namespace drom::cli {
namespace operate {
namespace {

using Command = int (*)(Client&, const Options&);

constexpr const char* kWhom =
    "\n\nWithout --url or route files it asks a process of this user that has --management-port.\n";
constexpr const char* kChangeCodes =
    "Exit codes: 0, 1 failed or not all were changed, 3 nothing matches, 64 wrong call, 130 "
    "interrupted.";

int ask_one(const Options& options, Command command) {
  int code = kFailed;
  // A selection such as --all must not reach the work of other applications.
  Where where = options.where;
  if (options.store.find_first_of(":@") != std::string::npos) where.all_schemas = true;
  const std::unique_ptr<Client> client = connect_one(where, code);
  return client ? command(*client, options) : code;
}

int ask_all(const Options& options, Command command) {
  int unconnected = kFailed;
  std::vector<int> codes;
  for (const std::unique_ptr<Client>& client : connect_all(options.where, unconnected)) {
    if (!codes.empty() && !options.json) say("");
    codes.push_back(command(*client, options));
    if (codes.back() == kUsage) return kUsage;
  }
  for (const int code : {kFailed, kNeedsAttention, kOk, kNotFound})
    if (std::ranges::count(codes, code) > 0) return code;
  return unconnected;
}

// One verb, with options of its own.
class Verb {
 public:
  Verb(CLI::App& parent, const char* name, const char* doc, const std::string& footer)
      : app(parent.add_subcommand(name, doc)) {
    app->footer(footer);
    app->add_flag("--json", options->json, "Prints one JSON object per line");
  }

  // An empty value, as of a shell variable that is not set, would select more than was meant.
  template <class T>
  CLI::Option* value(const char* name, T& target, const char* type, const char* doc) {
    const auto filled = [](const std::string& text) {
      return text.empty() ? "the value is empty" : "";
    };
    CLI::Option* const option = app->add_option(name, target, doc)->type_name(type)->check(filled);
    return name[0] == '-' ? option->allow_extra_args(false) : option;
  }

  void asks(Command command, int& exit_code, int (*ask)(const Options&, Command) = ask_one) {
    Where& where = options->where;
    value("--url", where.url, "URL",
          "A database (SQLite file, postgresql://, mysql://), or a management port (http://, "
          "https://) with DROM_MANAGEMENT_TOKEN");
    value("--process", where.process, "NAME|PID", "One of the processes that `drom ps` lists");
    value("--routes", where.routes.files, "FILE|DIR",
          "The databases of these routes; nothing starts");
    value("-D,--define", where.routes.defines, "NAME=VALUE", "Sets a property for the routes");
    value("--ca-file", where.ca_file, "FILE", "The authority of an https:// port");
    app->callback(
        [given = options, command, ask, &exit_code] { exit_code = ask(*given, command); });
  }
  void times() {
    value("--from", options->from, "TIME",
          "Written at or after this: 2026-12-01, 2026-12-01T08:00+01:00, 08:00, today, or an age "
          "like 90m; UTC without an offset");
    value("--to", options->to, "TIME", "Written before this");
  }
  void filters() {
    value("--key", options->key, "KEY", "Those of this key");
    value("--type", options->type, "TYPE", "Those of this type");
    times();
  }
  void names() {
    value("items", options->texts, "ID|KEY", "Ids, event ids or keys, as the log prints them");
    value("--id", options->ids, "ID", "An id, where it is also the key of another item");
    value("--store", options->store, "STORE", "Those of this store, such as outbox:orders");
  }
  void dead_letters(const char* doc_of_all) {
    names();
    value("--cause", options->cause, "ID|TEXT",
          "Those of this cause: its id, or a part of its text");
    filters();
    app->add_flag("--all", options->all, doc_of_all);
  }
  void one_saga() {
    options->sagas = true;
    const auto take = [given = options](const std::string& name) { given->texts = {name}; };
    app->add_option_function<std::string>("saga", take, "Its id, or NAME/CORRELATION")->required();
  }
  void edits() {
    value("--file", options->file, "FILE", "The new body; - is standard input");
    value("--header", options->headers, "NAME=VALUE", "Sets a header");
    value("--remove-header", options->removed_headers, "NAME", "Removes a header");
  }
  void changes() {
    app->add_flag("--dry-run", options->dry_run, "Shows what would be changed");
    value("--reason", options->reason, "TEXT", "Is recorded with your user name");
  }

  CLI::App* app;
  std::shared_ptr<Options> options = std::make_shared<Options>();
};

// `drom status shop.db` means --url.
int ask_all_of_files(const Options& given, Command command) {
  Options options = given;
  for (const std::string& name : given.texts) {
    const bool is_url = name.find("://") != std::string::npos || name.ends_with(".db") ||
                        name.ends_with(".sqlite") || name.ends_with(".sqlite3");
    if (is_url && !options.where.url.empty())
      return fail(Error(ErrorKind::config, "status takes one database", "run it for each"));
    if (is_url)
      options.where.url = name;
    else
      options.where.routes.files.push_back(name);
  }
  return ask_all(options, command);
}

void add_health(CLI::App& app, int& exit_code) {
  auto* const verb =
      app.add_subcommand("health", "Asks a running process whether it lives or is ready");
  const auto given = std::make_shared<std::pair<Where, bool>>();
  verb->add_flag("--ready", given->second, "Asks /health/ready instead of /health/live");
  verb->add_option("--url", given->first.url, "Its management port")->type_name("URL");
  verb->add_option("--process", given->first.process, "A process of this user")
      ->type_name("NAME|PID")
      ->excludes("--url");
  verb->add_option("--ca-file", given->first.ca_file, "The authority of the port's certificate")
      ->type_name("FILE");
  verb->footer(
      "Without a process of this user, it asks the port DROM_MANAGEMENT_PORT of this machine.\n\n"
      "Examples:\n  drom health\n  drom health --ready --url http://localhost:9876\n\n"
      "Exit codes: 0 up, 1 down or not reached, 64 wrong call.");
  verb->callback([given, &exit_code] { exit_code = show_health(given->first, given->second); });
}

void add_overviews(CLI::App& app, int& exit_code) {
  add_health(app, exit_code);
  const Verb ps(app, "ps", "Lists the processes of this user that have a management port", "");
  ps.app->callback([given = ps.options, &exit_code] { exit_code = show_processes(*given); });

  Verb status(app, "status", "Shows everything that is stuck, and why",
              std::string("Examples:\n"
                          "  drom status\n"
                          "  drom status --url postgresql://localhost/shop\n"
                          "  drom status routes/ -D data=./data --json") +
                  kWhom +
                  "Exit codes: 0 nothing needs attention, 2 something does, 1 it cannot be asked, "
                  "64 wrong call,\n66 file not found, 78 wrong route file.");
  status.value("files", status.options->texts, "FILE|DIR", "Route files, or a database");
  status
      .value("--max-age", status.options->max_age, "DURATION", "A backlog older than this is late")
      ->capture_default_str();
  status.options->where.all_schemas = true;
  status.asks(show_status, exit_code, ask_all_of_files);

  Verb top(app, "top", "Shows the rates of routes and the backlog, again and again",
           std::string("Examples:\n  drom top\n  drom top --once --json") + kWhom);
  top.app->add_option("--interval", top.options->interval_s, "Seconds between two readings")
      ->check(CLI::Range(0.1, 86400.0))
      ->capture_default_str();
  top.app->add_flag("--once", top.options->once, "Ends after one interval");
  top.options->where.all_schemas = true;
  top.asks(show_top, exit_code);

  Verb trace(app, "trace", "Shows where a message is, and what happened to it",
             std::string("Examples:\n  drom trace 42\n  drom trace 42 --from 2h --url shop.db") +
                 kWhom +
                 "Exit codes: 0, 1 it cannot be asked, 3 nothing was found, 64 wrong call.");
  trace.value("key", trace.options->texts, "KEY", "A business key, an event id or a trace id")
      ->required()
      ->expected(1);
  trace.times();
  trace.app->add_flag("--failures", trace.options->failures, "Of the history, only what failed");
  trace.app->add_flag("--bodies", trace.options->body, "Also the messages that the history has");
  trace.options->where.all_schemas = true;
  trace.asks(show_trace, exit_code, ask_all);
}

void add_dlq(CLI::App& app, int& exit_code) {
  CLI::App& dlq =
      *app.add_subcommand("dlq", "Shows and mends what is dead or parked, in all stores");
  dlq.require_subcommand(1);
  dlq.footer(std::string("Examples:\n"
                         "  drom dlq list\n"
                         "  drom dlq edit 42 --reason 'wrong postcode'\n"
                         "  drom dlq retry --cause 'answered 422' --url shop.db") +
             kWhom + kChangeCodes);

  Verb list(dlq, "list", "Groups them by cause; with a selection, lists the items",
            "Examples:\n  drom dlq list\n  drom dlq list --cause 5d41402a --limit 200");
  list.dead_letters("Lists items, not causes");
  list.app->add_option("--limit", list.options->limit, "At most this many items")
      ->check(CLI::Range(1, 100000))
      ->capture_default_str();
  list.asks(list_dead, exit_code);

  Verb show(dlq, "show", "Shows items with their messages and their record",
            "Examples:\n  drom dlq show 42\n  drom dlq show 42 --body > order.json");
  show.names();
  show.app->add_flag("--body", show.options->body, "Prints only the bytes of the body")
      ->excludes("--json");
  show.asks(show_dead, exit_code);

  Verb retry(dlq, "retry", "Tries them again",
             std::string("Examples:\n  drom dlq retry 42\n"
                         "  drom dlq retry --cause 5d41402a --dry-run\n\n") +
                 kChangeCodes);
  retry.dead_letters("All of all stores");
  retry.changes();
  retry.asks(retry_dead, exit_code);

  Verb edit(dlq, "edit", "Replaces the message of one item, keeps the original, and retries it",
            std::string("Examples:\n  drom dlq edit 42\n  drom dlq edit 42 --file order.json\n"
                        "  drom dlq edit 42 --header region=eu\n\n"
                        "Without --file or a header option it reads standard input, or on a "
                        "terminal opens $EDITOR.\n") +
                kChangeCodes);
  edit.names();
  edit.edits();
  edit.changes();
  edit.asks(edit_dead, exit_code);

  Verb discard(dlq, "discard", "Deletes them for good",
               std::string("Examples:\n  drom dlq discard 42 --reason duplicate\n"
                           "  drom dlq discard --store outbox:orders --to 30d --yes\n\n") +
                   kChangeCodes);
  discard.dead_letters("All of all stores");
  discard.changes();
  discard.app->add_flag("--yes", discard.options->yes, "Do not ask; needed without a terminal");
  discard.asks(discard_dead, exit_code);
}

void add_saga_orders(CLI::App& saga, int& exit_code) {
  Verb edit(saga, "edit", "Replaces the input of a step that has failed, and retries it",
            std::string("Examples:\n  drom saga edit order/42 --file order.json --url shop.db\n\n"
                        "Without --file or a header option it reads standard input, or on a "
                        "terminal opens $EDITOR.") +
                kWhom + kChangeCodes);
  edit.one_saga();
  edit.edits();
  edit.changes();
  edit.asks(edit_dead, exit_code);

  Verb signal(
      saga, "signal", "Sends a signal that a saga waits for, or will wait for",
      std::string("Examples:\n  drom saga signal order/42 approved --body yes --url shop.db") +
          kWhom + kChangeCodes);
  signal.one_saga();
  signal
      .value("event", signal.options->event, "EVENT",
             "The name of the wait or its event; in a split with the item: seat[2]")
      ->required();
  signal.app->add_option("--body", signal.options->signal_body, "The body of the signal")
      ->type_name("TEXT");
  signal.changes();
  signal.asks(signal_saga, exit_code);
}

void add_replay(CLI::App& outbox, int& exit_code) {
  Verb replay(outbox, "replay", "Sends events again that were sent, to one subscriber",
              std::string("Examples:\n"
                          "  drom outbox replay --key 42 --subscriber mail\n"
                          "  drom outbox replay --from 2h --to 30m --subscriber mail --name orders "
                          "--url shop.db --dry-run") +
                  kWhom + kChangeCodes);
  replay.value("ids", replay.options->ids, "ID", "Row ids, or event ids as in the log");
  replay.value("--name,--table", replay.options->outbox, "NAME",
               "The name in outbox:NAME, or its table; needed if there are several");
  replay.value("--subscriber", replay.options->subscriber, "NAME",
               "Who gets them; needed if the outbox has subscribers");
  replay.filters();
  replay.changes();
  replay.asks(replay_sent, exit_code);
}

}  // namespace
}  // namespace operate

void add_operating(CLI::App& app, int& exit_code) {
  operate::add_overviews(app, exit_code);
  operate::add_dlq(app, exit_code);
  operate::add_saga_orders(*app.get_subcommand("saga"), exit_code);
  operate::add_replay(*app.get_subcommand("outbox"), exit_code);
}

}  // namespace drom::cli
