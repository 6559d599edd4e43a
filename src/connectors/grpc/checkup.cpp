// What `drom doctor` checks of gRPC: the port and certificate of a source, and that a target accepts
// connections. It makes no call.
#include "connectors/grpc/ends.hpp"
#include "net/stream/port_checkup.hpp"
#include "net/stream/tls_checkup.hpp"

namespace drom::grpc {
namespace {

async<> examine_transport(Shard shard, Options options, EndpointUse use, Findings& out) {
  const Transport& transport = options.transport;
  http::Target target{transport.tls, transport.host, static_cast<uint16_t>(transport.port)};
  if (skips_computed_host(target.host, out)) co_return;
  std::erase_if(target.host, [](char c) { return c == '[' || c == ']'; });
  Result<net::TlsContext> tls = net::TlsContext();
  if (transport.tls) tls = http::make_client_tls(options.files);
  if (!tls) co_return out.cannot_connect(tls.error());
  if (use == EndpointUse::source) {
    boost::system::error_code is_name;  // gRPC resolves it
    boost::asio::ip::make_address(target.host, is_name);
    net::check_port(is_name ? "localhost" : target.host, target.port, "the port of the URI", out);
    if (*tls)
      net::check_validity(SSL_CTX_get0_certificate((*tls)->native_handle()),
                          "the certificate '" + options.files.certificate_file + "'", out);
    co_return;
  }
  constexpr unsigned char kHttp2[] = {2, 'h', '2'};
  if (*tls) SSL_CTX_set_alpn_protos((*tls)->native_handle(), kHttp2, sizeof kHttp2);
  const Result<void> reached = co_await net::try_server(shard, target, *tls, out);
  if (!reached) out.missed = {target.host, target.port};
  if (reached)
    out.ok(*tls ? "accepts TLS connections; no request was sent"
                : "accepts connections; no request was sent");
  else
    out.cannot_connect(reached.error());
}

}  // namespace

DoctorCheck transport_check(const Shard& shard, const Options& options, EndpointUse use) {
  const std::string address = options.transport.address();
  return {"grpc " + address + options.files.id(),
          std::bind_front(examine_transport, shard, options, use),
          use == EndpointUse::source ? "grpc server" : "grpc://" + address};
}

}  // namespace drom::grpc
