// The socket of a client connection, plain or TLS. It outlives the connection while an operation is
// pending on it. Event loop thread only.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <memory>
#include <string_view>

#include "drom/rt/async.hpp"

namespace drom::http {

struct Wire {
  explicit Wire(boost::asio::io_context& io) : socket(io) {}

  // The head goes with the first piece of the body. Chunks: RFC 9112, 7.1; an empty one is the
  // last.
  async<boost::system::error_code> write(std::string_view head, std::string_view piece,
                                         bool chunked);
  void close();

  boost::asio::ip::tcp::socket socket;
  std::unique_ptr<boost::asio::ssl::stream<boost::asio::ip::tcp::socket&>> tls;  // null: plain
};

}  // namespace drom::http
