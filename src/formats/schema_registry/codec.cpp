#include "formats/schema_registry/codec.hpp"

#include "codec/avro/schema.hpp"
#include "codec/json_schema/schema.hpp"
#include "codec/protobuf/message_type.hpp"
#include "config/option_value.hpp"
#include "drom/base/json.hpp"
#include "formats/schema_registry/schema_id.hpp"
#include "model/body_text.hpp"

namespace drom::schema_registry {
namespace {

// A body can be the JSON text of an object or a list, as the payload of an outbox row is.
Result<Value> tree_of(const Value& body) {
  if (!body.is_text() && !body.is_bytes()) return body;
  std::string buffer;
  const Result<std::string_view> text = text_to_parse(body, buffer);
  if (!text) return body;
  const size_t first = text->find_first_not_of(" \t\r\n");
  const bool is_json = first != std::string_view::npos && first == text->find_first_of("{[");
  if (is_json) return parse_json(*text);
  return body.is_readable() ? Value(*text) : body;
}

class AvroCodec final : public Codec {
 public:
  AvroCodec(avro::Schema schema, size_t bytes_max)
      : schema_(std::move(schema)), root_(*schema_.types[0]), bytes_max_(bytes_max) {}

  // The registry's clients write a schema of only bytes without the length.
  Result<Value> read(std::string_view&, std::string_view& data, Codec* reader) override {
    if (root_.kind == avro::Kind::bytes) return Value(Bytes(std::string(data)));
    return avro::read_datum(schema_, data, bytes_max_,
                            reader ? &dynamic_cast<AvroCodec&>(*reader).schema_ : nullptr);
  }
  Result<Value> write(const Value& body, std::string&) override {
    if (root_.kind == avro::Kind::bytes) {
      if (body.is_bytes() || body.is_text()) return body;
      return Error(ErrorKind::data, "cannot write Avro: expected bytes, found " +
                                        std::string(to_string(body.kind())));
    }
    const Result<Value> tree = root_.kind == avro::Kind::string ? body : tree_of(body);
    return tree ? avro::write_datum(schema_, *tree, bytes_max_) : tree;
  }
  std::string record_name() const override {
    return root_.kind == avro::Kind::record ? root_.name : "";
  }

 private:
  avro::Schema schema_;
  const avro::Type& root_;
  size_t bytes_max_;
};

class JsonCodec final : public Codec {
 public:
  JsonCodec(std::optional<json_schema::Schema> schema, std::string title)
      : schema_(std::move(schema)), title_(std::move(title)) {}

  Result<Value> read(std::string_view&, std::string_view& data, Codec* reader) override {
    return (reader ? dynamic_cast<JsonCodec&>(*reader) : *this).checked(parse_json(data));
  }
  Result<Value> write(const Value& body, std::string&) override {
    const Result<Value> tree = checked(tree_of(body));
    return tree ? Value(to_json(*tree)) : tree;
  }
  std::string record_name() const override { return title_; }

 private:
  Result<Value> checked(Result<Value> tree) const {
    if (!tree || !schema_) return tree;
    const Result<void> valid = schema_->validate(*tree);
    return valid ? std::move(tree) : valid.error();
  }

  std::optional<json_schema::Schema> schema_;
  std::string title_;
};

class ProtobufCodec final : public Codec {
 public:
  ProtobufCodec(protobuf::CompiledText file, const CodecOptions& options)
      : file_(std::move(file)),
        written_(options.message_type),
        options_{.bytes_max = options.bytes_max} {
    for (const auto& [position, name] : file_.messages) {
      if (!written_.empty() && name != written_ && !name.ends_with("." + written_)) continue;
      written_ = name;
      position_ = write_position(position);
      break;
    }
  }

  Result<Value> read(std::string_view& after_id, std::string_view& data, Codec* reader) override {
    const Result<Position> position = take_position(after_id);
    if (!position) return position.error();
    const auto found = file_.messages.find(*position);
    if (found == file_.messages.end())
      return Error(ErrorKind::data, "none of the schema's " +
                                        std::to_string(file_.messages.size()) +
                                        " message types has the indexes " +
                                        to_json(List(position->begin(), position->end())));
    const auto& message =
        (reader ? dynamic_cast<ProtobufCodec&>(*reader) : *this).type(found->second);
    return message ? message->read(data, options_) : message.error();
  }
  Result<Value> write(const Value& body, std::string& id) override {
    if (position_.empty())
      return Error(ErrorKind::denied, "the schema has no message " + in_quotes(written_),
                   "set messageType to one of the schema's own messages");
    id += position_;
    const auto& message = type(written_);
    const Result<Value> tree = message ? tree_of(body) : message.error();
    return tree ? message->write(*tree, options_) : tree;
  }
  std::string record_name() const override { return position_.empty() ? "" : written_; }

