// The two ends of the route that delivers: its source reads the durable queue, and its one step
// makes the request. Event loop thread only.
#pragma once

#include "connectors/webhook/customers/service.hpp"

namespace drom::webhooks {

std::unique_ptr<Consumer> make_delivery_source(Service& service, BuildContext& context);
std::unique_ptr<Producer> make_sender(Service& service);

}  // namespace drom::webhooks
