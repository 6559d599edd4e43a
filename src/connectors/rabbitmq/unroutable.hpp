// What it means that the broker sends a message back because no queue has taken it. Who sends to a
// queue by its name, through the default exchange or a direct one, means that queue: it is missing,
// like an exchange that nobody has declared, and the message can wait for it. Who sends to a topic,
// fanout or headers exchange tells whoever has subscribed, and that may be nobody.
#pragma once

#include <string>

#include "connectors/rabbitmq/content.hpp"
#include "connectors/rabbitmq/message.hpp"
#include "connectors/rabbitmq/options.hpp"
#include "connectors/rabbitmq/unrouted.hpp"

namespace drom::rabbitmq {

// `type` is that of the exchange; "" when it is not known. Of kind denied: the message can wait.
Error no_queue(const SenderOptions& options, std::string_view type, const Incoming& returned);

// A delayed-message exchange keeps it until its time has come, and sends it back all the same.
bool is_delayed(const Outgoing& message, std::string_view type);

// The type of an existing exchange, from the broker's refusal to declare it as a direct one; ""
// when that does not tell.
std::string type_in_refusal(std::string_view text);

}  // namespace drom::rabbitmq
