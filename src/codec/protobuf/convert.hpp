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

// How ProtoJSON writes a type. `special`: Timestamp, Duration, FieldMask and the Struct types.
enum class Shape : uint8_t { fields, wrapper, any, special };
Shape shape_of(const pb::Message& message);

// The prototype that a type URL in `any` names; null after failing the walk.
const pb::Message* packed_type(const pb::Message& any, const std::string& url, codec::Walk& walk);

}  // namespace drom::protobuf
