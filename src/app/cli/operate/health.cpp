// `drom health`: the probes of the management port as an exit code, for images without curl.
#include <cstdio>

#include "app/cli/operate/commands.hpp"
#include "app/cli/operate/words.hpp"
#include "drom/base/json.hpp"
#include "rt/environment.hpp"

namespace drom::cli::operate {
namespace {

constexpr milliseconds kProbePatience{3000};

// The probes need no token. A process on a read-only file system has no runtime file.
std::unique_ptr<Client> probed_process(Where where) {
  where.names_choice = false;  // probes compare the whole output
  std::string url = where.url;
  const std::string port = environment_variable("DROM_MANAGEMENT_PORT").value_or("");
  if (url.empty() && where.process.empty() && !port.empty() && admin::local_engines().empty())
    url = "http://127.0.0.1:" + port;
  int ignored = kOk;
  if (url.empty()) return connect_one(where, ignored);
  std::unique_ptr<Client> out = remote_client(url, "", where.ca_file);
  out->title = "the process";
  return out;
}

}  // namespace

// Docker reserves the exit code 2, so every failure is 1.
int show_health(const Where& where, bool ready) {
  const std::unique_ptr<Client> client = probed_process(where);
  if (!client) return kFailed;
  client->patience = kProbePatience;
  const Result<admin::ApiReply> reply = client->probe(ready ? "/health/ready" : "/health/live");
  if (reply && reply->status == 200) {
    std::puts("UP");
    return kOk;
  }
  std::string why = reply ? "" : "; " + reply.error().what;
  if (const Result<Value> page = parse_json(reply ? reply->json : ""))
    for (const Answer& check : Answer(*page)["checks"].items())
      if (check["status"].text() != "UP")
        why += "; " + check["name"].text() + ": " + check["data"]["why"].text();
  if (why.empty()) why = "; the answer is " + std::to_string(reply->status);
  std::printf("DOWN: %s\n", printable(why.substr(2)).c_str());
  return kFailed;
}

}  // namespace drom::cli::operate
