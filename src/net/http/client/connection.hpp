// One connection to a server, plain or TLS: connects, sends a request, reads its answer. Each step
// has a deadline, which closes the connection. Used by one coroutine at a time. Shard thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drom/base/error.hpp"
#include "drom/base/value.hpp"
#include "drom/rt/async.hpp"
#include "drom/rt/body_stream.hpp"
#include "drom/rt/clock.hpp"
#include "net/http/client/proxy.hpp"
#include "net/http/client/socket.hpp"
#include "net/http/client/upload.hpp"
#include "net/http/wire/body_sink.hpp"
#include "net/http/wire/message_reader.hpp"
#include "net/stream/deadline.hpp"
#include "net/stream/target.hpp"
#include "net/stream/tls.hpp"

namespace drom::http {

// How a target is reached.
struct Way {
  Target target;
  TlsContext tls;                      // null: plain
  std::shared_ptr<const Proxy> proxy;  // null: straight
};

// A request as it goes over the wire: `head` ends with the empty line.
struct WireRequest {
  std::string head;
  Value body;                          // null, text or bytes
  std::shared_ptr<BodyStream> source;  // in place of `body`
  BodySink* sink = nullptr;            // for the body of the answer
  // Answers whose body is left on the connection unless it has come with the head: see rest().
  std::function<bool(int status)> streams;
  bool chunked = false;     // the body goes in chunks, as the head says
  bool head_only = false;   // HEAD: the answer has no body
  bool idempotent = false;  // may be sent again when nobody knows whether it arrived
};

class Connection {
 public:
  Connection(boost::asio::io_context& io, Sweep& sweep);
  ~Connection();

  // All of it within `timeout`. Errors: not_connected, denied (a certificate, a proxy that
  // refuses), and those of find_addresses(). `way` stays alive as long as the connection.
  async<Result<void>> connect(const Way& way, Clock& clock, milliseconds timeout);
  // Errors: timeout, transient (ended on the way), rejected (not to be understood, too large).
  // `request` stays alive until the end. `timeout` is for the whole, or for each part of a body
  // that is not in memory; `total` for everything. A complete answer ends the exchange, also when
  // not all of the request has gone.
  async<Result<Response>> exchange(const WireRequest& request, milliseconds timeout,
                                   milliseconds total, uint64_t body_bytes_max);
  // The answer of the last exchange() has more of a body than came with it.
  bool unfinished() const { return rest_.has_value(); }
  std::optional<uint64_t> rest_size() const { return rest_->reader.length(); }
  // The next bytes of it; none at the end, when it is no more unfinished. Errors as of exchange(),
  // and final. The rest of the request is sent meanwhile.
  async<Result<std::string>> rest();
  // After the last of it: whether the connection may be used again.
  bool keep_alive() const { return keep_alive_; }
  // The last exchange() failed before a single byte of an answer.
  bool unanswered() const { return unanswered_; }
  // An idle connection that the other side has ended, or on which it has said something unasked.
  bool stale();
  // Closes by itself when it has been idle for so long; `closed` may destroy it.
  void idle(milliseconds timeout, std::function<void()> closed);
  void close();

 private:
  struct Unsent;
  Unsent write_at_once(const WireRequest& request, boost::system::error_code& ec);
  async<boost::system::error_code> write_small(const Unsent& unsent, bool chunked);
  bool end_upload();
  async<Result<Response>> read(const WireRequest& request, uint64_t body_bytes_max);
  async<size_t> read_some(size_t end, boost::system::error_code& ec);
  Error refusal(const ResponseReader& reader, bool ended) const;
  size_t feed(ResponseReader& reader, size_t end);
  struct Passing;
  async<Result<void>> pass_on(ResponseReader& reader, Passing& passing);
  async<Result<void>> reach(const Target& target, Clock& clock, SteadyTime end);
  async<Result<void>> tunnel(const Way& way);
  async<Result<void>> handshake(const Way& way);
  Error failure(const std::string& doing, const boost::system::error_code& ec) const;
  void expired();

  boost::asio::io_context& io_;
  std::shared_ptr<Wire> wire_;
  std::string peer_;  // "host:port", for errors
  std::function<void()> on_idle_;
  Deadline deadline_;
  Patience patience_;  // of an exchange
  bool expired_ = false;
  bool unanswered_ = false;
  std::shared_ptr<Upload> upload_;  // null: nothing is on its way
  std::vector<char> input_;
  struct Rest {
    ResponseReader reader;
    size_t end;  // of what waits in input_
  };
  std::optional<Rest> rest_;
  bool keep_alive_ = false;
};

}  // namespace drom::http
