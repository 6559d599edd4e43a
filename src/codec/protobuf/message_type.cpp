#include "codec/protobuf/message_type.hpp"

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>

#include "codec/protobuf/convert.hpp"
#include "config/option_value.hpp"

namespace drom::protobuf {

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
    const pb::FileDescriptor* const file = state->pool.BuildFile(source);
    if (!file)
      return Error(ErrorKind::config,
                   in_quotes(source.name()) +
                       " in the descriptor set lacks an import, or is neither proto2 nor proto3",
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
  if (known == pb::Descriptor::WELLKNOWNTYPE_UNSPECIFIED) return Shape::fields;
  if (known == pb::Descriptor::WELLKNOWNTYPE_ANY) return Shape::any;
  return known <= pb::Descriptor::WELLKNOWNTYPE_BOOLVALUE ? Shape::wrapper : Shape::special;
}

const pb::Message* packed_type(const pb::Message& any, const std::string& url, codec::Walk& walk) {
  const std::string name = url.substr(url.rfind('/') + 1);
  if (const pb::Descriptor* const type =
          any.GetDescriptor()->file()->pool()->FindMessageTypeByName(name))
    return any.GetReflection()->GetMessageFactory()->GetPrototype(type);
  walk.fail("the @type " + in_quotes(name) + " is not in the descriptor set");
  return nullptr;
}

}  // namespace drom::protobuf
