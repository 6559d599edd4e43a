// The requests of a Connection whose answers can stay out without ending it.
#include "connectors/rabbitmq/connection.hpp"

namespace drom::rabbitmq {
namespace {

bool is_method(const amqp_frame_t& frame, amqp_method_number_t method) {
  return frame.frame_type == AMQP_FRAME_METHOD && frame.payload.method.id == method;
}

}  // namespace

// The channel's own process answers this, and it changes nothing.
void Connection::ping() {
  amqp_basic_qos_t same{};
  same.prefetch_count = prefetch_;
  const int status = amqp_send_method(state_, kChannel, AMQP_BASIC_QOS_METHOD, &same);
  if (status != AMQP_STATUS_OK) lose(status);
}

// The library's own requests close the socket when they time out. Errors: timeout if the answer is
// late or the work has frames to read. read() then gets the answer, and nothing is asked until then.
Result<void*> Connection::ask_aside(amqp_method_number_t method, void* fields) {
  const Error late(ErrorKind::timeout, uri_ + ": the broker does not answer");
  if (aside_late_ || set_aside_) return late;
  const timeval limit{kBriefly.count() / 1000, 0};
  amqp_frame_t frame{};
  int status = amqp_send_method(state_, kAsideChannel, method, fields);
  while (status == AMQP_STATUS_OK) {
    status = amqp_simple_wait_frame_noblock(state_, &frame, &limit);
    if (status != AMQP_STATUS_OK || !is_method(frame, AMQP_BASIC_QOS_OK_METHOD)) break;
    ++frames_;
  }
  if (status != AMQP_STATUS_OK && status != AMQP_STATUS_TIMEOUT) lose(status);
  if (lost_) return error_;
  if (status == AMQP_STATUS_OK) set_aside_ = frame;
  aside_late_ = !set_aside_ || frame.channel != kAsideChannel;
  if (aside_late_) return late;
  if (read(frame) != Read::frame) return error_;
  if (!is_method(frame, method + 1)) return late;
  return frame.payload.method.decoded;
}

Result<void*> Connection::open_aside() {
  amqp_channel_open_t open{};
  if (set_aside_ || std::exchange(aside_open_, true)) return nullptr;
  return ask_aside(AMQP_CHANNEL_OPEN_METHOD, &open);
}

Result<QueueCounts> Connection::count(const std::string& queue) {
  amqp_queue_declare_t question{};
  question.queue = bytes(queue);
  question.passive = 1;
  Result<void*> answer = open_aside();
  if (answer) answer = ask_aside(AMQP_QUEUE_DECLARE_METHOD, &question);
  if (!answer) return answer.error();
  const auto* const counts = static_cast<amqp_queue_declare_ok_t*>(*answer);
  return QueueCounts{counts->message_count, counts->consumer_count};
}

Result<void> Connection::bind_aside(amqp_queue_bind_t binding) {
  Result<void*> answer = open_aside();
  if (!answer) return answer.error();
  if (aside_late_) {
    binding.nowait = 1;
    // The next request notices a lost connection.
    amqp_send_method(state_, kAsideChannel, AMQP_QUEUE_BIND_METHOD, &binding);
    return {};
  }
  answer = ask_aside(AMQP_QUEUE_BIND_METHOD, &binding);
  if (answer || aside_late_) return {};
  return answer.error();
}

Result<void> Connection::declare_again(const Topology& topology) {
  binds_aside_ = topology.lasts();
  Result<void> declared = declare(topology);
  binds_aside_ = false;
  return declared;
}

}  // namespace drom::rabbitmq
