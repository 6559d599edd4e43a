// `drom breaker`: a client of the management server of a running process.
#include <CLI/CLI.hpp>
#include <cstdio>

#include "app/cli/common.hpp"
#include "app/cli/outbox_print.hpp"
#include "drom/base/json.hpp"
#include "net/http/client/client.hpp"
#include "net/http/wire/url.hpp"
#include "observe/spd_log.hpp"
#include "rt/environment.hpp"

namespace drom::cli {
namespace {

struct BreakerCommand {
  std::string url = "http://127.0.0.1:9876";
  std::string name;
  bool json = false;
  bool hold = false;
};

async<> send_command(http::HttpClient& client, const http::ClientOptions& options,
                     const http::WireRequest& request, Result<http::Response>& out) {
  out = co_await client.send(options, request);
  co_await client.stop();
}

// Posts the order if there is one. Returns the body of a 200.
Result<std::string> ask(const std::string& address, const std::string& page,
                        const std::string& order) {
  Result<http::Url> url = http::parse_url(address);
  if (!url) return Error(ErrorKind::config, "--url: " + url.error().what, "write http://HOST:PORT");
  if (url->path.ends_with('/')) url->path.pop_back();
  http::WireRequest request;
  request.head = (order.empty() ? "GET " : "POST ") + url->path + page +
                 " HTTP/1.1\r\nHost: " + url->target.authority() + "\r\n";
  if (!order.empty()) {
    const std::string token = environment_variable("DROM_MANAGEMENT_TOKEN").value_or("");
    if (has_header_injection(token))
      return Error(ErrorKind::config, "DROM_MANAGEMENT_TOKEN has a line break");
    request.head +=
        "Authorization: Bearer " + token +
        "\r\nContent-Type: application/json\r\nContent-Length: " + std::to_string(order.size()) +
        "\r\n";
    request.body = Value(order);
  }
  request.head += "\r\n";
  http::ClientOptions options;
  options.target = url->target;
  Engine engine{EngineOptions()};
  Result<http::Response> response = Error();
  engine.run_now(send_command(http::HttpClient::of(engine.context()), options, request, response));
  if (!response)
    return Error(response.error().kind, response.error().what,
                 "start the process with --management-port, and name that port in --url");
  if (response->status == 200) return std::move(response->body);
  return Error(ErrorKind::rejected, url->target.place() + " answered " +
                                        std::to_string(response->status) + ": " +
                                        response->body.substr(0, 300));
}

int report(const Error& error) {
  std::fprintf(stderr, "error: %s\n", escape_controls(error.what).c_str());
  if (!error.hint.empty()) std::fprintf(stderr, "hint: %s\n", error.hint.c_str());
  return error.kind == ErrorKind::config ? kUsage : kFailed;
}

int list_breakers(const BreakerCommand& command) {
  const Result<std::string> body = ask(command.url, "/breakers", "");
  if (!body) return report(body.error());
  const Result<Value> breakers = parse_json(*body);
  if (!breakers || !breakers->is_list() ||
      !std::ranges::all_of(*breakers->as_list(), &Value::is_object))
    return report(Error(ErrorKind::data, "the answer is no list of breakers",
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
  const Result<std::string> body =
      ask(command.url, "/breakers/state", to_json(Value(std::move(order))));
  if (!body) return report(body.error());
  std::printf("%s\n", escape_controls(*body).c_str());
  return kOk;
}

}  // namespace

void add_breaker(CLI::App& app, int& exit_code) {
  auto* group = app.add_subcommand(
      "breaker", "Shows, opens and closes the circuit breakers of a running process");
  group->require_subcommand(1);
  group->footer(
      "Examples:\n"
      "  drom breaker list --url http://127.0.0.1:9876\n"
      "  drom breaker open payments\n\n"
      "The process needs --management-port. To open and close, both it and this command need the\n"
      "same DROM_MANAGEMENT_TOKEN in the environment.\n\n"
      "Exit codes: 0, 1 the process is unreachable or refuses, 64 wrong call.");
  const auto command = std::make_shared<BreakerCommand>();
  auto* show = group->add_subcommand("list", "Shows each breaker's state and the reason");
  auto* open = group->add_subcommand("open", "Refuses all calls until `close` or a restart");
  auto* close = group->add_subcommand("close", "Admits calls and judges them anew");
  for (CLI::App* verb : {show, open, close}) {
    verb->add_option("--url", command->url, "The management server")->capture_default_str();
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
