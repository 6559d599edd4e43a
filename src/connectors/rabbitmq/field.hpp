// The simple values of a header table, with their types as the words of spi/header_types.hpp. Pure;
// any thread.
#pragma once

#include <amqp.h>

#include "drom/base/value.hpp"
#include "model/body_text.hpp"

namespace drom::rabbitmq {

// Clamps to the year 9999; larger values come from senders that use milliseconds.
WallTime at_second(uint64_t seconds);

// Appends a word and a comma to `types` for each simple value. The word is empty where to_field()
// needs none.
Value from_field(const amqp_field_value_t& field, std::string& types);
// In `type` if that can hold the value, which is no list or map. The result refers to the value.
amqp_field_value_t to_field(const Value& value, std::string_view type);

}  // namespace drom::rabbitmq
