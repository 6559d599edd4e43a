// The answer of the latest call that has failed. A route that answers with this body has not
// mended the failure, also if it has kept the body in a variable or only converted it. Event loop
// thread only.
#pragma once

#include "model/attachment.hpp"

namespace drom {

struct FailedAnswer {
  int status;
  Value body;

  static void note(Exchange& exchange, int status, Value body) {
    if (attached<FailedAnswer>(exchange)) detach<FailedAnswer>(exchange);
    attach(exchange, std::make_shared<FailedAnswer>(FailedAnswer{status, std::move(body)}));
  }

  // For the answer of a successful call, which can have the same bytes.
  static void note_success(Exchange& exchange) {
    if (status_of(exchange)) detach<FailedAnswer>(exchange);
  }

  // 0 unless the exchange has that body. An equal list or object that a step has made is another one.
  static int status_of(const Exchange& exchange) {
    const std::shared_ptr<FailedAnswer> known = attached<FailedAnswer>(exchange);
    if (!known) return 0;
    const Value &own = known->body, &now = exchange.message.body;
    const bool same = own.kind() == now.kind() && own.as_list() == now.as_list() &&
                      own.as_object() == now.as_object() && own == now;
    return same ? known->status : 0;
  }

  // Replaces the body with another form of it.
  static void convert_body(Exchange& exchange, Value converted) {
    if (const int status = status_of(exchange)) note(exchange, status, converted);
    exchange.message.body = std::move(converted);
  }
};

}  // namespace drom
