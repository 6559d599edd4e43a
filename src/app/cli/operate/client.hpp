// The client of the admin API, by HTTP or inside the command's own process. Every call blocks.
#pragma once

#include <map>
#include <memory>

#include "admin/api.hpp"
#include "admin/runtime_file.hpp"
#include "app/cli/offline_engine.hpp"
#include "app/cli/operate/answer.hpp"

namespace drom::cli::operate {

using Query = std::map<std::string, std::string>;

class Client {
 public:
  virtual ~Client() = default;
  Result<Answer> get(const std::string& path, Query query = {});
  Result<Answer> post(const std::string& path, Object order);
  // A page of the management port outside the API, such as "/health/live".
  Result<admin::ApiReply> probe(const std::string& path, const std::string& body = "") {
    return send({.method = body.empty() ? "GET" : "POST", .path = path, .body = body});
  }
  virtual Engine& engine() = 0;
  void pause(milliseconds duration) { engine().run_now(engine().clock().sleep(duration)); }

  std::string title;  // "orders (pid 4242)", "shop.db"; printable, and without a password
  std::string flags;  // those that select it again, each after a space; for hints
  milliseconds patience{30'000};  // for one answer

 private:
  virtual Result<admin::ApiReply> send(const admin::ApiRequest& request) = 0;
  Result<Answer> ask(const admin::ApiRequest& request);
};

// A process of this user, at the address and with the token of its runtime file.
std::unique_ptr<Client> local_client(const admin::LocalEngine& process);
// A management port. An empty `ca_file` means the system's authorities.
std::unique_ptr<Client> remote_client(const std::string& url, const std::string& token,
                                      const std::string& ca_file);

// Whom a command asks. Without any of these, it is a process on this machine.
struct Where {
  bool is_port() const { return url.starts_with("http://") || url.starts_with("https://"); }
  bool is_database() const { return !url.empty() && !is_port(); }

  std::string url;      // a database, or a management port
  std::string process;  // a name or a pid
  FileOptions routes;
  std::string ca_file;
  bool all_schemas = false;   // of the database at `url`
  AddStores stores;           // of that database; null: all that it holds
  bool adds_tenants = false;  // to these `stores`
  bool each_tenant = false;   // see OfflineEngine::add_other_schemas()
  bool needs_token = true;    // false: a port at `url` gets that of the environment, or none
  bool names_choice = true;   // says on standard error which process it has chosen
  bool any_twin = false;      // of several processes with the same stored work, any can answer
};
inline constexpr const char* kHowToOpenThePort =
    "a process is found if this user has started it with --management-port PORT";

// Empty or null: the error has been printed.
std::unique_ptr<Client> offline_client(const Where& where, int& exit_code);
std::vector<std::unique_ptr<Client>> connect_all(const Where& where, int& exit_code);
// Of several processes, the one that runs in the working directory.
std::unique_ptr<Client> connect_one(const Where& where, int& exit_code);

}  // namespace drom::cli::operate
