#include "protobuf/service.hpp"

#include <google/protobuf/any.pb.h>
#include <google/protobuf/compiler/importer.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include <set>

#include "config/option_value.hpp"
#include "protobuf/convert.hpp"

namespace drom::protobuf {
namespace {

namespace fs = std::filesystem;

struct FirstError final : pb::compiler::MultiFileErrorCollector {
  void AddError(const std::string& file, int line, int column, const std::string& what) override {
    if (!text.empty()) return;
    text = file;
    if (line >= 0) text += ":" + std::to_string(line + 1) + ":" + std::to_string(column + 1);
    text += ": " + what;
  }
  std::string text;
};

// Each file follows its imports.
void collect(const pb::FileDescriptor& file, std::set<std::string>& seen,
             pb::FileDescriptorSet& out) {
  if (!seen.insert(file.name()).second) return;
  for (int i = 0; i < file.dependency_count(); ++i) collect(*file.dependency(i), seen, out);
  pb::FileDescriptorProto* const copy = out.add_file();
  file.CopyTo(copy);
  file.CopyJsonNameTo(copy);
}

pb::FileDescriptorSet with_imports(const pb::FileDescriptor* file) {
  std::set<std::string> seen;
  pb::FileDescriptorSet out;
  if (file) collect(*file, seen, out);
  return out;
}

std::vector<std::string> serialized(const pb::FileDescriptor* file) {
  const pb::FileDescriptorSet all = with_imports(file);
  std::vector<std::string> out;
  for (int i = all.file_size(); i-- > 0;) out.push_back(all.file(i).SerializeAsString());
  return out;
}

}  // namespace

Result<std::string> compile_file(const fs::path& file, std::vector<fs::path> folders) {
  const pb::LogSilencer quiet;
  // The generated pool of a static library has only the types that the program names.
  pb::SimpleDescriptorDatabase known;
  for (const pb::Descriptor* type :
       {pb::Any::descriptor(), pb::Duration::descriptor(), pb::Empty::descriptor(),
        pb::FieldMask::descriptor(), pb::Struct::descriptor(), pb::Timestamp::descriptor(),
        pb::BoolValue::descriptor(), pb::FileOptions::descriptor()})
    known.Add(with_imports(type->file()).file(0));
  const auto whole = [](const fs::path& path) {
    std::error_code reported_as_missing;
    return fs::absolute(path, reported_as_missing).lexically_normal();
  };
  folders.push_back(whole(file).parent_path());
  pb::compiler::DiskSourceTree tree;
  for (const fs::path& folder : folders) tree.MapPath("", whole(folder));
  std::string name, other;
  if (tree.DiskFileToVirtualFile(whole(file), &name, &other) ==
      pb::compiler::DiskSourceTree::SHADOWED)
    return Error(ErrorKind::config, other + " hides " + file.string(), "change importPaths");
  FirstError error;
  pb::compiler::SourceTreeDescriptorDatabase sources(&tree, &known);
  sources.RecordErrorsTo(&error);
  const pb::DescriptorPool pool(&sources, sources.GetValidationErrorCollector());
  if (const pb::FileDescriptor* const built = pool.FindFileByName(name))
    return with_imports(built).SerializeAsString();
  return Error(ErrorKind::config, error.text,
               "files must be proto2 or proto3; importPaths names the folders of imports");
}

std::string compile_own(const std::string& file_name, const std::string& text) {
  pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokens(&input, nullptr);
  pb::FileDescriptorSet out;
  out.add_file()->set_name(file_name);
  const bool parsed = pb::compiler::Parser().Parse(&tokens, out.mutable_file(0));
  DROM_ASSERT(parsed);
  return out.SerializeAsString();
}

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

// The pool has no source tree, so a name from a client never opens a file.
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
    const pb::FileDescriptor* const file = state->pool.BuildFile(source);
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
