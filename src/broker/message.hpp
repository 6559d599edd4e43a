// Maps between a message and the form that most brokers have: bytes, and fields with a name and a
// value. Pure functions; any thread.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "drom/model/exchange.hpp"
#include "model/body_text.hpp"

namespace drom::broker {

// Valid while the message is unchanged.
struct WireForm {
  Value body;                // text or bytes, in the charset of `content_type`
  std::string content_type;  // application/json for a structure without one; can be empty
  // The headers that can leave the process, without Content-Type and those without a value.
  std::vector<const Headers::Entry*> headers;
};
WireForm wire_form(const Message& message);

// Sets a received field as a header, unless its name is reserved: senders must not set engine
// metadata.
void receive_header(Headers& headers, std::string_view name, Value value);
// After the headers: sets the body, to be read in the charset of their Content-Type.
void receive_body(Message& message, Bytes body);

}  // namespace drom::broker
