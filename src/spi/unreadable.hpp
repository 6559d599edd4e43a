// Lets a source hand a message that it cannot decode to the route's error handler.
#pragma once

#include "model/attachment.hpp"

namespace drom {

struct Unreadable {};  // an attachment

// No step of the route runs. The message must keep its bytes, for the dead letter channel.
inline void fail_unreadable(Exchange& exchange, Error error) {
  error.where = "its source";
  exchange.fail(std::move(error));
  attach(exchange, std::make_shared<Unreadable>());
}

}  // namespace drom
