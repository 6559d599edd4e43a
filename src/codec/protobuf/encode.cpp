#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/util/json_util.h>

#include "base/base64.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "codec/protobuf/convert.hpp"
#include "codec/protobuf/editions.hpp"
#include "codec/type_name.hpp"
#include "config/option_value.hpp"
#include "drom/base/json.hpp"

namespace drom::protobuf {
namespace {

using codec::kTypeKey;
using codec::Walk;

const Field* find_field(const pb::Descriptor& type, const std::string& name) {
  if (const Field* const field = type.FindFieldByName(name)) return field;
  for (int i = 0; i < type.field_count(); ++i)
    if (type.field(i)->json_name() == name) return type.field(i);
  if (!name.starts_with('[') || !name.ends_with(']')) return nullptr;
  const Field* const added =
      type.file()->pool()->FindExtensionByName(name.substr(1, name.size() - 2));
  return added && added->containing_type() == &type ? added : nullptr;
}

bool holds_null(const Field& field) {
  return !field.is_repeated() && field.message_type() &&
         field.message_type()->well_known_type() == pb::Descriptor::WELLKNOWNTYPE_VALUE;
}

class Encoder {
 public:
  explicit Encoder(Walk& walk) : walk_(walk) {}

  void fill(pb::Message& message, const Value& value) {
    const pb::Descriptor& type = *message.GetDescriptor();
    if (!walk_.spend(16 * static_cast<size_t>(type.field_count()))) return;
    const Shape shape = shape_of(message);
    if (shape == Shape::wrapper) return item(message, type.field(0), value);
    if (shape == Shape::json) return json(message, value);
    if (shape == Shape::mask && value.is_text()) return mask(message, value.raw());
    if (shape == Shape::text) {
      if (!pb::util::JsonStringToMessage(to_json(value), &message).ok())
        walk_.expected("the JSON form of " + type.full_name(), value);
      return;
    }
    if (!value.is_object()) return walk_.expected("a map", value);
    if (shape == Shape::any) return any(message, *value.as_object());
    for (const auto& [name, content] : *value.as_object()) {
      const Field* const field = find_field(type, name);
      if (!field && name == kTypeKey) {
        if (codec::bare_name(content.raw()) == type.name()) continue;
        return walk_.fail(
            "the @type is " + in_quotes(content.to_text()) + "; expected " + type.full_name(),
            "to write it as another type, change or remove its @type");
      }
      if (!field) return walk_.fail(type.full_name() + " has no field " + in_quotes(name));
      if (name != field->name() && value.as_object()->find(field->name()))
        return walk_.fail("the field " + field->name() + " is given under both of its names");
      const Walk::Level level(walk_, name);
      if (!content.is_null() || holds_null(*field)) set(message, field, content);
    }
  }

 private:
  void json(pb::Message& message, const Value& value) {
    const pb::Descriptor& type = *message.GetDescriptor();
    if (type.real_oneof_decl_count() == 0) return set(message, type.field(0), value);
    const char* const name = value.is_null()     ? "null_value"
                             : value.is_number() ? "number_value"
                             : value.is_bool()   ? "bool_value"
                             : value.is_object() ? "struct_value"
                             : value.is_list()   ? "list_value"
                                                 : "string_value";
    const Field* const field = type.FindFieldByName(name);
    if (!field) return walk_.fail(type.full_name() + " has no field " + name);
    if (value.is_int() && Value(walk_.real(value)) != value)
      return walk_.fail("the number has more digits than a double keeps", "write it as a text");
    if (value.is_null()) return item(message, field, 0);
    const bool is_binary = value.is_bytes() && !value.is_readable();
    item(message, field, is_binary ? Value(encode_base64(value.raw())) : value);
  }

  void mask(pb::Message& message, std::string_view text) {
    while (!text.empty() && walk_.ok()) {
      const std::string_view path = take_field(text, ',');
      if (!path.empty() && walk_.spend(sizeof(std::string)))
        item(message, message.GetDescriptor()->field(0), snake_case(path));
    }
  }

  void set(pb::Message& message, const Field* field, const Value& value) {
    const pb::Reflection& access = *message.GetReflection();
    if (const auto* const group = field->real_containing_oneof();
        group && access.HasOneof(message, group))
      return walk_.fail("another field of the oneof " + group->name() + " is set");
    if (!field->is_repeated()) return item(message, field, value);
    if (field->is_map()) {
      if (!value.is_object()) return walk_.expected("a map", value);
      for (const auto& [key, content] : *value.as_object()) {
        const Walk::Level level(walk_, key);
        if (!walk_.ok()) return;
        pb::Message& entry = *access.AddMessage(&message, field);
        item(entry, field->message_type()->map_key(), key);
        item(entry, field->message_type()->map_value(), content);
      }
      return;
    }
    if (!value.is_list()) return walk_.expected("a list", value);
    for (size_t i = 0; i < value.as_list()->size() && walk_.ok(); ++i) {
      const Walk::Level level(walk_, i);
      item(message, field, (*value.as_list())[i]);
    }
  }

