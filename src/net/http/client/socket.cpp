#include "net/http/client/socket.hpp"

#include <array>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

#include "net/http/wire/answer_frame.hpp"

namespace drom::http {

namespace asio = boost::asio;
namespace {
using ErrorCode = boost::system::error_code;
}  // namespace

async<ErrorCode> Wire::write(std::string_view head, std::string_view piece, bool chunked) {
  const BodyPiece framed(piece, chunked);
  const auto body = framed.buffers();
  const std::array<asio::const_buffer, 4> buffers{asio::buffer(head.data(), head.size()), body[0],
                                                  body[1], body[2]};
  ErrorCode ec;
  if (tls)
    co_await asio::async_write(*tls, buffers, asio::redirect_error(asio::use_awaitable, ec));
  else
    co_await asio::async_write(socket, buffers, asio::redirect_error(asio::use_awaitable, ec));
  co_return ec;
}

void Wire::close() {
  ErrorCode ignored;  // close errors cannot be handled
  socket.close(ignored);
}

}  // namespace drom::http
