// Classifies messages that the broker returns as unroutable. The default exchange and direct
// exchanges address a specific queue: that queue is missing, like an undeclared exchange, and the
// message can wait for it. Topic, fanout and headers exchanges publish to subscribers, and having
// none can be normal.
#pragma once

#include <optional>
#include <string>
#include <unordered_map>

#include "connectors/rabbitmq/content.hpp"
#include "connectors/rabbitmq/message.hpp"
#include "connectors/rabbitmq/options.hpp"
#include "connectors/rabbitmq/unrouted.hpp"

namespace drom::rabbitmq {

// `type` is that of the exchange; "" when it is not known. Of kind denied: the message can wait.
Error no_queue(const SenderOptions& options, std::string_view type, const Incoming& returned);

// RabbitMQ 3 routes nothing to a classic queue while its node is away. `node`: "" if none is known.
Error queue_is_away(const SenderOptions& options, const std::string& key, const std::string& node);

// The routing keys that have reached a queue. One that stops doing so hints at an outage.
class RoutedKeys {
 public:
  void routed(const std::string& key);
  bool contains(const std::string& key) const { return keys_.contains(key); }
  // Records a return. True if the key was routed, and has only come back for a few minutes.
  bool may_recover(const std::string& key, SteadyTime now);

 private:
  std::unordered_map<std::string, std::optional<SteadyTime>> keys_;  // with the first return
};

// A delayed-message exchange returns a message even though it stores it for later delivery.
bool is_delayed(const Outgoing& message, std::string_view type);

// The type of an existing exchange, from the broker's refusal to declare it as a direct one; ""
// when the text does not name it.
std::string type_in_refusal(std::string_view text);

}  // namespace drom::rabbitmq
