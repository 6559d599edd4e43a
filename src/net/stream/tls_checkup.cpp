#include "net/stream/tls_checkup.hpp"

#include <openssl/x509.h>

namespace drom::net {
namespace {

constexpr int kRenewalDays = 14;
constexpr milliseconds kTrialTimeout{5000};

}  // namespace

void check_validity(const X509* certificate, const std::string& name, Findings& out) {
  if (!certificate) return;
  int days = 0;
  int seconds = 0;
  ASN1_TIME_diff(&days, &seconds, nullptr, X509_get0_notAfter(certificate));
  if (X509_cmp_current_time(X509_get0_notBefore(certificate)) > 0)
    out.error(ailment::kCertificate, name + " is not valid yet", "check the clock of this machine");
  else if (days < 0 || seconds < 0)
    out.error(ailment::kCertificate, name + " has expired", "renew it");
  else if (days < kRenewalDays)
    out.warning(ailment::kCertificate,
                name + " expires in " + std::to_string(days * 24 + seconds / 3600) + " hours",
                "renew it");
}

void check_certificates(const Wire& wire, Findings& out) {
  if (!wire.tls) return;
  const SSL* const ssl = wire.tls->native_handle();
  check_validity(SSL_get0_peer_certificate(ssl), "the certificate of the server", out);
  check_validity(SSL_get_certificate(ssl), "the client certificate", out);
}

async<Result<void>> try_server(Shard shard, http::Target target, TlsContext tls, Findings& out) {
  const auto wire = std::make_shared<Wire>(shard.io);
  ConnectPlan plan{target, tls, shard.clock.steady() + kTrialTimeout, nullptr};
  plan.unreachable = [place = target.place()](const boost::system::error_code& ec) {
    return Error(ErrorKind::not_connected, "cannot connect to " + place + ": " + ec.message());
  };
  Result<void> connected = co_await connect_socket(wire, shard.clock, plan);
  if (connected && tls) connected = co_await start_tls(wire, shard.clock, plan);
  if (connected) check_certificates(*wire, out);
  wire->close();
  co_return connected;
}

}  // namespace drom::net
