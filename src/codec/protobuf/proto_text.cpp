#include "codec/protobuf/proto_text.hpp"

#include <google/protobuf/any.pb.h>
#include <google/protobuf/api.pb.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include <set>

#include "base/base64.hpp"
#include "codec/protobuf/editions.hpp"
#include "codec/protobuf/google_types.hpp"
#include "config/option_value.hpp"
#include "model/body_text.hpp"

namespace drom::protobuf {
namespace {

namespace pb = google::protobuf;

constexpr int kDepthMax = 64;  // of braces and of imports: the parser's recursion has no limit

const pb::FileDescriptor* built_in(const std::string& name) {
  for (const pb::Descriptor* const type :
       {pb::Any::descriptor(), pb::Api::descriptor(), pb::BoolValue::descriptor(),
        pb::Duration::descriptor(), pb::Empty::descriptor(), pb::FieldMask::descriptor(),
        pb::FileOptions::descriptor(), pb::SourceContext::descriptor(), pb::Struct::descriptor(),
        pb::Timestamp::descriptor(), pb::Type::descriptor()})
    if (type->file()->name() == name) return type->file();
  return nullptr;
}

Outline outline_of(const pb::Descriptor& type) {
  Outline out;
  for (int i = 0; i < type.field_count(); ++i) {
    const pb::FieldDescriptor& field = *type.field(i);
    out.keys[field.name()] = !tracks_presence(field);
    out.keys.emplace(field.json_name(), false);
    if (!tracks_presence(field)) ++out.always;
  }
  return out;
}

class Compiler final : public pb::io::ErrorCollector, public pb::DescriptorPool::ErrorCollector {
 public:
  explicit Compiler(const TextReader& read) : read_(read) {}

  Result<CompiledText> compile(const std::string& name) {
    load(name, 0);
    if (error_) return *error_;
    out_.set = set_.SerializeAsString();
    return std::move(out_);
  }

  void AddError(int line, int column, const std::string& what) override {
    fail(parsing_ + ":" + std::to_string(line + 1) + ":" + std::to_string(column + 1) + ": " +
         what);
  }
  void AddError(const std::string& file, const std::string& element, const pb::Message*,
                ErrorLocation, const std::string& what) override {
    fail(file + ": " + element + ": " + what);
  }

 private:
  void fail(const std::string& what) {
    if (!error_) error_.emplace(ErrorKind::config, what);
  }

  void load(const std::string& name, int depth) {
    if (pool_.FindFileByName(name)) return;
    if (out_.imports.contains(name)) fail(name + " imports itself");
    if (depth == kDepthMax) fail(name + " is imported through more than 64 files");
    if (error_) return;
    pb::FileDescriptorProto file;
    if (const pb::FileDescriptor* const known = built_in(name)) {
      known->CopyTo(&file);
    } else {
      parse(name, file);
    }
    file.set_name(name);
    out_.imports[name].assign(file.dependency().begin(), file.dependency().end());
    for (const std::string& import : file.dependency()) load(import, depth + 1);
    const pb::FileDescriptor* const built = error_ ? nullptr : build_file(pool_, file, this);
    if (built) built->CopyTo(set_.add_file());
    if (built && depth == 0)
      list(file.message_type(), file.package(), {}, !from_text_.contains(name));
  }

  void parse(const std::string& name, pb::FileDescriptorProto& file) {
    std::optional<std::string> bytes = read_(name);
    if (!bytes) bytes = google_file(name);
    if (!bytes) return fail("the file " + in_quotes(name) + " is missing");
    // No text is valid base64: each statement has a semicolon or a brace.
    if (const std::optional<std::string> packed = decode_base64(trimmed(*bytes))) {
      if (!file.ParseFromString(*packed)) fail(name + " is neither a .proto text nor a descriptor");
      return;
    }
    const Value content = Bytes(std::move(*bytes));
    std::string buffer;
    const Result<std::string_view> text = text_to_parse(content, buffer);
    if (!text) return fail(name + ": " + text.error().what);
    parsing_ = name;
    std::vector<pb::io::Tokenizer::Token> all = tokens_of(*text);
    if (error_) return;
    const bool has_edition = all.size() > 2 && all[0].text == "edition";
    if (has_edition && !is_known_edition(all[2].text))
      return AddError(all[2].line, all[2].column, "the edition is neither 2023 nor 2024");
    const std::string source = has_edition ? as_proto3(std::move(all)) : std::string(*text);
    pb::io::ArrayInputStream input(source.data(), static_cast<int>(source.size()));
    pb::io::Tokenizer tokens(&input, this);
    pb::compiler::Parser parser;
    parser.RecordErrorsTo(this);
    file.set_name(name);
    if (!parser.Parse(&tokens, &file)) return fail(name + " cannot be parsed");
    if (has_edition) file.set_syntax("editions");
    adapt_options(file);
    from_text_.insert(name);
  }

  std::vector<pb::io::Tokenizer::Token> tokens_of(std::string_view text) {
    pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
    pb::io::Tokenizer tokens(&input, this);
    std::vector<pb::io::Tokenizer::Token> out;
    std::string closers;
    while (!error_ && tokens.Next()) {
      const auto& token = out.emplace_back(tokens.current());
      if (token.text == "{" || token.text == "<") closers += token.text == "{" ? '}' : '>';
      if (token.text.size() == 1 && closers.ends_with(token.text)) closers.pop_back();
      if (closers.size() > kDepthMax)
        AddError(token.line, token.column, "more than 64 levels are nested");
    }
    return out;
  }

  // In a text, the entry type of a map field has a position only if it is spelt out; the parser
  // sets map_entry only for those that it adds. Clients that register a descriptor count them all.
  void list(const pb::RepeatedPtrField<pb::DescriptorProto>& types, const std::string& scope,
            std::vector<int> path, bool counts_entries) {
    path.push_back(0);
    for (const pb::DescriptorProto& type : types) {
      if (type.options().map_entry()) {
        if (counts_entries) ++path.back();
        continue;
      }
      const std::string name = scope.empty() ? type.name() : scope + "." + type.name();
      out_.messages[path] = name;
      out_.outlines[name] = outline_of(*pool_.FindMessageTypeByName(name));
      list(type.nested_type(), name, path, counts_entries);
      ++path.back();
    }
  }

  const TextReader& read_;
  const pb::LogSilencer quiet_;
  pb::DescriptorPool pool_;
  pb::FileDescriptorSet set_;
  CompiledText out_;
  std::set<std::string> from_text_;
  std::string parsing_;
  std::optional<Error> error_;
};

}  // namespace

Result<CompiledText> compile_text(const std::string& name, const TextReader& read) {
  return Compiler(read).compile(name);
}

}  // namespace drom::protobuf
