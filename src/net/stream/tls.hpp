// TLS contexts (TLS 1.2 and later, OpenSSL's safe defaults) and error mapping. Factories run at
// load time and return config errors that name the file. Error mapping runs on the event loop.
#pragma once

#include <boost/asio/ssl/context.hpp>
#include <optional>
#include <string>

#include "drom/base/error.hpp"
#include "net/stream/tls_reload.hpp"

namespace drom::http {

using net::ClientTls;
using net::TlsContext;

// PEM files: the chain starts with the server's own certificate.
Result<TlsContext> make_server_tls(const std::string& certificate_file,
                                   const std::string& key_file);

// New connections use changed files: see net::reloading(), also for `log`.
Result<TlsContext> make_client_tls(const ClientTls& files, Log* log = nullptr);

// Why a handshake with `peer` ("host:port") has failed: `denied` when trying again cannot help (a
// wrong, expired or unknown certificate, no TLS there at all), else `not_connected`.
Error handshake_error(SSL* ssl, const std::string& peer, const boost::system::error_code& ec);

// The error for a TLS alert by which the peer refused us; otherwise nullopt. In TLS 1.3 a client
// certificate is rejected only after the handshake.
std::optional<Error> refused_by_alert(const std::string& peer, const boost::system::error_code& ec);

// A client's TLS context that accepts exactly one certificate, whatever it names. Load time.
Result<TlsContext> pinned_tls(const std::string& file);

}  // namespace drom::http
