// One connection of a client: reads requests one after another, finds their route, writes their
// answers in order. Kept alive by its pending operation or by the request that a route works on.
// Shard thread only.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <memory>

#include "net/http/server/request_stream.hpp"
#include "net/http/server/server.hpp"

namespace drom::http {

class Session : public Responder, public RequestSource {
 public:
  // The server is stopping: ends now when idle, else after the answer.
  virtual void drain() = 0;
  virtual void close() = 0;
  // Has had an answer, and says nothing.
  virtual bool idle() const = 0;
  // An answer of `route` is under way; null: of any, or of none.
  virtual bool writes(const Route* route) const = 0;

 private:
  friend class HttpServer;
  size_t place_ = 0;         // in the server's list
  uint64_t idle_since_ = 0;  // counts the answers of the server
  size_t answer_bytes_ = 0;  // in memory, on their way
  uint64_t answer_since_ = 0;
};

// Starts a session on a fresh connection; with TLS the handshake comes first.
void start_session(std::shared_ptr<HttpServer> server, boost::asio::ip::tcp::socket socket,
                   const TlsContext& tls);

}  // namespace drom::http
