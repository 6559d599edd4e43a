// Converts between the wire format and value trees, by reflection on a prototype message.
#pragma once

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include "codec/protobuf/message_type.hpp"
#include "codec/walk.hpp"

namespace drom::protobuf {

namespace pb = google::protobuf;
using Field = pb::FieldDescriptor;

Value decode(const pb::Message& prototype, std::string_view bytes, const Options& options,
             codec::Walk& walk);
std::string encode(const pb::Message& prototype, const Value& tree, codec::Walk& walk);

// How ProtoJSON writes a type. `json`: Struct, ListValue and Value. `text`: Timestamp and Duration.
enum class Shape : uint8_t { fields, wrapper, any, json, mask, text };
Shape shape_of(const pb::Message& message);

// A path of a FieldMask from its ProtoJSON form. Capitals in a row are one word, as in userID.
std::string snake_case(std::string_view path);

// The prototype that a type URL in `any` names; null if the descriptor set lacks it.
const pb::Message* packed_type(const pb::Message& any, const std::string& url);
// The key for the content of an Any whose type is not known.
inline constexpr const char* kBytesKey = "@bytes";

}  // namespace drom::protobuf
