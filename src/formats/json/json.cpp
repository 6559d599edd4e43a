// JSON as a data format: value trees to text and back. Numbers keep their digits.
#include "base/json_rules.hpp"
#include "codec/jackson.hpp"
#include "drom/spi/data_format.hpp"
#include "model/body_text.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

class JsonFormat final : public DataFormat {
 public:
  JsonFormat(const codec::Jackson& options, size_t bytes_max)
      : options_(options),
        rules_{.unique_keys = options.unique_keys,
               .ignores_rest = !options.refuses_rest,
               .bytes_max = bytes_max} {}
  Result<Value> marshal(const Value& body) const override {
    if (const Result<void> checked = codec::check_writable(body); !checked) return checked.error();
    Value tree = options_.before_writing(body);
    if (options_.wraps_root && !body.is_null()) {
      Object root;
      root.append(std::string(codec::java_name(body)), tree);
      tree = std::move(root);
    }
    return Value(options_.pretty ? to_json_pretty(tree) : to_json(tree));
  }
  Result<Value> unmarshal(const Value& body) const override {
    if (!body.is_text() && !body.is_bytes()) return body;  // a tree already
    Result<Value> read = read_json(body.letters(), rules_);
    // The reader checks UTF-8 itself, so only other charsets need a pass of their own.
    if (!read || (body.is_bytes() && !body.as_bytes()->label().value_or("").empty())) {
      std::string decoded;
      const Result<std::string_view> text = text_to_parse(body, decoded);
      if (!text)
        return Error(ErrorKind::data, "not valid JSON: " + text.error().what, text.error().hint);
      if (!decoded.empty()) read = read_json(decoded, rules_);
    }
    return options_.after_reading(std::move(read));
  }
  std::string_view content_type() const override {
    return options_.sets_content_type ? "application/json" : "";
  }

 private:
  codec::Jackson options_;
  JsonRules rules_;
};

ConfigSpec json_format_spec() {
  ConfigSpec spec;
  spec.name = "json";
  spec.title = "JSON";
  spec.doc =
      "JSON text to value trees and back. 64-bit integers and decimals keep their digits. There "
      "are no Java classes here: whatever unmarshalType would be, the result is a tree.";
  spec.options = {
      enum_option("library",
                  {"Jackson", "jackson", "Gson", "gson", "Fastjson", "fastjson", "Johnzon",
                   "johnzon", "Jsonb", "jsonb"},
                  "Accepted for compatibility with Camel; there is one JSON library.", "Jackson"),
      {.name = "namingStrategy",
       .doc = "Has no effect: as in Camel, the keys of maps stay as they are."},
      flag("combineUnicodeSurrogates", "Has no effect: emoji are never escaped.", ""),
      codec::json_size_option(),
  };
  codec::Jackson::add_options(spec, "application/json");
  spec.foreign.push_back({"schemaResolver", "send the message to json-validator to check it"});
  spec.scalar = "library";
  spec.example = "- marshal:\n    json: {prettyPrint: true}\n";
  return spec;
}

std::unique_ptr<DataFormat> make_json_format(const Config& config, BuildContext& context) {
  const std::optional<codec::Jackson> options = codec::Jackson::read(config, context);
  if (!options) return nullptr;
  return std::make_unique<JsonFormat>(*options,
                                      static_cast<size_t>(config.integer("maxResultSize")));
}

}  // namespace

void register_json_format(Registry& registry) {
  registry.add_format({"json", json_format_spec, make_json_format});
  registry.allow_copies(PartKind::format, "json");
}

}  // namespace drom
