// convertBodyTo: converts the body to a type given by its Java or short name, as a Java cast would.
// A failed conversion is an error of kind data and leaves the body unchanged. Plain.
#include "base/charset.hpp"
#include "eip/body_type.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

// Bytes in another character set than UTF-8 become a text, or a text becomes such bytes.
Result<Value> convert_in(std::string_view charset, const Value& value, BodyType type) {
  if (type == BodyType::text && value.is_bytes()) {
    Result<std::string> text = decode_text(value.raw(), charset);
    if (!text) return std::move(text.error());
    return Value(std::move(*text));
  }
  if (type == BodyType::bytes && !value.is_bytes()) {
    Result<std::string> bytes = encode_text(value.to_text(), charset);
    if (!bytes) return std::move(bytes.error());
    return Value(Bytes(std::move(*bytes)));
  }
  return convert(value, type);
}

class ConvertBody final : public Processor {
 public:
  ConvertBody(BodyType type, bool mandatory, std::string charset)
      : type_(type), mandatory_(mandatory), charset_(std::move(charset)) {}
  void run(Batch& batch, Scope&) override {
    for (Exchange& exchange : batch) {
      Value& body = exchange.message.body;
      if (body.is_null()) continue;
      Result<Value> converted =
          charset_.empty() ? convert(body, type_) : convert_in(charset_, body, type_);
      if (converted.ok()) {
        body = std::move(*converted);
      } else if (mandatory_) {
        exchange.fail(std::move(converted.error()));
      } else {
        body = Value();
      }
    }
  }

 private:
  BodyType type_;
  bool mandatory_;
  std::string charset_;  // empty: UTF-8
};

ConfigSpec convert_spec() {
  ConfigSpec spec;
  spec.name = "convertBodyTo";
  spec.title = "Convert Body To";
  spec.doc =
      "Converts the body to a type: String, byte[], Integer, Long, Double, Boolean, BigDecimal, "
      "Map or List, by Java's names with or without package. Map and List are read from JSON text; "
      "an integer drops the fraction of a number; of whole numbers 0 is false. What does not fit "
      "fails with kind data.";
  OptionSpec type = required_option("type", OptionType::text, "The type.");
  type.example = "java.lang.String";
  spec.options.push_back(std::move(type));
  spec.options.push_back(option("mandatory", OptionType::boolean,
                                "False makes the body empty instead of failing.", "true"));
  spec.options.push_back(enum_option(
      "charset",
      {"UTF-8", "utf-8", "utf8", "US-ASCII", "ISO-8859-1", "ISO-8859-2", "ISO-8859-15",
       "windows-1250", "windows-1251", "windows-1252", "UTF-16", "UTF-16LE", "UTF-16BE",
       "Shift_JIS", "GB18030"},
      "Character set of the bytes that become a text, or that a text becomes.", "UTF-8"));
  spec.scalar = "type";
  spec.example = "- convertBodyTo: java.lang.String\n";
  return spec;
}

Step make_convert(const StepSpec&, const Config& config, BuildContext& context) {
  const std::string& name = config.text("type");
  const std::optional<BodyType> type = body_type(name);
  if (!type) {
    std::string hint = suggest_body_type(name);
    if (hint.empty())
      hint = "use String, byte[], Integer, Long, Double, Boolean, BigDecimal, Map or List";
    context.diagnostics().error("E0505", config.where("type"), "unknown type '" + name + "'",
                                std::move(hint));
    return Step();
  }
  std::string charset = config.text("charset");
  if (is_utf8_charset(charset)) charset.clear();
  return Step(std::make_unique<ConvertBody>(*type, config.flag("mandatory"), std::move(charset)));
}

}  // namespace

void register_convert_body_step(Registry& registry) {
  registry.add(StepInfo{"convertBodyTo", convert_spec, make_convert});
}

}  // namespace drom
