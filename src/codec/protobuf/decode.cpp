#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <cmath>

#include "base/widened.hpp"
#include "codec/protobuf/convert.hpp"
#include "codec/protobuf/editions.hpp"
#include "codec/type_name.hpp"
#include "drom/base/json.hpp"

namespace drom::protobuf {
namespace {

using codec::Walk;
using Wire = pb::internal::WireFormatLite;

constexpr const char* kTypeHint =
    "check instanceClass, and that no length or registry prefix precedes the message";

// Charges the memory of a message before the library allocates it: two bytes can stand for a
// message of any size. Malformed input is left to the parser.
void charge(const pb::Descriptor& type, pb::io::CodedInputStream& input, Walk& walk) {
  walk.spend(64 + 16 * static_cast<size_t>(type.field_count()));
  while (const uint32_t tag = walk.spend(16) ? input.ReadTag() : 0) {
    const int number = Wire::GetTagFieldNumber(tag);
    const Field* field = type.FindFieldByNumber(number);
    if (!field) field = type.file()->pool()->FindExtensionByNumber(&type, number);
    const Wire::WireType wire = Wire::GetTagWireType(tag);
    const bool sized = wire == Wire::WIRETYPE_LENGTH_DELIMITED;
    if (wire == Wire::WIRETYPE_END_GROUP) return;
    // The library would skip such a field without a word.
    if (field && wire != Wire::WireTypeForFieldType(static_cast<Wire::FieldType>(field->type())) &&
        !(sized && field->is_packable()))
      return walk.fail("the field " + field->full_name() + " has another type on the wire",
                       kTypeHint);
    if (field && field->message_type()) {
      const Walk::Level level(walk, field->name());
      const int outer = sized ? input.ReadLengthAndPushLimit() : 0;
      charge(*field->message_type(), input, walk);
      if (sized) input.PopLimit(outer);
    } else if (!Wire::SkipField(&input, tag)) {
      return;
    }
  }
}

// The values of an open enum that have no name, where the library takes the enum for a closed one.
std::vector<int> unnamed_values(const pb::Message& message, const Field* field) {
  std::vector<int> out;
  if (!field->enum_type() || !is_lowered(*field->file())) return out;
  const pb::UnknownFieldSet& unknown = message.GetReflection()->GetUnknownFields(message);
  for (int i = 0; i < unknown.field_count(); ++i) {
    const pb::UnknownField& one = unknown.field(i);
    if (one.number() == field->number() && one.type() == pb::UnknownField::TYPE_VARINT)
      out.push_back(static_cast<int>(one.varint()));
  }
  return out;
}

// displayName for display_name. Empty if it would be read back as another path, as address_line_1.
std::string camel_case(std::string_view path) {
  std::string out;
  for (size_t i = 0; i < path.size(); ++i) {
    if (path[i] != '_') {
      out += path[i];
    } else if (i + 1 < path.size() && path[i + 1] >= 'a') {
      out += static_cast<char>(path[++i] - 'a' + 'A');
    } else {
      return {};
    }
  }
  return snake_case(out) == path ? out : "";
}

class Decoder {
 public:
  Decoder(const Options& options, Walk& walk) : options_(options), walk_(walk) {}

  Value tree(const pb::Message& message) {
    if (!walk_.ok()) return {};
    switch (shape_of(message)) {
      case Shape::fields: return fields(message);
      case Shape::wrapper: return item(message, message.GetDescriptor()->field(0));
      case Shape::any: return any(message);
      case Shape::json: return json(message);
      case Shape::mask: return mask(message);
      case Shape::text: break;
    }
    std::string text;
    const bool written = pb::util::MessageToJsonString(message, &text).ok();
    if (Result<Value> out = parse_json(text); out && written) return std::move(*out);
    walk_.fail("the value is no valid " + message.GetTypeName());
    return {};
  }

