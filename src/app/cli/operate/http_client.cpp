// The admin API over HTTP. It uses no proxy and follows no redirect, so a token goes to one address.
#include <filesystem>

#include "app/cli/operate/client.hpp"
#include "app/cli/operate/words.hpp"
#include "net/http/client/connection.hpp"
#include "net/http/wire/http_text.hpp"
#include "net/http/wire/url.hpp"
#include "net/stream/tls.hpp"

namespace drom::cli::operate {
namespace {

constexpr uint64_t kAnswerBytesMax = uint64_t{256} << 20U;

struct Port {
  std::string url;
  std::string token;
  std::string ca_file;
  // `ca_file` is the server's own certificate. A local process is reached by an address that this
  // seldom names, and its authority can be unknown here.
  bool pinned = false;
};

class PortClient final : public Client {
 public:
  explicit PortClient(Port port) : port_(std::move(port)) {}
  Engine& engine() override { return engine_; }

 private:
  Result<void> prepare() {
    const Result<http::Url> url = http::parse_url(port_.url);
    if (!url)
      return Error(ErrorKind::config, "--url: " + url.error().what, "write http://HOST:PORT");
    if (has_header_injection(port_.token))
      return Error(ErrorKind::config, "DROM_MANAGEMENT_TOKEN has a line break");
    way_.target = url->target;
    if (way_.target.tls) {
      http::ClientTls files;
      files.ca_file = port_.ca_file;
      const Result<http::TlsContext> tls =
          port_.pinned ? http::pinned_tls(port_.ca_file) : http::make_client_tls(files);
      if (!tls) return tls.error();
      way_.tls = *tls;
    }
    base_ = url->path + (url->path.ends_with('/') ? "" : "/");
    return {};
  }

  http::WireRequest wire_form(const admin::ApiRequest& request) const {
    http::WireRequest out;
    out.head = request.method + " " + base_ +
               (request.path.starts_with('/') ? request.path.substr(1) : "api/v1/" + request.path);
    char separator = '?';
    for (const auto& [name, value] : request.query)
      out.head += std::exchange(separator, '&') + name + "=" + http::encode_query(value);
    out.head += " HTTP/1.1\r\nHost: " + way_.target.authority() + "\r\nAuthorization: Bearer " +
                port_.token + "\r\n";
    if (!request.body.empty()) {
      out.head += "Content-Type: application/json\r\nContent-Length: " +
                  std::to_string(request.body.size()) + "\r\n";
      out.body = Value(request.body);
    }
    out.head += "\r\n";
    return out;
  }

  async<> transfer(const http::WireRequest& request, Result<http::Response>& out) {
    http::Connection connection(engine_.io(), sweep_);
    const Result<void> connected = co_await connection.connect(way_, engine_.clock(), patience);
    if (!connected) {
      out = connected.error();
      co_return;
    }
    out = co_await connection.exchange(request, patience, patience, kAnswerBytesMax);
    connection.close();
  }

  Result<admin::ApiReply> send(const admin::ApiRequest& request) override {
    if (base_.empty())
      if (const Result<void> prepared = prepare(); !prepared) return prepared.error();
    const http::WireRequest wire = wire_form(request);
    Result<http::Response> response = Error();
    engine_.run_now(transfer(wire, response));
    if (response) return admin::ApiReply{response->status, std::move(response->body)};
    const bool distrusted = response.error().kind == ErrorKind::denied;
    if (distrusted && port_.pinned)
      response.error().what = "its certificate is not the one in " + port_.ca_file;
    return Error(
        ErrorKind::not_connected, title + " cannot be asked: " + response.error().what,
        distrusted
            ? "--url https://HOST:PORT --ca-file FILE names the authority to trust"
            : "the process needs --management-port; --url with its database shows the stored work without it");
  }

  Port port_;
  Engine engine_{EngineOptions()};
  http::Sweep sweep_{engine_.io(), engine_.clock(), milliseconds(250)};
  http::Way way_;
  std::string base_;  // empty: not prepared
};

}  // namespace

std::unique_ptr<Client> local_client(const admin::LocalEngine& process) {
  const std::filesystem::path certificate =
      std::filesystem::path(process.folder) / process.certificate;
  auto out = std::make_unique<PortClient>(Port{process.url, process.token, certificate, true});
  out->title = printable(process.name) + " (pid " + std::to_string(process.pid) + ")";
  return out;
}

std::unique_ptr<Client> remote_client(const std::string& url, const std::string& token,
                                      const std::string& ca_file) {
  return std::make_unique<PortClient>(Port{url, token, ca_file});
}

}  // namespace drom::cli::operate
