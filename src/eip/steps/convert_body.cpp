// convertBodyTo, convertHeaderTo, convertVariableTo: convert a value to a type given by its Java or
// short name. A failed conversion is an error of kind data and leaves the value unchanged. Plain.
#include "base/charset.hpp"
#include "base/utf8.hpp"
#include "eip/body_type.hpp"
#include "expr/variables.hpp"
#include "spi/attachments/failed_answer.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

// Bytes in another character set than UTF-8 become a text, or a text becomes such bytes.
Result<Value> convert_in(std::string_view charset, const Value& value, BodyType type) {
  // For a decoded text, UTF-8 is no new claim about its bytes, unless they are such letters.
  const bool stays =
      value.is_bytes() && value.as_bytes()->encoded() && is_utf8_charset(charset) &&
      (is_ascii(value.raw()) || find_invalid_utf8(value.raw()) != std::string_view::npos);
  if (type == BodyType::text && value.is_bytes() && !stays) {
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
        FailedAnswer::convert_body(exchange, std::move(*converted));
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

class ConvertNamed final : public Processor {
 public:
  struct Options {
    bool header = false;  // else a variable
    ExpressionPtr from;
    ExpressionPtr to;
    BodyType type = BodyType::any;
    bool mandatory = true;
    std::string charset;  // empty: UTF-8
  };
  explicit ConvertNamed(Options options) : o_(std::move(options)) {}
  bool takes_streams() const override { return !o_.from->reads_body() && !o_.to->reads_body(); }
  void run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch)
      if (Result<void> done = apply(exchange, scope.eval()); !done)
        exchange.fail(std::move(done.error()));
  }

 private:
  Result<void> apply(Exchange& exchange, const EvalScope& scope) const {
    const Result<Value> from = o_.from->evaluate(exchange, scope);
    const Result<Value> to = o_.to->evaluate(exchange, scope);
    if (!from || !to) return from ? to.error() : from.error();
    const std::string name = from->to_text();
    if (o_.header) return convert_header(exchange.message.headers, name, to->to_text());
    const Value value = get_variable(exchange, scope, name);
    if (value.is_null() && !o_.mandatory) return {};
    if (value.is_null())
      return Error(ErrorKind::data, "there is no variable '" + name + "'",
                   "set it first, or write `mandatory: false`");
    Result<Value> out = converted(name, value);
    return out ? set_variable(exchange, scope, to->to_text(), std::move(*out)) : out.error();
  }

  // The origin stays, or a converted request parameter would be sent on as a header.
  Result<void> convert_header(Headers& headers, const std::string& from,
                              const std::string& to) const {
    for (const Headers::Entry& header : headers) {
      if (!iequals(header.first, from) || header.second.is_null()) continue;
      Result<Value> out = converted(from, header.second);
      if (!out) return std::move(out.error());
      headers.set(to, std::move(*out), iequals(from, to) ? header.origin : HeaderOrigin::route);
      break;
    }
    return {};
  }

  // As in Camel, a text that is no number fails even if the conversion is optional.
  Result<Value> converted(const std::string& name, const Value& value) const {
    Result<Value> out =
        o_.charset.empty() ? convert(value, o_.type) : convert_in(o_.charset, value, o_.type);
    if (out) return out;
    if (!o_.mandatory && (o_.type == BodyType::object || o_.type == BodyType::list)) return Value();
    std::string& what = out.error().what;
    constexpr std::string_view kBody = "a body";
    // lint: allow(error-wording) only puts the name into the sentence
    what = "'" + name + (what.starts_with(kBody) ? "'" + what.substr(kBody.size()) : "': " + what);
    return out;
  }

  Options o_;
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

ConfigSpec named_spec(const std::string& title, const std::string& noun) {
  ConfigSpec spec = convert_spec();
  spec.name = "convert" + title + "To";
  spec.title = "Convert " + title + " To";
  spec.doc = "Converts a " + noun + " to one of the types of convertBodyTo.";
  spec.options[1].doc =
      "False accepts a missing variable, and gives null for what is no Map or List. A missing header is always accepted.";
  spec.options.push_back(
      {.name = "name", .doc = "The " + noun + ", with ${...} filled in.", .required = true});
  spec.options.push_back({.name = "toName", .doc = "Where the result goes; by default to `name`."});
  spec.scalar.clear();
  spec.example = "- " + spec.name + ":\n    name: count\n    type: int\n";
  return spec;
}
ConfigSpec header_spec() { return named_spec("Header", "header"); }
ConfigSpec variable_spec() { return named_spec("Variable", "variable"); }

Step make_convert(const StepSpec& spec, const Config& config, BuildContext& context) {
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
  std::string charset = config.given("charset") ? config.text("charset") : "";
  const bool mandatory = config.flag("mandatory");
  if (spec.name == "convertBodyTo")
    return Step(std::make_unique<ConvertBody>(*type, mandatory, std::move(charset)));
  const ExpressionPtr from = compile_template(config.text("name"), config.where("name"), context);
  const ExpressionPtr to = config.has("toName") ? compile_template(config.text("toName"),
                                                                   config.where("toName"), context)
                                                : from;
  if (!from || !to) return Step();
  return Step(std::make_unique<ConvertNamed>(ConvertNamed::Options{
      spec.name == "convertHeaderTo", from, to, *type, mandatory, std::move(charset)}));
}

}  // namespace

void register_convert_body_step(Registry& registry) {
  registry.add(
      StepInfo{"convertBodyTo", convert_spec, make_convert, {.copies = true, .never_waits = true}});
  registry.add(StepInfo{
      "convertHeaderTo", header_spec, make_convert, {.copies = true, .never_waits = true}});
  registry.add(StepInfo{
      "convertVariableTo", variable_spec, make_convert, {.copies = true, .never_waits = true}});
}

}  // namespace drom
