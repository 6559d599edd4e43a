// Queues each message for the endpoints of its customer that want its type. The endpoints are read
// for every batch, so one that commits together with an event gets it. Event loop thread only.
#pragma once

#include "connectors/webhook/customers/service.hpp"

namespace drom::webhooks {

struct FanOutOptions {
  std::string uri;
  ExpressionPtr customer, type, key;  // each can be null
};

std::unique_ptr<Producer> make_fan_out(Service& service, FanOutOptions options,
                                       BuildContext& context);

}  // namespace drom::webhooks
