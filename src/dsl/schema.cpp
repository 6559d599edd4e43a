#include "dsl/schema.hpp"

#include "config/option_value.hpp"
#include "drom/base/json.hpp"
#include "drom/spi/route_specs.hpp"
#include "dsl/schema_node.hpp"
#include "spi/option_sides.hpp"
#include "spi/specs/around_specs.hpp"
#include "spi/specs/route_template.hpp"

namespace drom {
namespace {

using schema::closed_object;
using schema::Definitions;
using schema::reference;

// A map with exactly one name: a step, an item.
Value single(Object properties) {
  Object out = closed_object(std::move(properties));
  out.set("minProperties", 1);
  out.set("maxProperties", 1);
  return out;
}

Value list_of(Value items) {
  Object out;
  out.set("type", "array");
  out.set("items", std::move(items));
  return out;
}

Value steps_of(Value step) {
  Value out = list_of(std::move(step));
  out.object().set("type", List{Value("array"), Value("null")});
  return out;
}

// What `parameters` holds depends on the scheme of `uri`.
Value when_scheme(const std::string& scheme, const std::string& definition) {
  Object uri;
  uri.set("pattern", "^" + scheme + "(:|$)");
  Object has_uri;
  has_uri.set("uri", std::move(uri));
  Object condition;
  condition.set("properties", std::move(has_uri));
  condition.set("required", List{Value("uri")});
  Object parameters;
  parameters.set("parameters", reference(definition));
  Object consequence;
  consequence.set("properties", std::move(parameters));
  Object out;
  out.set("if", std::move(condition));
  out.set("then", std::move(consequence));
  return out;
}

// The side is only a note, because an option of the other side loads. Editors show the description.
Value endpoint_option(const ConfigSpec& spec, OptionSpec option) {
  const OptionSide side = side_of(spec, option);
  if (spec.consumes && spec.produces && (side == OptionSide::source || side == OptionSide::target))
    option.doc += " Only for a " + side_name(side) + ".";
  Value out = schema::option(schema::as_parameter(option));
  if (side != OptionSide::undeclared) out.object().set("x-side", side_name(side));
  return out;
}

// A dotted name can also be written as nested maps. Their insides are not checked, because one name
// can be a prefix of another (`table` and `table.field.event.id`).
void allow_nested(Object& options, const std::string& name) {
  const size_t dot = name.find('.');
  if (dot == std::string::npos) return;
  const std::string first = name.substr(0, dot);
  const Value map = schema::one_of_types({"object"});
  const Value* const own = options.find(first);
  if (!own) return options.set(first, map);
  if (*own == map || own->as_object()->find("if")) return;
  Object either;
  either.set("if", map);
  either.set("else", *own);
  for (const char* const note : {"description", "default", "examples", "x-side"})
    if (const Value* const value = own->as_object()->find(note)) either.set(note, *value);
  options.set(first, std::move(either));
}

// For endpoints and beans.
Value endpoint_parameters(const ConfigSpec& spec) {
  Object options;
  std::string spellings;
  for (const OptionSpec& option : spec.options) {
    options.set(option.name, endpoint_option(spec, option));
    if (dashed(option.name) != option.name) spellings += '|' + dashed(option.name);
  }
  for (const OptionSpec& option : spec.options) allow_nested(options, option.name);
  for (const std::string& prefix : spec.free_prefixes) allow_nested(options, prefix);
  if (spec.produces || spec.consumes) spellings += "|exchangePattern|lazyStartProducer|synchronous";
  if (spec.produces)
    options.set("resilience", endpoint_option(spec, {.name = "resilience",
                                                     .doc = "The name of a resilience policy.",
                                                     .side = OptionSide::target}));
  Object out = closed_object(std::move(options));
  if (spec.free_parameters) out.set("additionalProperties", true);
  Object patterns;
  for (const std::string& prefix : spec.free_prefixes) patterns.set("^" + prefix, true);
  if (!spellings.empty()) patterns.set("^(" + spellings.substr(1) + ")$", reference("list"));
  if (!patterns.empty()) out.set("patternProperties", std::move(patterns));
  out.set("type", List{Value("object"), Value("null")});
  out.set("title", spec.title);
  out.set("description", spec.doc);
  return out;
}

Value error_handler(Definitions& definitions) {
  Object properties;
  for (const ConfigSpec& spec :
       {dead_letter_channel_spec(), default_error_handler_spec(), no_error_handler_spec()})
    properties.set(spec.name, definitions.set(spec.name, definitions.node(spec)));
  List one;
  for (const auto& [name, handler] : properties)
    one.emplace_back(Object()).object().set("required", List{Value(name)});
  properties.set("id", reference("text"));
  Object out = closed_object(std::move(properties));
  out.set("oneOf", std::move(one));
  return out;
}

// `node` with more properties than its spec names.
Value with_property(Value node, const std::string& name, Value value, bool required) {
  Object& map = node.object();
  Value* holder = map.find("properties");
  // With short forms the object form is the first of anyOf.
  Object& form = holder ? map : map.find("anyOf")->list().front().object();
  form.find("properties")->object().set(name, std::move(value));
  if (required) form.set("required", List{Value(name)});
  return node;
}

// Other names than ours are those of Java classes.
Value bean_type(const Registry& registry) {
  const std::vector<std::string> types = registry.bean_types();
  Object known;
  known.set("enum", List(types.begin(), types.end()));
  Object foreign;
  foreign.set("type", "string");
  foreign.set("pattern", "^(?!drom\\.)");
  Object out;
  out.set("anyOf", List{Value(std::move(known)), Value(std::move(foreign))});
  return out;
}

Value bean(const Registry& registry, Definitions& definitions) {
  Object properties;
  properties.set("name", reference("text"));
  properties.set("type", bean_type(registry));
  properties.set("constructors", schema::one_of_types({"object"}));
  properties.set("properties", schema::one_of_types({"object", "null"}));
  Object out = closed_object(std::move(properties));
  out.set("required", List{Value("name"), Value("type")});
  List conditions;
  for (const std::string& type : registry.bean_types()) {
    const ConfigSpec spec = registry.bean_type(type)->spec();
    definitions.set("bean." + type, endpoint_parameters(spec));
    List names{Value(type), Value("#class:" + type)};
    for (const std::string& alias : registry.bean_type(type)->aliases)
      names.insert(names.end(), {Value(alias), Value("#class:" + alias)});
    Object is_type;
    is_type.set("enum", std::move(names));
    Object has_type;
    has_type.set("type", std::move(is_type));
    Object condition;
    condition.set("properties", std::move(has_type));
    Object consequence;
    Object inner;
    inner.set("properties", reference("bean." + type));
    consequence.set("properties", std::move(inner));
    Object rule;
    rule.set("if", std::move(condition));
    rule.set("then", std::move(consequence));
    conditions.emplace_back(std::move(rule));
  }
  if (!conditions.empty()) out.set("allOf", std::move(conditions));
  return out;
}

Value items(const Registry& registry, Definitions& definitions) {
  Object out;
  out.set("from", reference("from"));
  Value route = with_property(definitions.node(route_spec()), "errorHandler",
                              reference("errorHandler"), false);
  out.set("route", with_property(std::move(route), "from", reference("from"), true));
  out.set("onException", reference("onException"));
  for (const ConfigSpec& spec : around_specs()) out.set(spec.name, reference(spec.name));
  out.set("errorHandler", reference("errorHandler"));
  out.set("deadLetterChannel", reference("deadLetterChannel"));
  out.set("routeConfiguration", with_property(definitions.node(route_configuration_spec()),
                                              "errorHandler", reference("errorHandler"), false));
  const Value beans = definitions.set("beans", list_of(bean(registry, definitions)));
  out.set("beans", beans);
  if (registry.step("marshal")) out.set("dataFormats", list_of(reference("step.marshal")));
  Value pattern = with_property(definitions.node(route_template_spec()), "beans", beans, false);
  for (const char* const body : {"from", "route"})
    pattern = with_property(std::move(pattern), body, *out.find(body), false);
  out.set("routeTemplate", std::move(pattern));
  out.set("templatedRoute",
          with_property(definitions.node(templated_route_spec()), "beans", beans, false));
  out.set("rest", definitions.node(rest_spec()));
  out.set("restConfiguration", definitions.node(rest_configuration_spec()));
  return single(std::move(out));
}

// JSON with about one option on each line: small, and readable in a diff.
std::string lines_of(const Value& value, const std::string& line_start) {
  constexpr size_t kLineMax = 400;
  std::string out = to_json(value);
  if (out.size() <= kLineMax || value.is_text()) return out;
  const std::string inner = line_start + " ";
  const char closing = out.back();
  out.resize(1);
  if (const Object* const object = value.as_object())
    for (const auto& [name, member] : *object)
      out += inner + to_json(name) + ": " + lines_of(member, inner) + ",";
  if (const List* const list = value.as_list())
    for (const Value& item : *list) out += inner + lines_of(item, inner) + ",";
  out.pop_back();
  return out + line_start + closing;
}

}  // namespace

std::string route_file_schema(const Registry& registry) {
  Definitions definitions(registry.languages());
  Object steps;
  for (const std::string& name : registry.step_names()) {
    definitions.set("step." + name, definitions.node(registry.step_spec(name)));
    steps.set(name, reference("step." + name));
  }
  List schemes;
  for (const std::string& scheme : registry.component_names()) {
    const ComponentInfo& info = *registry.component(scheme);
    definitions.set("endpoint." + scheme, endpoint_parameters(info.spec()));
    schemes.push_back(when_scheme(scheme, "endpoint." + scheme));
    for (const std::string& alias : info.aliases)
      schemes.push_back(when_scheme(alias, "endpoint." + scheme));
  }
  Object endpoint;
  if (!schemes.empty()) endpoint.set("allOf", std::move(schemes));
  definitions.set("item", items(registry, definitions));
  definitions.set("from", with_property(definitions.node(from_spec()), "steps",
                                        steps_of(reference("routeStep")), false));
  definitions.set("errorHandler", error_handler(definitions));
  definitions.set("steps", steps_of(definitions.set("step", single(steps))));
  // These are steps only directly below `from`.
  for (const ConfigSpec& spec : around_specs())
    steps.set(spec.name, definitions.set(spec.name, definitions.node(spec)));
  steps.set("onException", definitions.set("onException", definitions.node(on_exception_spec())));
  definitions.set("routeStep", single(std::move(steps)));
  definitions.set("endpoint", std::move(endpoint));

  Object out;
  out.set("$schema", "https://json-schema.org/draft/2020-12/schema");
  out.set("title", "Dromedary route file");
  // A map is a Kamelet, a Pipe or another resource of Kubernetes, which is not checked.
  out.set("type", List{Value("array"), Value("object")});
  out.set("required", List{Value("kind")});
  out.set("items", reference("item"));
  out.set("$defs", definitions.take());
  return lines_of(out, "\n") + "\n";
}

}  // namespace drom