  void item(pb::Message& message, const Field* field, const Value& value) {
    using R = pb::Reflection;
    const R& access = *message.GetReflection();
    const auto put = [&](auto single, auto repeated, auto content) {
      if (walk_.ok())
        (access.*(field->is_repeated() ? repeated : single))(&message, field, std::move(content));
    };
    switch (field->cpp_type()) {
      case Field::CPPTYPE_INT32: return put(&R::SetInt32, &R::AddInt32, whole<int32_t>(value));
      case Field::CPPTYPE_UINT32: return put(&R::SetUInt32, &R::AddUInt32, whole<uint32_t>(value));
      case Field::CPPTYPE_INT64: return put(&R::SetInt64, &R::AddInt64, whole<int64_t>(value));
      case Field::CPPTYPE_UINT64: return put(&R::SetUInt64, &R::AddUInt64, unsigned64(value));
      case Field::CPPTYPE_DOUBLE: return put(&R::SetDouble, &R::AddDouble, walk_.real(value));
      case Field::CPPTYPE_FLOAT: return put(&R::SetFloat, &R::AddFloat, walk_.single(value));
      case Field::CPPTYPE_BOOL: return put(&R::SetBool, &R::AddBool, walk_.boolean(value));
      case Field::CPPTYPE_ENUM:
        return put(&R::SetEnumValue, &R::AddEnumValue, symbol(*field->enum_type(), value));
      case Field::CPPTYPE_STRING:
        return put(&R::SetString, &R::AddString,
                   field->type() == Field::TYPE_BYTES ? walk_.binary(value) : walk_.text(value));
      case Field::CPPTYPE_MESSAGE:
        return fill(field->is_repeated() ? *access.AddMessage(&message, field)
                                         : *access.MutableMessage(&message, field),
                    value);
    }
  }

  template <class T>
  T whole(const Value& value) {
    return static_cast<T>(
        walk_.integer(value, std::numeric_limits<T>::min(), std::numeric_limits<T>::max()));
  }
  uint64_t unsigned64(const Value& value) {
    uint64_t out = 0;
    if (const std::optional<int64_t> small = value.to_int(); small && *small >= 0) return *small;
    if (!to_number(value.to_text(), out))
      walk_.expected("a whole number from 0 to " + std::to_string(UINT64_MAX), value);
    return out;
  }
  int symbol(const pb::EnumDescriptor& type, const Value& value) {
    if (value.is_number()) {
      const int number = whole<int32_t>(value);
      if (type.file()->syntax() == pb::FileDescriptor::SYNTAX_PROTO3 || is_lowered(*type.file()) ||
          type.FindValueByNumber(number))
        return number;
    }
    const std::string name = walk_.text(value);
    if (const auto* const known = type.FindValueByName(name)) return known->number();
    walk_.fail(type.full_name() + " has no value " + in_quotes(name));
    return 0;
  }

  void any(pb::Message& message, Object object) {
    if (object.empty()) return;
    const std::string url = object.find(kTypeKey) ? object.find(kTypeKey)->to_text() : "";
    object.erase(kTypeKey);
    if (const Value* const bytes = object.find(kBytesKey); bytes && object.size() == 1) {
      item(message, message.GetDescriptor()->field(0), url);
      return item(message, message.GetDescriptor()->field(1), *bytes);
    }
    const pb::Message* const type = packed_type(message, url);
    if (!type)
      return walk_.fail("the @type " + in_quotes(url.substr(url.rfind('/') + 1)) +
                            " is not in the descriptor set",
                        "import its file, or give its encoding as @bytes");
    const bool has_fields = shape_of(*type) == Shape::fields;
    if (!has_fields && (object.size() != 1 || !object.find("value")))
      return walk_.fail("expected @type and value");
    item(message, message.GetDescriptor()->field(0), url);
    item(message, message.GetDescriptor()->field(1),
         Bytes(encode(*type, has_fields ? Value(object) : *object.find("value"), walk_)));
  }

  Walk& walk_;
};

}  // namespace

std::string snake_case(std::string_view path) {
  const auto is_capital = [](char c) { return c >= 'A' && c <= 'Z'; };
  std::string out;
  for (size_t i = 0; i < path.size(); ++i) {
    const bool starts_word = i + 1 < path.size() && path[i + 1] >= 'a' && path[i + 1] <= 'z';
    if (is_capital(path[i]) && i > 0 && path[i - 1] != '_' && path[i - 1] != '.' &&
        (!is_capital(path[i - 1]) || starts_word))
      out += '_';
    out += is_capital(path[i]) ? static_cast<char>(path[i] - 'A' + 'a') : path[i];
  }
  return out;
}

std::string encode(const pb::Message& prototype, const Value& tree, Walk& walk) {
  const std::unique_ptr<pb::Message> message(prototype.New());
  Encoder(walk).fill(*message, tree);
  if (walk.ok() && !message->IsInitialized())
    walk.fail("required fields are missing: " +
              message->InitializationErrorString().substr(0, 200));
  std::string out;
  if (walk.ok()) {
    pb::io::StringOutputStream stream(&out);
    pb::io::CodedOutputStream coded(&stream);
    coded.SetSerializationDeterministic(true);  // a redelivery gives the same bytes
    if (!message->SerializePartialToCodedStream(&coded))
      walk.fail("the message has more than 2 GiB");
  }
  return out;
}

}  // namespace drom::protobuf
