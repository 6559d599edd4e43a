// RabbitMQ 4 drops a message of a quorum queue after 20 deliveries, unless the queue says otherwise.
#include <span>

#include "connectors/rabbitmq/connection.hpp"

namespace drom::rabbitmq {
namespace {

// Earlier releases have no limit of their own, and take -1 for one that every message exceeds.
bool limits_deliveries(amqp_connection_state_t state) {
  const amqp_table_t& properties = *amqp_get_server_properties(state);
  for (const amqp_table_entry_t& entry :
       std::span(properties.entries, static_cast<size_t>(properties.num_entries)))
    if (view(entry.key) == "version" && entry.value.kind == AMQP_FIELD_KIND_UTF8)
      return !view(entry.value.value.bytes).starts_with("3.");
  return false;
}

}  // namespace

// False if the queue needs no such declaration, or exists with other arguments. A refusal closes the
// channel, so the trial has its own.
bool Connection::declare_without_limit(const std::string& name, Headers arguments) {
  if (arguments.text("x-queue-type") != "quorum" || arguments.find("x-dead-letter-exchange") ||
      arguments.find("x-delivery-limit") || !limits_deliveries(state_))
    return false;
  arguments.set("x-delivery-limit", Value(-1));
  if (!amqp_channel_open(state_, kTrialChannel)) return false;
  Table table(arguments);
  if (amqp_queue_declare(state_, kTrialChannel, bytes(name), 0, 1, 0, 0, *table.get())) {
    amqp_channel_close(state_, kTrialChannel, AMQP_REPLY_SUCCESS);
    return true;
  }
  amqp_channel_close_ok_t closed{};
  amqp_send_method(state_, kTrialChannel, AMQP_CHANNEL_CLOSE_OK_METHOD, &closed);
  return false;
}

}  // namespace drom::rabbitmq