 private:
  Value fields(const pb::Message& message) {
    const pb::Descriptor& type = *message.GetDescriptor();
    Object out;
    for (int i = 0; i < type.field_count(); ++i) {
      const Field* const field = type.field(i);
      if (count_of(message, field) > 0 || (options_.with_defaults && !tracks_presence(*field)) ||
          !unnamed_values(message, field).empty())
        out.append(options_.json ? field->json_name() : field->name(), content(message, field));
    }
    std::vector<const Field*> present;
    if (type.extension_range_count() > 0) message.GetReflection()->ListFields(message, &present);
    for (const Field* const field : present)
      if (field->is_extension())
        out.append("[" + field->full_name() + "]", content(message, field));
    return out;
  }

  static int count_of(const pb::Message& message, const Field* field) {
    const pb::Reflection& access = *message.GetReflection();
    if (field->is_repeated()) return access.FieldSize(message, field);
    return access.HasField(message, field) ? 1 : 0;
  }
  Value content(const pb::Message& message, const Field* field) {
    const Walk::Level level(walk_, field->name());
    if (!field->is_repeated()) return item(message, field);
    const int count = count_of(message, field);
    return field->is_map() ? map(message, field, count) : list(message, field, count);
  }

  // By reflection, because the library's JSON turns NaN into a text and -0 into 0.
  Value json(const pb::Message& message) {
    const pb::Descriptor& type = *message.GetDescriptor();
    if (type.real_oneof_decl_count() == 0) return content(message, type.field(0));
    const Field* const field =
        message.GetReflection()->GetOneofFieldDescriptor(message, type.oneof_decl(0));
    if (!field || field->enum_type()) return {};
    if (field->type() != Field::TYPE_DOUBLE) return item(message, field);
    const double number = message.GetReflection()->GetDouble(message, field);
    if (options_.json && !std::isfinite(number)) walk_.fail("JSON has no form for this number");
    const bool whole = std::abs(number) <= 0x1p53 && std::trunc(number) == number &&
                       (number != 0 || !std::signbit(number));
    return whole ? Value(static_cast<int64_t>(number)) : Value(number);
  }

  // ProtoJSON's text where it keeps the paths, else the message's own fields.
  Value mask(const pb::Message& message) {
    const Value paths = content(message, message.GetDescriptor()->field(0));
    std::string out;
    for (const Value& path : *paths.as_list()) {
      const std::string_view name = path.raw();
      if (name.empty() ||
          name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.*") != std::string::npos) {
        Object own;
        own.append("paths", paths);
        return own;
      }
      const std::string camel = camel_case(name);
      out.append(out.empty() ? "" : ",").append(camel.empty() ? name : camel);
    }
    return out;
  }

  Value list(const pb::Message& message, const Field* field, int count) {
    List out;
    for (int i = 0; i < count && walk_.ok(); ++i) {
      const Walk::Level level(walk_, out.size());
      out.push_back(item(message, field, i));
    }
    for (const int number : unnamed_values(message, field)) out.emplace_back(number);
    return out;
  }

  Value map(const pb::Message& message, const Field* field, int count) {
    codec::ObjectBuilder out;
    for (int i = 0; i < count && walk_.ok(); ++i) {
      const pb::Message& entry = message.GetReflection()->GetRepeatedMessage(message, field, i);
      const std::string key = item(entry, field->message_type()->map_key()).to_text();
      const Walk::Level level(walk_, key);
      out.slot(key).first = item(entry, field->message_type()->map_value());
    }
    return out.take();
  }

