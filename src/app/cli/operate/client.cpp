#include "app/cli/operate/client.hpp"

#include <filesystem>
#include <set>

#include "app/cli/operate/words.hpp"
#include "config/secrets.hpp"
#include "drom/base/json.hpp"
#include "rt/environment.hpp"

namespace drom::cli::operate {
namespace {

using Clients = std::vector<std::unique_ptr<Client>>;
using Processes = std::vector<admin::LocalEngine>;

std::string names_of(const Processes& processes) {
  std::string out;
  for (const admin::LocalEngine& process : processes)
    out += (out.empty() ? "" : ", ") + process.name + " (pid " + std::to_string(process.pid) +
           ", in " + process.folder + ")";
  return out;
}

std::unique_ptr<Client> by_address(const Where& where, int& exit_code) {
  std::string url = where.url;
  if (url.ends_with('/')) url.pop_back();
  const std::string token = environment_variable("DROM_MANAGEMENT_TOKEN").value_or("");
  if (!token.empty() || !where.needs_token) return remote_client(url, token, where.ca_file);
  for (const admin::LocalEngine& process : admin::local_engines())
    if (process.url == url) return local_client(process);
  exit_code = fail(Error(ErrorKind::config, "there is no token for " + mask_secrets(url),
                         "set DROM_MANAGEMENT_TOKEN to the token of that process"));
  return nullptr;
}

// The source that --url or route files name.
std::unique_ptr<Client> named_source(const Where& where, int& exit_code) {
  std::unique_ptr<Client> out =
      where.is_port() ? by_address(where, exit_code) : offline_client(where, exit_code);
  if (!out) return nullptr;
  std::string title = mask_url(where.url);
  if (!title.empty()) out->flags = " --url " + (title == where.url ? shell_word(title) : "URL");
  for (const std::string& file : where.routes.files) {
    title += (title.empty() ? "" : ", ") + file;
    out->flags += " --routes " + shell_word(file);
  }
  for (const std::string& define : where.routes.defines)
    out->flags += " -D " + shell_word(mask_secrets(define));
  if (!where.ca_file.empty()) out->flags += " --ca-file " + shell_word(where.ca_file);
  out->title = printable(title);
  return out;
}

// True if all have the same stores, and one of them sees all the others in its databases.
bool are_twins(const Processes& processes) {
  std::set<std::set<std::string>> stores;
  bool shared = false;
  for (const admin::LocalEngine& process : processes) {
    const std::unique_ptr<Client> client = local_client(process);
    const Result<Answer> own = client->get("stores"), nodes = client->get("nodes");
    if (!own || !nodes) return false;
    std::set<std::string> ids, seen;
    for (const Answer& store : (*own)["stores"].items()) ids.insert(store["id"].text());
    stores.insert(std::move(ids));
    for (const Answer& node : (*nodes)["nodes"].items()) seen.insert(node["url"].text());
    shared |= std::ranges::all_of(processes, [&](const auto& one) {
      return one.pid == process.pid || seen.contains(one.url);
    });
  }
  return shared && stores.size() == 1;
}

bool runs_here(const admin::LocalEngine& process) {
  std::error_code ignored;
  return std::filesystem::equivalent(process.folder, ".", ignored);
}

Result<Processes> chosen_processes(const Where& where, bool only_one) {
  const std::string& wanted = where.process;
  const Processes all = admin::local_engines();
  if (all.empty())
    return Error(ErrorKind::not_connected, "no running drom was found on this machine",
                 std::string(kHowToOpenThePort) +
                     "; or pass --url with its database (shop.db, postgresql://...)");
  Processes out = all;
  std::erase_if(out, [&](const admin::LocalEngine& process) {
    return !wanted.empty() && wanted != process.name && wanted != std::to_string(process.pid);
  });
  if (out.empty())
    return Error(ErrorKind::not_connected, "--process: there is no process '" + wanted + "'",
                 "these run: " + names_of(all));
  if (!only_one || out.size() == 1) return out;
  Processes here = out;
  std::erase_if(here, std::not_fn(runs_here));
  if (here.size() == 1) return here;
  if (here.empty()) here = out;
  if (where.any_twin && are_twins(here)) return Processes{here.front()};
  return Error(ErrorKind::config, "several processes run: " + names_of(out),
               "choose one with --process NAME or --process PID");
}

Clients connect_to(const Where& where, bool only_one, int& exit_code) {
  Clients out;
  const bool has_files = !where.routes.files.empty();
  if (int{has_files} + int{!where.url.empty()} + int{!where.process.empty()} > 1) {
    exit_code = fail(Error(ErrorKind::config, "--url, --process and route files exclude each other",
                           "pass one of them"));
  } else if (has_files || !where.url.empty()) {
    if (std::unique_ptr<Client> named = named_source(where, exit_code))
      out.push_back(std::move(named));
  } else if (const Result<Processes> processes = chosen_processes(where, only_one)) {
    const bool alone = admin::local_engines().size() == 1;
    for (const admin::LocalEngine& process : *processes) {
      out.push_back(local_client(process));
      if (!alone) out.back()->flags = " --process " + std::to_string(process.pid);
    }
    if (only_one && where.process.empty() && where.names_choice)
      note("asking " +
           (runs_here(processes->front()) ? out.front()->title : printable(names_of(*processes))));
  } else {
    exit_code = fail(processes.error());
  }
  return out;
}

}  // namespace

Result<Answer> Client::get(const std::string& path, Query query) {
  return ask({.path = path, .query = std::move(query)});
}

Result<Answer> Client::post(const std::string& path, Object order) {
  return ask({.method = "POST", .path = path, .body = to_json(Value(std::move(order)))});
}

Result<Answer> Client::ask(const admin::ApiRequest& request) {
  const Result<admin::ApiReply> reply = send(request);
  if (!reply) return reply.error();
  const Result<Value> json = parse_json(reply->json);
  const Answer answer = json ? Answer(*json) : Answer();
  if (reply->status / 100 == 2 && answer.value().is_object()) return answer;
  const Answer problem = answer["error"];
  if (problem["message"].missing())
    return Error(
        ErrorKind::rejected,
        title + " answered " + std::to_string(reply->status) + ", not as the admin API does",
        "--url must name the management port of a drom that has this command");
  Error error(ErrorKind::rejected, problem["message"].text(),
              reply->status == 401 ? "set DROM_MANAGEMENT_TOKEN to the token of that process"
                                   : problem["hint"].text());
  if (reply->status == 404) error.reason = ErrorReason::missing;
  return error;
}

Clients connect_all(const Where& where, int& exit_code) {
  return connect_to(where, false, exit_code);
}

std::unique_ptr<Client> connect_one(const Where& where, int& exit_code) {
  Clients found = connect_to(where, true, exit_code);
  return found.empty() ? nullptr : std::move(found.front());
}

}  // namespace drom::cli::operate
