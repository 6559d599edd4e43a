// The body with which an outbox event has entered its route. It tells an event that is sent on from
// a new one. Only routes that can write to an outbox keep it. Event loop thread.
#pragma once

#include "drom/base/json.hpp"
#include "model/attachment.hpp"

namespace drom {

// A lasting attachment.
struct EventBody {
  Value body;
};

// True if the exchange still has that body, which a step can have parsed or written anew.
inline bool has_body_of_event(const Exchange& exchange) {
  const std::shared_ptr<EventBody> first = attached<EventBody>(exchange);
  const auto document = [](const Value& value) {
    if (!value.is_readable()) return value;
    const Result<Value> parsed = parse_json(value.letters());
    return parsed ? *parsed : Value(value.letters());
  };
  const Value& body = exchange.message.body;
  return first && (first->body == body || document(first->body) == document(body));
}

}  // namespace drom
