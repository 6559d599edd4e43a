#include "app/json_fields.hpp"

#include <algorithm>

#include "config/option_value.hpp"
#include "drom/base/json.hpp"
#include "drom/spi/build_context.hpp"
#include "eip/bean_methods.hpp"
#include "model/body_text.hpp"

namespace drom {
namespace {

constexpr std::string_view kJsonMediaType = "application/json";

class FieldEditor final : public Processor {
 public:
  explicit FieldEditor(const Config& config)
      : config_(config), action_(config.text("action")), field_(config.text("field")) {}

  void run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch)
      if (Result<void> done = edit(exchange, scope); !done) exchange.fail(std::move(done.error()));
  }

 private:
  // A failure leaves the message as it was.
  Result<void> edit(Exchange& exchange, Scope& scope) const {
    Message& message = exchange.message;
    const bool declared = message.headers.text("Content-Type") == kJsonMediaType;
    const bool written = message.body.is_text() || message.body.is_bytes();
    Result<Value> body = message.body;
    if (written && (declared || action_ != "hoist")) body = parsed(message.body);
    if (!body) return body.error();
    if (action_ == "hoist") return hoist(message, std::move(*body));
    if (action_ == "insert" && (body->is_list() || body->is_object())) {
      const Result<Value> value = config_.expression("value")->evaluate(exchange, scope.eval());
      if (!value) return value.error();
      const Value text = value->is_null() ? Value() : Value(value->to_text());
      body->is_list() ? body->list().push_back(text) : body->object().set(field_, text);
    } else if (!body->is_object()) {
      if (action_ == "drop" && !body->is_null()) return {};
      return Error(ErrorKind::data, "the body is not a JSON object, so it has no fields",
                   "split a list first, and filter out empty bodies");
    } else if (action_ == "extract") {
      extract(message, *body->as_object(), declared && !config_.flag("trimField"));
      return {};
    } else if (action_ == "toKey") {
      Object key;
      for (const auto& [name, value] : *body->as_object())
        if (lists("fields", name)) key.append(name, value);
      message.headers.set("CamelKafkaKey", to_json(Value(std::move(key))));
      return {};
    } else if (action_ == "drop") {
      body->object().erase(field_);
    } else {
      body = action_ == "mask" ? masked(*body->as_object()) : renamed(*body->as_object());
      if (!body) return body.error();
    }
    message.body = written ? Value(to_json(*body)) : std::move(*body);
    return {};
  }

  static Result<Value> parsed(const Value& body) {
    std::string buffer;
    const Result<std::string_view> text = text_to_parse(body, buffer);
    return text ? parse_json(*text) : text.error();
  }

  bool lists(std::string_view option, std::string_view name) const {
    return std::ranges::count(config_.list(option), name) > 0;
  }

  Result<void> hoist(Message& message, Value body) const {
    Object outer;
    outer.append(field_, std::move(body));
    message.body = to_json(Value(std::move(outer)));
    message.headers.set("Content-Type", kJsonMediaType);
    return {};
  }

  void extract(Message& message, const Object& fields, bool as_json) const {
    const Value* const found = fields.find(field_);
    Value value = found ? *found : Value();
    std::string_view header = config_.text("headerOutputName");
    if (header.empty() || iequals(header, "none")) header = "CamelKameletsExtractFieldName";
    if (config_.flag("headerOutput") &&
        !(config_.flag("strictHeaderCheck") && message.headers.find(header))) {
      message.headers.set(header, std::move(value));
    } else {
      message.body = as_json ? Value(to_json(value)) : std::move(value);
    }
  }

  Result<Value> masked(const Object& fields) const {
    const std::string& replacement = config_.text("replacement");
    Object out;
    for (const auto& [name, value] : fields) {
      Result<Value> shown = value;
      if (lists("fields", name) && !value.is_null()) {
        shown = value.is_number() ? parse_json(replacement) : Value(replacement);
        if (value.is_number() ? !shown || !shown->is_number() : !value.is_text())
          return Error(
              ErrorKind::data,
              "the field " + in_quotes(name) + " cannot be masked with " + in_quotes(replacement),
              "a text takes any replacement and a number takes a number; drop other fields");
      }
      out.append(name, std::move(*shown));
    }
    return Value(std::move(out));
  }

