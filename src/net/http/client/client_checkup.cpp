#include "net/http/client/client_checkup.hpp"

#include "net/stream/tls_checkup.hpp"

namespace drom::http {
namespace {

async<> examine_service(HttpClient& client, ClientOptions options,
                        std::function<async<>(Findings&)> login, Findings& out) {
  if (skips_computed_host(options.target.host, out)) co_return;
  const Result<std::unique_ptr<Connection>> connection = co_await client.connect_only(options);
  if (connection) {
    net::check_certificates((*connection)->wire(), out);
    (*connection)->close();
    out.ok(options.target.tls ? "accepts TLS connections; no request was sent"
                              : "accepts connections; no request was sent");
  } else {
    if (connection.error().kind == ErrorKind::not_connected && !options.asks_proxy())
      out.missed = {options.target.host, options.target.port};
    out.cannot_connect(connection.error());
  }
  if (options.target.tls && options.tls.trust_all)
    out.warning(ailment::kCertificate, "trustAllCertificates is set, so anybody can pose as it",
                "name its authority with caFile instead");
  if (login) co_await login(out);
}

}  // namespace

DoctorCheck client_check(BuildContext& context, const ClientOptions& options,
                         std::function<async<>(Findings&)> login, Location where) {
  const std::string url =
      (options.target.tls ? "https://" : "http://") + options.target.authority();
  std::string server = url + options.tls.id() + (options.target.public_only ? "public" : "");
  if (options.proxy) server += options.proxy->name();
  return {server,
          std::bind_front(examine_service, std::ref(HttpClient::of(context)), options,
                          std::move(login)),
          url, std::move(where)};
}

}  // namespace drom::http