  Value item(const pb::Message& message, const Field* field, int index = -1) {
    using R = pb::Reflection;
    const R& access = *message.GetReflection();
    const auto get = [&](auto single, auto repeated) {
      return index < 0 ? (access.*single)(message, field)
                       : (access.*repeated)(message, field, index);
    };
    switch (field->cpp_type()) {
      case Field::CPPTYPE_INT32: return get(&R::GetInt32, &R::GetRepeatedInt32);
      case Field::CPPTYPE_UINT32: return int64_t{get(&R::GetUInt32, &R::GetRepeatedUInt32)};
      case Field::CPPTYPE_INT64: return wide(get(&R::GetInt64, &R::GetRepeatedInt64));
      case Field::CPPTYPE_UINT64: return wide(get(&R::GetUInt64, &R::GetRepeatedUInt64));
      case Field::CPPTYPE_DOUBLE: return real(get(&R::GetDouble, &R::GetRepeatedDouble));
      case Field::CPPTYPE_FLOAT: return real(widened(get(&R::GetFloat, &R::GetRepeatedFloat)));
      case Field::CPPTYPE_BOOL: return get(&R::GetBool, &R::GetRepeatedBool);
      case Field::CPPTYPE_ENUM: {
        if (index < 0)
          if (const std::vector<int> unnamed = unnamed_values(message, field); !unnamed.empty())
            return unnamed.back();
        const int number = get(&R::GetEnumValue, &R::GetRepeatedEnumValue);
        const auto* const known = field->enum_type()->FindValueByNumber(number);
        return known ? Value(known->name()) : Value(number);
      }
      case Field::CPPTYPE_STRING: {
        std::string bytes = get(&R::GetString, &R::GetRepeatedString);
        if (field->type() == Field::TYPE_BYTES) return Bytes(std::move(bytes));
        return walk_.text(std::move(bytes));
      }
      case Field::CPPTYPE_MESSAGE: break;
    }
    return tree(index < 0 ? access.GetMessage(message, field)
                          : access.GetRepeatedMessage(message, field, index));
  }

  template <class T>
  Value wide(T number) const {
    if (options_.json) return std::to_string(number);
    if (std::in_range<int64_t>(number)) return static_cast<int64_t>(number);
    return Decimal{std::to_string(number)};
  }
  Value real(double number) const {
    if (!options_.json || std::isfinite(number)) return number;
    return std::isnan(number) ? "NaN" : number > 0 ? "Infinity" : "-Infinity";
  }

  Value any(const pb::Message& message) {
    const Value url = item(message, message.GetDescriptor()->field(0));
    const Value bytes = item(message, message.GetDescriptor()->field(1));
    if (url.raw().empty() && bytes.raw().empty()) return Object();
    const pb::Message* const type =
        options_.opens_any ? packed_type(message, url.to_text()) : nullptr;
    Object out;
    out.append(codec::kTypeKey, url);
    if (!type) {
      out.append(kBytesKey, bytes);
      return out;
    }
    const Walk::Level level(walk_, "value");
    const Value inner = decode(*type, bytes.raw(), options_, walk_);
    if (shape_of(*type) == Shape::fields && walk_.ok()) {
      for (const auto& [name, value] : *inner.as_object()) out.append(name, value);
    } else {
      out.append("value", inner);
    }
    return out;
  }

  const Options& options_;
  Walk& walk_;
};

}  // namespace

Value decode(const pb::Message& prototype, std::string_view bytes, const Options& options,
             Walk& walk) {
  if (bytes.size() > INT32_MAX) walk.fail("the message has more than 2 GiB");
  if (!walk.spend(2 * bytes.size())) return {};
  const auto size = static_cast<int>(bytes.size());
  pb::io::CodedInputStream input(reinterpret_cast<const uint8_t*>(bytes.data()), size);
  charge(*prototype.GetDescriptor(), input, walk);
  if (!walk.ok()) return {};
  const std::unique_ptr<pb::Message> message(prototype.New());
  if (!message->ParsePartialFromArray(bytes.data(), size)) {
    walk.fail("the bytes are no complete " + prototype.GetTypeName(), kTypeHint);
  } else if (!message->IsInitialized()) {
    walk.fail("required fields are missing: " +
              message->InitializationErrorString().substr(0, 200));
  }
  return Decoder(options, walk).tree(*message);
}

}  // namespace drom::protobuf
