// An AMQP 1.0 client connection: Qpid Proton's protocol engine on our socket, with TLS, SASL and
// heartbeats. It is opened once; to reconnect, make a new one. Its time limits run on real time,
// and virtual time does not run ahead while it awaits the peer. Event loop thread only.
#pragma once

#include "credentials/login.hpp"
#include "drom/spi/build_context.hpp"
#include "net/amqp/link.hpp"
#include "net/stream/target.hpp"
#include "net/stream/tls_options.hpp"

namespace drom::amqp {

struct ConnectOptions {
  http::Target target;
  net::TlsContext tls;  // http::make_client_tls(); needed by target.tls
  bool verify_host = true;
  bool names_protocol = true;  // false: no password goes to a public address without TLS
  std::string user;
  std::string password;
  credentials::Login login;  // if it changes(), it is asked for the password, and perhaps the user
  // SASL names, separated by spaces. Empty: PLAIN with a user, otherwise ANONYMOUS.
  std::string mechanisms;
  std::string container;              // empty: a unique one of letters, digits and dots
  std::string hostname;               // of the OPEN frame; empty: the target's host
  Data properties;                    // a map with symbols as keys
  milliseconds timeout{60'000};       // of open()
  milliseconds idle_timeout{60'000};  // a silent peer counts as gone; 0: never
};

// What the peer's OPEN frame says.
struct Peer {
  std::string product;
  Data properties;
  std::vector<std::string> capabilities;
  bool offers(std::string_view capability) const;
};

// The caller keeps a connection alive while it waits on it. The socket closes when the connection
// and all its links are destroyed.
class Connection {
 public:
  virtual ~Connection() = default;
  // Errors: not_connected, denied (login, certificate), config (no library).
  virtual async<Result<void>> open() = 0;
  virtual const Peer& peer() const = 0;
  // Why the connection has ended; null before that.
  virtual const Error* failure() const = 0;
  // True if it has ended because the peer stopped answering.
  virtual bool went_silent() const = 0;
  // Waits for the peer's answer. Calls can overlap. A refusal has its condition in Error::type.
  virtual async<Result<std::shared_ptr<Link>>> attach(LinkOptions options) = 0;
  // Writes the pending settlements and waits a few seconds for the peer to close too.
  virtual async<> close() = 0;
  // Drops the socket. Every wait ends with not_connected, also that of open().
  virtual void abort() = 0;
};

std::shared_ptr<Connection> make_connection(const Shard& shard, ConnectOptions options);

}  // namespace drom::amqp
