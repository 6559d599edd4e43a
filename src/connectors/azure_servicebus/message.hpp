// Converts between exchanges and the messages of Service Bus. No I/O; event loop thread.
//
// A received message is described by the headers `amqp.servicebus.*`. A producer reads the headers
// `CamelAzureServiceBus*`, which only a step can set, so a forwarded message does not inherit the
// id, the schedule or the expiry of the received one.
#pragma once

#include "connectors/azure_servicebus/options.hpp"
#include "net/amqp/message.hpp"

namespace drom::servicebus {

inline constexpr const char* kSequenceHeader = "CamelAzureServiceBusSequenceNumber";
inline constexpr const char* kPartitionKey = "x-opt-partition-key";

// The lock token in a delivery tag, which has a GUID in Microsoft's byte order.
amqp::Data lock_token(std::string tag);
// Errors: data.
Result<Message> from_wire(amqp::WireMessage wire, const amqp::Data& token);

// The messages of one exchange: one for each item of a list, otherwise one.
struct Outgoing {
  struct Item {
    std::string id;
    std::string bytes;
  };
  std::vector<Item> items;
  std::string session;
  std::string partition;
};

// The service does not follow a virtual clock. Errors: data, or that of an expression.
Result<Outgoing> to_wire(const Exchange& exchange, const Options& options, Scope& scope,
                         WallTime real_now);
// The array of the scheduled messages that the exchange cancels.
Result<amqp::Data> sequence_numbers(const Exchange& exchange, const Options& options, Scope& scope);
// Rewrites lists and maps, which a row of an outbox would not give back as such.
void flatten(Message& message);

}  // namespace drom::servicebus
