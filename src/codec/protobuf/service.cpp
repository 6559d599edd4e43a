#include "codec/protobuf/service.hpp"

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>

#include <set>

#include "codec/protobuf/convert.hpp"
#include "codec/protobuf/editions.hpp"
#include "config/option_value.hpp"

namespace drom::protobuf {
namespace {

std::vector<std::string> serialized(const pb::FileDescriptor* first) {
  if (!first) return {};
  std::vector files = {first};
  std::set seen = {first};
  std::vector<std::string> out;
  while (out.size() < files.size()) {
    const pb::FileDescriptor& file = *files[out.size()];
    pb::FileDescriptorProto copy;
    file.CopyTo(&copy);
    file.CopyJsonNameTo(&copy);
    out.push_back(copy.SerializeAsString());
    for (int i = 0; i < file.dependency_count(); ++i)
      if (seen.insert(file.dependency(i)).second) files.push_back(file.dependency(i));
  }
  return out;
}

}  // namespace

Result<Value> Messages::read(std::string_view bytes, const Options& options) const {
  const pb::LogSilencer quiet;
  codec::Walk walk("invalid protobuf", options.bytes_max);
  return walk.result(decode(*prototype, bytes, options, walk));
}

Result<std::string> Messages::write(const Value& tree, const Options& options) const {
  const pb::LogSilencer quiet;
  codec::Walk walk("cannot write protobuf", options.bytes_max);
  Result<Value> bytes = walk.result(encode(*prototype, tree, walk));
  if (!bytes) return bytes.error();
  return std::move(bytes->text());
}

bool Messages::starts_with_field(std::string_view bytes) const {
  bytes = bytes.substr(0, 5);
  pb::io::CodedInputStream input(reinterpret_cast<const uint8_t*>(bytes.data()),
                                 static_cast<int>(bytes.size()));
  const auto number = static_cast<int>(input.ReadTag() >> 3U);
  return prototype->GetDescriptor()->FindFieldByNumber(number) != nullptr;
}

struct Service::State {
  pb::DescriptorPool pool;
  pb::DynamicMessageFactory factory;
  std::string name;
  std::vector<Method> methods;

  Messages messages(const pb::Descriptor* type, bool stream) {
    const pb::Message* const prototype = factory.GetPrototype(type);
    const Shape shape = shape_of(*prototype);
    return {prototype, stream, shape == Shape::wrapper, shape == Shape::fields,
            type->field_count() == 0};
  }
};

Result<Service> Service::load(const std::string& set, const std::string& name) {
  const pb::LogSilencer quiet;
  const Error unfit(ErrorKind::config, "the file is no descriptor set with all its imports",
                    "write it with protoc --include_imports --descriptor_set_out=FILE");
  pb::FileDescriptorSet files;
  if (!files.ParseFromString(set) || files.file().empty()) return unfit;
  auto state = std::make_shared<State>();
  const pb::ServiceDescriptor* found = nullptr;
  std::string names;
  for (const pb::FileDescriptorProto& source : files.file()) {
    const pb::FileDescriptor* const file = build_file(state->pool, source, nullptr);
    if (!file) return unfit;
    for (int i = 0; i < file->service_count(); ++i) {
      const pb::ServiceDescriptor* const one = file->service(i);
      names += (names.empty() ? "" : ", ") + one->full_name();
      if (name == one->full_name() ||
          (!found && name == file->options().java_package() + "." + one->name()))
        found = one;
    }
  }
  if (!found)
    return Error(ErrorKind::config, "the schema has no service " + in_quotes(name),
                 names.empty() ? "name the file that declares it" : "it has " + names);
  state->name = found->full_name();
  for (int i = 0; i < found->method_count(); ++i) {
    const pb::MethodDescriptor& method = *found->method(i);
    state->methods.push_back(
        {method.name(), "/" + state->name + "/" + method.name(),
         state->messages(method.input_type(), method.client_streaming()),
         state->messages(method.output_type(), method.server_streaming()),
         method.options().idempotency_level() != pb::MethodOptions::IDEMPOTENCY_UNKNOWN});
  }
  Service out;
  out.state_ = std::move(state);
  return out;
}

const std::string& Service::name() const { return state_->name; }
const std::vector<Method>& Service::methods() const { return state_->methods; }

std::vector<std::string> Service::file_named(const std::string& name) const {
  return serialized(state_->pool.FindFileByName(name));
}

std::vector<std::string> Service::file_of_symbol(const std::string& symbol) const {
  return serialized(state_->pool.FindFileContainingSymbol(symbol));
}

std::vector<std::string> Service::file_of_extension(const std::string& type, int number) const {
  const pb::Descriptor* const base = state_->pool.FindMessageTypeByName(type);
  const Field* const field = base ? state_->pool.FindExtensionByNumber(base, number) : nullptr;
  return serialized(field ? field->file() : nullptr);
}

std::optional<List> Service::extension_numbers(const std::string& type) const {
  const pb::Descriptor* const base = state_->pool.FindMessageTypeByName(type);
  if (!base) return std::nullopt;
  std::vector<const Field*> fields;
  state_->pool.FindAllExtensions(base, &fields);
  List out;
  for (const Field* field : fields) out.emplace_back(field->number());
  return out;
}

}  // namespace drom::protobuf
