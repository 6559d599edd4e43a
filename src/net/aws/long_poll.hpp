// A connection for requests that the server holds until it has news. It is outside the pool, so it
// takes no connection from the producers, and virtual time does not wait for it. One call at a
// time; event loop thread only.
#pragma once

#include <memory>

#include "drom/spi/build_context.hpp"
#include "net/http/client/client.hpp"

namespace drom::aws {

class LongPoll {
 public:
  explicit LongPoll(const Shard& shard);
  ~LongPoll();

  // Ends the running call, and each later one until resume(), with the error `cancelled`. The
  // server might have answered already.
  void interrupt();
  void resume() { interrupted_ = false; }
  bool interrupted() const { return interrupted_; }
  // Disconnects. No call may be running.
  async<> close();

  // For Client.
  async<Result<http::Response>> send(const http::ClientOptions& options,
                                     const http::WireRequest& request, milliseconds wait);

 private:
  async<Result<void>> connect(const http::ClientOptions& options);

  boost::asio::io_context& io_;
  Clock& clock_;  // real
  http::Sweep sweep_;
  http::Way way_;
  std::unique_ptr<http::Connection> connection_;
  bool interrupted_ = false;
};

}  // namespace drom::aws
