// One connection to a mail server, on libcurl. It stays open between mails. Every call blocks, so
// a Lane makes them.
#pragma once

#include <atomic>
#include <string>
#include <vector>

#include "credentials/source.hpp"
#include "net/stream/target.hpp"
#include "net/stream/tls_options.hpp"

namespace drom::smtp {

struct Server {
  http::Target target;  // `tls`: from the first byte
  std::string user;     // of its address; an option wins
  bool starts_tls = false;
  net::ClientTls tls;
  std::string mechanisms;  // as libcurl writes them: AUTH=PLAIN;AUTH=LOGIN
  bool with_token = false;
  bool sends_partial = false;
  milliseconds connect_timeout{0}, timeout{0};

  std::string url() const { return (target.tls ? "smtps://" : "smtp://") + target.place(); }
  // Equal for servers with the same settings.
  std::string id() const;
};

struct Submission {
  credentials::Credential login;
  std::string sender;
  std::vector<std::string> recipients;  // none: it only connects and logs in
  std::string text;
  std::atomic<bool> abandoned = false;  // any thread sets it; submit() then ends within a second
};

struct Refusal {
  std::string address, reply;
};

struct Submitted {
  Result<void> result;
  std::vector<Refusal> refused;
  bool in_doubt = false;  // it has failed, but the server may have taken the mail
};

class Session {
 public:
  explicit Session(Server server) : server_(std::move(server)) {}
  ~Session() { close(); }
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Errors: not_connected, denied, transient, timeout, rejected.
  Submitted submit(const Submission& submission);

 private:
  void close();  // does not wait

  Server server_;
  void* curl_ = nullptr;
};

}  // namespace drom::smtp
