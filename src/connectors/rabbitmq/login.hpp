// Lets a worker thread, which connects and reconnects by itself, ask for the current login.
#pragma once

#include "connectors/rabbitmq/connection.hpp"

namespace drom::rabbitmq {

// Worker threads only. Blocks until the event loop has answered or `cut` is stopped.
Result<credentials::Credential> ask_login(const Broker& broker, const Cut& cut);
// Reports that the broker has denied this login. Any thread.
void report_refusal(const Broker& broker, credentials::Credential credential);

}  // namespace drom::rabbitmq
