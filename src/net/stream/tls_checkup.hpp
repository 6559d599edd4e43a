// What `drom doctor` checks of certificates, and of a server that is only connected to. Event loop
// thread.
#pragma once

#include "net/stream/connection.hpp"
#include "spi/checkup.hpp"

namespace drom::net {

// Reports a certificate that is not valid now or ends soon. `name` says whose it is; null is fine.
void check_validity(const X509* certificate, const std::string& name, Findings& out);
// The same for both certificates of a connection that has finished its handshake.
void check_certificates(const Wire& wire, Findings& out);
// Connects, with TLS if `tls` is set, and sends nothing else.
async<Result<void>> try_server(Shard shard, http::Target target, TlsContext tls, Findings& out);

}  // namespace drom::net
