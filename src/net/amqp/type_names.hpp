// The types of AMQP 1.0 as the words of spi/header_types.hpp. Pure functions; any thread.
#pragma once

#include "net/amqp/data.hpp"

namespace drom::amqp {

// Empty if every target writes to_value(data) in this type anyway, and for lists and maps.
std::string type_name(const Data& data);
// nullopt if the type is unknown or cannot hold the value.
std::optional<Data> in_type(const Value& value, std::string_view type);
// True for the types of numbers that JMS has.
bool is_jms_type(std::string_view type);

}  // namespace drom::amqp
