// Messages as Redis values and as fields of stream entries. Pure; any thread.
#pragma once

#include "broker/message.hpp"
#include "connectors/redis/protocol.hpp"
#include "connectors/redis/server_options.hpp"

namespace drom::redis {

inline constexpr std::string_view kKeyField = "drom.key";

// Text and bytes as they are, lists and maps as JSON.
void add_value(Command& command, const Value& value);
// Fails as `data` for a value that Java has serialized.
Result<void> check_readable(std::string_view data, Serializer serializer);
// Sets the body, or fails the exchange if the body is not readable.
void set_body(Exchange& exchange, Bytes data, Serializer serializer);

// The body, then one field for each header that travels.
void add_fields(Command& command, const Message& message, std::string_view body_field);
// The reverse. An entry without `body_field` becomes a map. The body shares `fields`.
void read_fields(Exchange& exchange, const std::shared_ptr<const Reply>& fields,
                 std::string_view body_field);

}  // namespace drom::redis
