#include "codec/protobuf/message_type.hpp"

#include <google/protobuf/any.pb.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include <map>

#include "codec/protobuf/convert.hpp"
#include "codec/protobuf/editions.hpp"
#include "config/option_value.hpp"
#include "drom/config/location.hpp"

namespace drom::protobuf {

namespace {

// A schema can give a type of its own the name of a well-known one.
bool has_usual_fields(const pb::Descriptor& type) {
  static const auto kUsual = [] {
    std::map<pb::Descriptor::WellKnownType, const pb::Descriptor*> out;
    for (const pb::Descriptor* const one :
         {pb::Any::descriptor(), pb::BoolValue::descriptor(), pb::Duration::descriptor(),
          pb::FieldMask::descriptor(), pb::Struct::descriptor(), pb::Timestamp::descriptor()})
      for (int i = 0; i < one->file()->message_type_count(); ++i)
        out[one->file()->message_type(i)->well_known_type()] = one->file()->message_type(i);
    return out;
  }();
  const pb::Descriptor* const usual = kUsual.at(type.well_known_type());
  if (usual->field_count() != type.field_count() ||
      usual->oneof_decl_count() != type.oneof_decl_count())
    return false;
  for (int i = 0; i < type.field_count(); ++i) {
    const Field& own = *type.field(i);
    const Field& other = *usual->field(i);
    if (own.name() != other.name() || own.type() != other.type() || own.label() != other.label())
      return false;
  }
  return true;
}

}  // namespace

struct MessageType::State {
  pb::DescriptorPool pool;
  pb::DynamicMessageFactory factory;
  const pb::Message* prototype = nullptr;
};

Result<MessageType> MessageType::load(const std::string& set, const std::string& name) {
  const char* const hint = "write it with protoc --include_imports --descriptor_set_out=FILE";
  const pb::LogSilencer quiet;
  pb::FileDescriptorSet files;
  if (!files.ParseFromString(set) || files.file().empty())
    return Error(ErrorKind::config, "the file is not a descriptor set", hint);
  auto state = std::make_shared<State>();
  std::vector<std::string> names;
  std::vector<const pb::Descriptor*> similar;
  for (const pb::FileDescriptorProto& source : files.file()) {
    const pb::FileDescriptor* const file = build_file(state->pool, source, nullptr);
    if (!file)
      return Error(ErrorKind::config,
                   in_quotes(source.name()) +
                       " in the descriptor set lacks an import, or is of an edition after 2024",
                   hint);
    for (int i = 0; i < file->message_type_count(); ++i) {
      const pb::Descriptor* const type = file->message_type(i);
      names.push_back(type->full_name());
      if (type->name() == name.substr(name.find_last_of(".$") + 1)) similar.push_back(type);
    }
  }
  const pb::Descriptor* type = state->pool.FindMessageTypeByName(name);
  if (!type && similar.size() == 1) type = similar.front();
  if (!type)
    return Error(ErrorKind::config, "the descriptor set has no message '" + name + "'",
                 did_you_mean(name, names));
  state->prototype = state->factory.GetPrototype(type);
  MessageType out;
  out.state_ = std::move(state);
  return out;
}

Result<Value> MessageType::read(std::string_view bytes, const Options& options) const {
  const pb::LogSilencer quiet;
  codec::Walk walk("invalid protobuf", options.bytes_max);
  return walk.result(decode(*state_->prototype, bytes, options, walk));
}

Result<Value> MessageType::write(const Value& tree, const Options& options) const {
  const pb::LogSilencer quiet;
  codec::Walk walk("cannot write protobuf", options.bytes_max);
  return walk.result(Bytes(encode(*state_->prototype, tree, walk)));
}

Shape shape_of(const pb::Message& message) {
  const auto known = message.GetDescriptor()->well_known_type();
  if (known == pb::Descriptor::WELLKNOWNTYPE_UNSPECIFIED ||
      !has_usual_fields(*message.GetDescriptor()))
    return Shape::fields;
  if (known == pb::Descriptor::WELLKNOWNTYPE_ANY) return Shape::any;
  if (known <= pb::Descriptor::WELLKNOWNTYPE_BOOLVALUE) return Shape::wrapper;
  if (known == pb::Descriptor::WELLKNOWNTYPE_FIELDMASK) return Shape::mask;
  return known >= pb::Descriptor::WELLKNOWNTYPE_VALUE ? Shape::json : Shape::text;
}

const pb::Message* packed_type(const pb::Message& any, const std::string& url) {
  const pb::Descriptor* const type =
      any.GetDescriptor()->file()->pool()->FindMessageTypeByName(url.substr(url.rfind('/') + 1));
  return type ? any.GetReflection()->GetMessageFactory()->GetPrototype(type) : nullptr;
}

}  // namespace drom::protobuf
