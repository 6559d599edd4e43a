// json-validator: checks JSON text or a value tree against a JSON Schema.
#include "codec/json_schema/schema.hpp"
#include "codec/validator.hpp"
#include "drom/base/json.hpp"
#include "model/body_text.hpp"

namespace drom {
namespace {

using json_schema::Schema;

// A tree is checked as the JSON that it would be sent as. Parsing is strict, because a later reader
// might take the other one of two equal keys.
Result<void> validate(const Schema& schema, const Value& value) {
  std::string buffer;
  const Result<std::string_view> text = text_to_parse(value, buffer);
  const Result<Value> document = text ? parse_json(*text) : text.error();
  return document ? schema.validate(*document) : document.error();
}

ConfigSpec json_validator_spec() {
  ConfigSpec spec = codec::validator_spec("json-validator", "order.json");
  spec.title = "JSON Schema Validator";
  spec.doc =
      "Fails a message that does not match a JSON Schema, drafts 4 to 2020-12. An unknown keyword gives a warning when the route loads.";
  spec.options.push_back(
      flag("assertFormats",
           "Checks `format`. By default drafts 4 to 7 do, and later drafts do not.", ""));
  spec.options.push_back(flag("contentCache", "Must be true: the schema is read once.", "true"));
  spec.options.push_back(
      flag("allowContextMapAll", "Has no effect: a schema is not a template.", ""));
  for (const char* name : {"objectMapper", "uriSchemaLoader", "enabledDeserializationFeatures",
                           "disabledDeserializationFeatures"})
    spec.foreign.push_back(
        {name, "leave it out: JSON is read strictly, and schemas are local files"});
  return spec;
}

Result<std::unique_ptr<Endpoint>> make_json_validator(const Config& config, BuildContext& context) {
  if (!config.flag("contentCache"))
    return Error(ErrorKind::config, "the schema is read only once", "leave contentCache out");
  const auto path = codec::find_schema(config.text("resourceUri"), config.where());
  if (!path) return path.error();
  const std::optional<bool> formats =
      config.has("assertFormats") ? std::optional(config.flag("assertFormats")) : std::nullopt;
  const Result<Schema> loaded = Schema::load(*path, formats);
  if (!loaded) return loaded.error();
  if (!formats && loaded->skips_formats())
    context.diagnostics().warning("E0550", config.where(),
                                  "`format` is not checked in this draft of JSON Schema",
                                  "set assertFormats to true or false");
  for (const auto& [what, place] : loaded->ignored())
    context.diagnostics().warning("E0551", config.where(), place + ": " + what + " is not checked",
                                  "check its spelling; a keyword that begins with x- is a note");
  const std::string package = "org.apache.camel.component.jsonvalidator.";
  return codec::validator_endpoint(
      {.scheme = "json-validator",
       .check = [schema = *loaded](const Value& value) { return validate(schema, value); },
       .invalid = package + "JsonValidationException",
       .no_body = package + "NoJsonBodyValidationException",
       .no_header = package + "NoJsonHeaderValidationException"},
      config);
}

}  // namespace

void register_json_validator_connector(Registry& registry) {
  registry.add(ComponentInfo{.scheme = "json-validator",
                             .spec = json_validator_spec,
                             .make = make_json_validator,
                             .path_is_code = true,
                             .local = true});
  registry.allow_copies(PartKind::component, "json-validator");
}

}  // namespace drom
