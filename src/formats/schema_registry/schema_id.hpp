// How a record names its schema: before its data, or in a header. Pure; errors are of kind data.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "drom/base/error.hpp"

namespace drom::schema_registry {

// Removes the byte 0 and an id of 4 bytes, or the byte 1 and a GUID of 16, and returns them.
Result<std::string_view> take_id(std::string_view& bytes);
// The registry's path of a schema, for the result of take_id().
std::string path_of(std::string_view id);

std::string number_id(uint32_t number);
std::string guid_id(std::string_view guid);  // empty if `guid` is none

// Protobuf only, after the id: the position of the message type in its file.
using Position = std::vector<int>;
Result<Position> take_position(std::string_view& bytes);
std::string write_position(const Position& position);

}  // namespace drom::schema_registry
