// Resolves host names. A lookup can be slow and cannot be interrupted, so each name gets a separate
// thread: an unresponsive name server blocks neither other lookups nor process exit. One instance
// per io_context. Event loop thread only.
#pragma once

#include <boost/asio/execution_context.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "drom/base/error.hpp"
#include "drom/rt/async.hpp"
#include "drom/rt/clock.hpp"

namespace drom {

using Endpoints = std::vector<boost::asio::ip::tcp::endpoint>;

class Names final : public boost::asio::execution_context::service {
 public:
  static inline boost::asio::execution_context::id id;
  explicit Names(boost::asio::execution_context& io);
  ~Names() override;

  // The addresses have no port. Concurrent calls for one name share a lookup. Errors:
  // not_connected.
  async<Result<Endpoints>> find(Clock& clock, std::string host, milliseconds timeout);

  // Runs on the lookup threads. Tests replace it.
  std::function<Result<Endpoints>(const std::string& host)> ask;

 private:
  struct Question;
  struct Link;

  void shutdown() override;
  void start(const std::string& host);
  void answered(const std::string& host, Result<Endpoints> addresses);

  std::shared_ptr<Link> link_;  // shared with the lookup threads
  std::map<std::string, std::shared_ptr<Question>> open_;
};

}  // namespace drom
