// One connection of a client: reads requests one after another, finds their route, writes their
// responses in order. Kept alive by its pending operation or by the request that a route is
// processing. Event loop thread only.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <memory>

#include "net/http/server/request_stream.hpp"
#include "net/http/server/server.hpp"

namespace drom::http {

class Session : public Responder, public RequestSource {
 public:
  // Closes now if idle, else after the response. Called when the server stops.
  virtual void drain() = 0;
  virtual void close() = 0;
  // True if a response was sent and no new request has begun.
  virtual bool idle() const = 0;
  // True while a response of `route` is being written. Null matches any response.
  virtual bool writes(const Route* route) const = 0;

 private:
  friend class HttpServer;
  size_t place_ = 0;         // in the server's list
  uint64_t idle_since_ = 0;  // the server's response count when it became idle
  size_t answer_bytes_ = 0;  // buffered, not yet sent
  uint64_t answer_since_ = 0;
};

// Starts a session on a fresh connection; with TLS the handshake comes first.
void start_session(std::shared_ptr<HttpServer> server, boost::asio::ip::tcp::socket socket,
                   const TlsContext& tls);

}  // namespace drom::http
