#include "net/http/server/server_checkup.hpp"

#include "net/stream/port_checkup.hpp"
#include "net/stream/tls_checkup.hpp"

namespace drom::http {
namespace {

async<> examine_server(ServerSettings settings, Log& log, Findings& out) {
  net::check_port(settings.host, settings.port, settings.properties + ".port", out);
  if (settings.tls.certificate.empty()) co_return;
  const Result<TlsContext> tls = make_server_context(settings.tls, log);
  if (tls)
    net::check_validity(SSL_CTX_get0_certificate((*tls)->native_handle()),
                        "the certificate '" + settings.tls.certificate + "'", out);
  else
    out.error(ailment::kCertificate, tls.error().what, tls.error().hint);
}

}  // namespace

DoctorCheck server_check(const ServerSettings& settings, Log& log) {
  return {.run = std::bind_front(examine_server, settings, std::ref(log)),
          .subject = settings.name + " server"};
}

}  // namespace drom::http
