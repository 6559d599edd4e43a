// The TLS options of all clients: declared and read here, under the names that each client has.
// Load time.
#pragma once

#include "drom/config/config.hpp"

namespace boost::asio::ssl {
class context;
}

namespace drom::net {

using TlsContext = std::shared_ptr<boost::asio::ssl::context>;

// A client's trust settings and identity.
struct ClientTls {
  std::string ca_file;           // empty: the system's authorities
  bool trust_all = false;        // disables all verification
  std::string certificate_file;  // empty: no client certificate
  std::string key_file;
  std::string key_password;  // secret; empty: the key is not encrypted

  // Equal ids mean equivalent contexts. Contains no secrets.
  std::string id() const;
  // For a server that must not see the certificate.
  void drop_identity() { certificate_file = key_file = key_password = ""; }
  bool has_files() const { return !ca_file.empty() || !certificate_file.empty(); }
  bool has_half_a_pair() const { return certificate_file.empty() != key_file.empty(); }
  bool operator==(const ClientTls&) const = default;
};

// A client's own names. It accepts the default names too. Null: it has no such option.
struct TlsNames {
  const char* ca = "caFile";
  const char* certificate = "certificateFile";
  const char* key = "keyFile";
  const char* password = "keyPassword";
};
inline constexpr TlsNames kSslLocationNames{"sslCaLocation", "sslCertificateLocation",
                                            "sslKeyLocation", "sslKeyPassword"};

void add_tls_options(std::vector<OptionSpec>& options, const TlsNames& names = {});
// Changes only what `config` gives, so an endpoint can be read over its bean. Errors: config.
Result<void> read_tls(const Config& config, ClientTls& out, const TlsNames& names = {});

}  // namespace drom::net
