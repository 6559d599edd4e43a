// `drom breaker`: a client of the management server of a running process.
#include <CLI/CLI.hpp>

#include "app/cli/operate/client.hpp"
#include "app/cli/operate/words.hpp"
#include "app/cli/outbox_print.hpp"
#include "drom/base/json.hpp"
#include "observe/stderr_log.hpp"

namespace drom::cli {
namespace {

struct BreakerCommand {
  operate::Where where;
  std::string name;
  bool json = false;
  bool hold = false;
};

// Posts the order if there is one. Returns the exit code; `body` gets that of a 200.
int ask(operate::Where where, const std::string& page, const std::string& order,
        std::string& body) {
  if (where.is_database())
    return operate::fail({ErrorKind::config, "--url names no port", "write http://HOST:PORT"});
  if (where.url.empty() && where.process.empty() && admin::local_engines().empty()) {
    where.url = "http://127.0.0.1:9876";
    operate::note("asking " + where.url);
  }
  where.needs_token = false;
  int code = kFailed;
  const std::unique_ptr<operate::Client> client = operate::connect_one(where, code);
  if (!client) return code;
  const Result<admin::ApiReply> reply = client->probe(page, order);
  if (!reply) return operate::fail(reply.error());
  body = reply->json;
  if (reply->status == 200) return kOk;
  return operate::fail(
      {ErrorKind::rejected,
       client->title + " answered " + std::to_string(reply->status) + ": " + body.substr(0, 300)});
}

int list_breakers(const BreakerCommand& command) {
  std::string body;
  if (const int code = ask(command.where, "/breakers", "", body); code != kOk) return code;
  const Result<Value> breakers = parse_json(body);
  if (!breakers || !breakers->is_list() ||
      !std::ranges::all_of(*breakers->as_list(), &Value::is_object))
    return operate::fail(Error(ErrorKind::data, "the answer is no list of breakers",
                               "--url must name the management port"));
  std::vector<std::vector<std::string>> rows{{"NAME", "STATE", "CALLS", "FAILED", "SLOW", "WHY"}};
  for (const Value& breaker : *breakers->as_list()) {
    rows.emplace_back();
    for (const char* const column : {"name", "state", "calls", "failed", "slow", "why"}) {
      const Value* const value = breaker.as_object()->find(column);
      rows.back().push_back(value ? escape_controls(value->to_text()) : "");
    }
  }
  if (command.json)
    print_json(*breakers);
  else
    print_table(rows);
  return kOk;
}

int set_state(const BreakerCommand& command, const char* state) {
  Object order;
  order.set("name", command.name);
  order.set("state", state);
  std::string body;
  const int code = ask(command.where, "/breakers/state", to_json(Value(std::move(order))), body);
  if (code == kOk) operate::say(body);
  return code;
}

}  // namespace

void add_breaker(CLI::App& app, int& exit_code) {
  auto* group = app.add_subcommand(
      "breaker", "Shows, opens and closes the circuit breakers of a running process");
  group->require_subcommand(1);
  group->footer(
      "Examples:\n"
      "  drom breaker list\n"
      "  drom breaker open payments\n\n"
      "The process needs --management-port. To open and close, it needs DROM_MANAGEMENT_TOKEN, and\n"
      "with --url this command needs the same.\n\n"
      "Exit codes: 0, 1 the process is unreachable or refuses, 64 wrong call.");
  const auto command = std::make_shared<BreakerCommand>();
  auto* show = group->add_subcommand("list", "Shows each breaker's state and the reason");
  auto* open = group->add_subcommand("open", "Refuses all calls until `close` or a restart");
  auto* close = group->add_subcommand("close", "Admits calls and judges them anew");
  for (CLI::App* verb : {show, open, close}) {
    verb->add_option("--url", command->where.url,
                     "A management port; by default a process of this user, else port 9876");
    verb->add_option("--process", command->where.process, "One that `drom ps` lists")
        ->type_name("NAME|PID");
    verb->add_option("--ca-file", command->where.ca_file, "The authority of an https:// port");
    if (verb != show) verb->add_option("name", command->name, "As `list` shows it")->required();
  }
  show->add_flag("--json", command->json, "Prints JSON");
  close->add_flag("--hold", command->hold, "Stays closed whatever fails, until the next `close`");
  show->callback([command, &exit_code] { exit_code = list_breakers(*command); });
  open->callback([command, &exit_code] { exit_code = set_state(*command, "held open"); });
  close->callback([command, &exit_code] {
    exit_code = set_state(*command, command->hold ? "held closed" : "closed");
  });
}

}  // namespace drom::cli