  Result<Value> renamed(const Object& fields) const {
    const auto is_only = [&](std::string_view option, std::string_view word) {
      const std::vector<std::string>& names = config_.list(option);
      return names.empty() || (names.size() == 1 && iequals(names[0], word));
    };
    Object out;
    for (const auto& [name, value] : fields) {
      if (!is_only("enabled", "all") && !lists("enabled", name)) continue;
      if (!is_only("disabled", "none") && lists("disabled", name)) continue;
      std::string_view target = name;
      for (const std::string_view pair : config_.list("renames"))
        if (pair.substr(0, pair.find(':')) == name) target = pair.substr(name.size() + 1);
      out.set(target, value);
    }
    return Value(std::move(out));
  }

  Config config_;
  std::string action_;
  std::string field_;
};

ConfigSpec json_fields_spec() {
  using enum OptionType;
  ConfigSpec spec;
  spec.name = "drom.jsonFields";
  spec.title = "JSON fields";
  spec.doc =
      "Edits the top-level fields of a JSON body when the step `bean` calls it. The built-in kamelets such as mask-field-action use it.";
  spec.options = {
      {.name = "action",
       .type = enumeration,
       .doc = "What it does; toKey sets CamelKafkaKey to a JSON object of `fields`.",
       .values = {"extract", "insert", "drop", "hoist", "mask", "replace", "toKey"},
       .required = true},
      {.name = "field",
       .doc = "The field to extract, insert or drop, or that takes the body in hoist."},
      {.name = "value", .type = expression, .doc = "insert: the text of the field."},
      {.name = "fields", .type = list, .doc = "mask and toKey: the fields."},
      {.name = "replacement", .doc = "mask: what the fields become."},
      {.name = "renames", .type = list, .doc = "replace: pairs OLD:NEW."},
      {.name = "enabled", .type = list, .doc = "replace: the fields to keep.", .fallback = "all"},
      {.name = "disabled", .type = list, .doc = "replace: the fields to drop.", .fallback = "none"},
      {.name = "headerOutput",
       .type = boolean,
       .doc = "extract: sets a header instead of the body.",
       .fallback = "false"},
      {.name = "headerOutputName",
       .doc = "extract: that header; by default CamelKameletsExtractFieldName."},
      {.name = "strictHeaderCheck",
       .type = boolean,
       .doc = "extract: sets the body if that header exists.",
       .fallback = "false"},
      {.name = "trimField",
       .type = boolean,
       .doc = "extract: gives the plain value also if Content-Type is application/json.",
       .fallback = "false"},
  };
  spec.example =
      "- beans:\n    - name: noPin\n      type: drom.jsonFields\n      properties: {action: drop, field: pin}\n";
  return spec;
}

Result<void> make_json_fields(const std::string& name, const Config& config,
                              BuildContext& context) {
  const std::string& action = config.text("action");
  const char* needed = action == "mask" || action == "toKey" ? "fields" : "field";
  if (action == "insert" && config.given(needed)) needed = "value";
  if (action != "replace" && !config.given(needed))
    return Error(ErrorKind::config, "the action " + action + " needs '" + needed + "'");
  for (const std::string& pair : config.list("renames"))
    if (pair.find(':') >= pair.size() - 1)
      return Error(ErrorKind::config, "renames: " + in_quotes(pair) + " has no new name",
                   "write OLD:NEW");
  const auto methods = std::make_shared<BeanMethods>();
  methods->make = [config](std::string_view, const Location&, BuildContext&) {
    return Step(std::make_unique<FieldEditor>(config));
  };
  context.registry().bind(name, methods);
  return {};
}

}  // namespace

void register_json_fields(Registry& registry) {
  registry.add(BeanInfo{"drom.jsonFields", json_fields_spec, make_json_fields, {}});
  registry.allow_copies(PartKind::bean_type, "drom.jsonFields");
}

}  // namespace drom
