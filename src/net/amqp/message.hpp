// The sections of an AMQP 1.0 message and their encoding (part 3 of the standard). Any thread.
#pragma once

#include "net/amqp/data.hpp"

namespace drom::amqp {

enum class BodyKind : uint8_t { data = 0x75, sequence = 0x76, value = 0x77 };

// Empty text, null data and a time of 0 are not sent. Times are milliseconds since 1970.
struct WireMessage {
  bool durable = false;
  uint8_t priority = 4;
  uint32_t ttl_ms = 0;
  bool first_acquirer = false;
  uint32_t delivery_count = 0;  // earlier failed deliveries

  Data delivery_annotations;  // a map with symbols as keys
  Data annotations;           // a map with symbols as keys

  Data message_id;
  std::string user_id;
  std::string to;
  std::string subject;
  std::string reply_to;
  Data correlation_id;
  std::string content_type;
  std::string content_encoding;
  int64_t expiry_time = 0;
  int64_t creation_time = 0;
  std::string group_id;
  std::optional<uint32_t> group_sequence;
  std::string reply_to_group_id;

  Data properties;  // the application's: a map with strings as keys

  BodyKind body_kind = BodyKind::value;
  std::vector<Data> body;  // one item per section: binaries, lists, or one value
};

std::string encode(const WireMessage& message);
// Errors: data.
Result<WireMessage> decode_message(std::string_view bytes);

// Moves the body out: data sections joined as received bytes, sequences joined as a list.
Value take_body(WireMessage& message);

}  // namespace drom::amqp
