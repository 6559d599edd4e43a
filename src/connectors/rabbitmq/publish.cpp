// The publishes of a Connection. librabbitmq makes three system calls for each message, so small
// ones are encoded here and leave together.
#include <poll.h>
#include <sys/socket.h>

#include <cerrno>

#include "base/byte_order.hpp"
#include "connectors/rabbitmq/connection.hpp"

namespace drom::rabbitmq {
namespace {

constexpr size_t kGatheredMax = 64 * 1024;
constexpr size_t kSmallBody = 4000;  // fits into the smallest frame that AMQP allows
constexpr size_t kFrameOverhead = 8;

void begin_frame(std::string& out, uint8_t type, size_t size) {
  append_big_endian(out, type, 1);
  append_big_endian(out, kChannel, 2);
  append_big_endian(out, size, 4);
}

void end_frame(std::string& out, std::string_view rest) {
  out += rest;
  append_big_endian(out, AMQP_FRAME_END, 1);
}

}  // namespace

void Connection::publish(std::string_view exchange, const Outgoing& message, bool mandatory) {
  Table table(message.headers);
  amqp_basic_properties_t properties = to_properties(message, table);
  amqp_basic_publish_t method{};
  method.exchange = bytes(exchange);
  method.routing_key = bytes(message.routing_key);
  method.mandatory = mandatory ? 1 : 0;
  const std::string_view body = message.body.raw();
  int status = AMQP_STATUS_OK;
  if (tls_ || body.size() > kSmallBody) {
    cork();
    write_gathered();
    if (lost_) return;
    status = amqp_basic_publish(state_, kChannel, method.exchange, method.routing_key,
                                method.mandatory, 0, &properties, bytes(body));
  } else {
    status = gather(method, properties, body);
    if (gathered_.size() >= kGatheredMax) write_gathered();
  }
  if (status != AMQP_STATUS_OK) lose(status);
}

int Connection::gather(amqp_basic_publish_t& method, amqp_basic_properties_t& properties,
                       std::string_view body) {
  constexpr size_t kMethodHead = 4;
  constexpr size_t kContentHead = 12;
  scratch_.resize(static_cast<size_t>(amqp_get_frame_max(state_)) - kFrameOverhead - kContentHead);
  int size = amqp_encode_method(AMQP_BASIC_PUBLISH_METHOD, &method, bytes(scratch_));
  if (size < 0) return size;
  begin_frame(gathered_, AMQP_FRAME_METHOD, kMethodHead + static_cast<size_t>(size));
  append_big_endian(gathered_, AMQP_BASIC_PUBLISH_METHOD, 4);
  end_frame(gathered_, {scratch_.data(), static_cast<size_t>(size)});

  size = amqp_encode_properties(AMQP_BASIC_CLASS, &properties, bytes(scratch_));
  if (size < 0) return size;
  begin_frame(gathered_, AMQP_FRAME_HEADER, kContentHead + static_cast<size_t>(size));
  append_big_endian(gathered_, AMQP_BASIC_CLASS, 2);
  append_big_endian(gathered_, 0, 2);  // weight
  append_big_endian(gathered_, body.size(), 8);
  end_frame(gathered_, {scratch_.data(), static_cast<size_t>(size)});

  if (body.empty()) return AMQP_STATUS_OK;
  begin_frame(gathered_, AMQP_FRAME_BODY, body.size());
  end_frame(gathered_, body);
  return AMQP_STATUS_OK;
}

// A broker that does not read ends the wait by TCP_USER_TIMEOUT, and a Cut by its shutdown.
void Connection::write_gathered() {
  std::string_view rest = gathered_;
  while (!rest.empty() && !lost_) {
    const ssize_t sent = ::send(socket(), rest.data(), rest.size(), MSG_NOSIGNAL);
    if (sent >= 0) {
      rest.remove_prefix(static_cast<size_t>(sent));
    } else if (errno == EAGAIN) {
      pollfd writable = {socket(), POLLOUT, 0};
      ::poll(&writable, 1, -1);
    } else if (errno != EINTR) {
      lose(AMQP_STATUS_SOCKET_ERROR);
    }
  }
  gathered_.clear();
}

void Connection::flush() {
  write_gathered();
  set_corked(false);
}

}  // namespace drom::rabbitmq
