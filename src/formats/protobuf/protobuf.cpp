// Protocol Buffers as a data format, by a descriptor set instead of generated classes.
#include "codec/binary.hpp"
#include "codec/options.hpp"
#include "codec/protobuf/message_type.hpp"
#include "drom/base/json.hpp"
#include "drom/spi/data_format.hpp"

namespace drom {
namespace {

using protobuf::MessageType;

class ProtobufFormat final : public DataFormat {
 public:
  ProtobufFormat(MessageType type, const Config& config)
      : type_(std::move(type)),
        options_{.with_defaults = config.flag("includeDefaults"),
                 .bytes_max = static_cast<size_t>(config.integer("maxResultSize"))},
        json_(config.text("contentTypeFormat") == "json"),
        sets_content_type_(config.flag("contentTypeHeader")) {}

  Result<Value> marshal(const Value& body) const override {
    Result<Value> out = write(body);
    if (out || (!body.is_text() && !body.is_bytes())) return out;
    const Result<Value> tree = codec::tree_of(body);
    return tree ? write(*tree) : tree;
  }
  Result<Value> unmarshal(const Value& body) const override {
    const Result<std::string_view> bytes = codec::bytes_of(body, "protobuf");
    if (!bytes) return bytes.error();
    if (!json_) return type_.read(*bytes, options_);
    const Result<Value> tree = parse_json(body.letters());
    return tree ? through_wire(*tree, options_) : tree;
  }
  std::string_view content_type() const override {
    if (!sets_content_type_) return "";
    return json_ ? "application/json" : "application/octet-stream";
  }

 private:
  Result<Value> write(const Value& body) const {
    if (!json_) return type_.write(body, options_);
    const Result<Value> tree =
        through_wire(body, {.with_defaults = false, .json = true, .bytes_max = options_.bytes_max});
    return tree ? Value(to_json(*tree)) : tree;
  }
  Result<Value> through_wire(const Value& tree, const protobuf::Options& options) const {
    const Result<Value> bytes = type_.write(tree, options);
    return bytes ? type_.read(bytes->raw(), options) : bytes;
  }

  MessageType type_;
  protobuf::Options options_;
  bool json_;
  bool sets_content_type_;
};

ConfigSpec protobuf_spec() {
  ConfigSpec spec;
  spec.name = "protobuf";
  spec.title = "Protobuf";
  spec.doc = "Value trees to Protocol Buffers messages and back, by a descriptor set.";
  spec.options = {
      {.name = "descriptorSet",
       .doc = "The file that protoc --include_imports --descriptor_set_out writes.",
       .example = "shop.desc",
       .required = true},
      {.name = "instanceClass",
       .doc = "The message type: its full name, or the name of its Java class.",
       .example = "shop.Order",
       .required = true},
      {.name = "contentTypeFormat",
       .type = OptionType::enumeration,
       .doc = "The binary encoding, or ProtoJSON.",
       .fallback = "native",
       .values = {"native", "json"}},
      flag("includeDefaults", "Unmarshal gives the zeros and empty values that the encoding omits.",
           "true"),
      {.name = "library",
       .type = OptionType::enumeration,
       .doc = "Has no effect: there is one library.",
       .values = {"GoogleProtobuf", "Jackson"}},
      codec::result_size_option(),
  };
  codec::add_mapper_options(spec, "application/octet-stream or application/json");
  spec.foreign.push_back({"schemaResolver", "set descriptorSet and instanceClass"});
  spec.example =
      "- unmarshal:\n    protobuf: {descriptorSet: shop.desc, instanceClass: shop.Order}\n";
  return spec;
}

std::unique_ptr<DataFormat> make_protobuf(const Config& config, BuildContext& context) {
  if (!config.has("descriptorSet") || !config.has("instanceClass")) return nullptr;  // reported
  if (!codec::check_tree_type(config, "unmarshalType", context)) return nullptr;
  const Result<std::string> set =
      codec::read_schema(codec::find_schema(config.text("descriptorSet"), config.where()));
  Result<MessageType> type =
      set ? MessageType::load(*set, config.text("instanceClass")) : set.error();
  if (!type) return codec::refuse(type.error(), config.where("descriptorSet"), context);
  return std::make_unique<ProtobufFormat>(std::move(*type), config);
}

}  // namespace

void register_protobuf_format(Registry& registry) {
  registry.add_format({.name = "protobuf", .spec = protobuf_spec, .make = make_protobuf});
  registry.allow_copies(PartKind::format, "protobuf");
}

}  // namespace drom