 private:
  const Result<protobuf::MessageType>& type(const std::string& name) {
    if (const auto found = types_.find(name); found != types_.end()) return found->second;
    Result<protobuf::MessageType> loaded = protobuf::MessageType::load(file_.set, name);
    if (!loaded) loaded.error().kind = ErrorKind::data;
    return types_.emplace(name, std::move(loaded)).first->second;
  }

  protobuf::CompiledText file_;
  std::string written_;
  std::string position_;  // empty: the file lacks written_
  protobuf::Options options_;
  std::map<std::string, Result<protobuf::MessageType>> types_;
};

constexpr std::pair<std::string_view, const char*> kKnownImports[] = {
    {"confluent/meta.proto", R"(package confluent; import "google/protobuf/descriptor.proto";
      message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; }
      extend google.protobuf.FileOptions { Meta file_meta = 1088; }
      extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
      extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
      extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
      extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; })"},
    {"confluent/type/decimal.proto", R"(package confluent.type;
      message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; })"},
    {"google/type/date.proto", R"(package google.type;
      message Date { int32 year = 1; int32 month = 2; int32 day = 3; })"},
    {"google/type/timeofday.proto", R"(package google.type;
      message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; })"},
    {"google/type/money.proto", R"(package google.type;
      message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; })"},
    {"google/type/latlng.proto", R"(package google.type;
      message LatLng { double latitude = 1; double longitude = 2; })"},
};

using CodecPtr = std::unique_ptr<Codec>;

Result<CodecPtr> make_protobuf(const std::string& text, const Texts& references,
                               const CodecOptions& options) {
  Result<protobuf::CompiledText> file = compile_proto(text, [&](const std::string& name) {
    const auto found = std::ranges::find(references, name, &Texts::value_type::first);
    return found == references.end() ? std::nullopt : std::optional(found->second);
  });
  if (!file) return file.error();
  return CodecPtr(std::make_unique<ProtobufCodec>(std::move(*file), options));
}

Result<CodecPtr> make_json(const Value& document, const Object& references, bool validates) {
  const Value* const title = document.is_object() ? document.as_object()->find("title") : nullptr;
  std::optional<json_schema::Schema> schema;
  if (validates) {
    Result<json_schema::Schema> compiled = json_schema::Schema::of(document, references);
    if (!compiled)
      return Error(ErrorKind::config, compiled.error().what, "validate: false skips it");
    schema = std::move(*compiled);
  }
  return CodecPtr(std::make_unique<JsonCodec>(std::move(schema), title ? title->to_text() : ""));
}

}  // namespace

Result<protobuf::CompiledText> compile_proto(const std::string& text,
                                             const protobuf::TextReader& imports) {
  return protobuf::compile_text(kOwnProto, [&](const std::string& name) {
    std::optional<std::string> out = name == kOwnProto ? text : imports(name);
    for (const auto& [path, known] : kKnownImports)
      if (!out && name == path) out = std::string("syntax = \"proto3\"; ") + known;
    return out;
  });
}

Result<CodecPtr> make_codec(std::string_view type, const std::string& text, const Texts& references,
                            const CodecOptions& options) {
  if (type == kProtobuf) return make_protobuf(text, references, options);
  if (type != kAvro && type != kJson)
    return Error(ErrorKind::config,
                 "its type is " + in_quotes(type) + "; expected AVRO, PROTOBUF or JSON");
  const Result<Value> document = parse_json(text);
  if (!document) return document.error();
  Object others;
  for (const auto& [name, other] : references) {
    Result<Value> parsed = parse_json(other);
    if (!parsed) return Error(ErrorKind::config, in_quotes(name) + ": " + parsed.error().what);
    others.set(name, std::move(*parsed));
  }
  if (type == kJson) return make_json(*document, others, options.validates);
  Result<avro::Schema> schema = avro::parse_schema(*document, others);
  if (!schema) return schema.error();
  return CodecPtr(std::make_unique<AvroCodec>(std::move(*schema), options.bytes_max));
}

}  // namespace drom::schema_registry
