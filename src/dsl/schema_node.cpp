#include "dsl/schema_node.hpp"

#include "base/text.hpp"
#include "config/option_value.hpp"
#include "drom/base/json.hpp"
#include "drom/spi/route_specs.hpp"

namespace drom::schema {
namespace {

// A placeholder, an expression of `toD`, or RAW(...).
constexpr const char* kNotLiteral = R"(\{\{.*\}\}|\$\{|^RAW[({])";

Object types(const std::vector<std::string>& names) {
  Object out;
  if (names.size() == 1) {
    out.set("type", names.front());
    return out;
  }
  List list;
  for (const std::string& name : names) list.emplace_back(name);
  out.set("type", std::move(list));
  return out;
}

Object any_of(List choices) {
  Object out;
  out.set("anyOf", std::move(choices));
  return out;
}

// "[rR]ead..." for a value that the load reads in any case, and with any separator between its words.
std::string any_spelling(std::string_view value) {
  std::string out;
  char before = '-';
  for (const char c : value) {
    const bool separates = c == '-' || c == '_';
    if (separates || (c != small_letter(c) && before != capital_letter(before))) out += "[-_]?";
    if (small_letter(c) != capital_letter(c))
      out += {'[', small_letter(c), capital_letter(c), ']'};
    else if (!separates)
      out += {'[', c, ']'};
    before = c;
  }
  return out;
}

// Editors offer the values of `enum`. YAML reads some of them as numbers or Booleans.
Object choice_of(const std::vector<std::string>& values) {
  List listed;
  std::string spellings;
  for (const std::string& value : values) {
    const Result<Value> typed = parse_json(value);
    listed.push_back(typed && (typed->is_bool() || typed->is_int()) ? *typed : Value(value));
    spellings += (spellings.empty() ? "" : "|") + any_spelling(value);
  }
  Object choice;
  choice.set("enum", std::move(listed));
  Object other = types({"string", "null"});
  other.set("pattern", "^(" + spellings + ")$|" + kNotLiteral);
  return any_of({Value(std::move(choice)), Value(std::move(other))});
}

Object list_schema() {
  Object list = types({"array"});
  list.set("items", reference("text"));
  return any_of({Value(std::move(list)), reference("text")});
}

// The load reads each scalar as a text, and an empty one as no value.
Object value_schema(const OptionSpec& spec) {
  switch (spec.type) {
    case OptionType::integer:
    case OptionType::duration:
    case OptionType::size: return types({"integer", "string", "null"});
    case OptionType::number: return types({"number", "string", "null"});
    case OptionType::boolean: return *reference("flag").as_object();
    case OptionType::enumeration: return choice_of(spec.values);
    case OptionType::list: return *reference("list").as_object();
    case OptionType::expression: return *reference("expression").as_object();
    case OptionType::predicate: {
      Object flag;
      flag.set("enum", List{Value(true), Value(false), Value("true"), Value("false")});
      return any_of({reference("expression"), Value(std::move(flag))});
    }
    case OptionType::reference:
    case OptionType::text: break;
  }
  return *reference("text").as_object();
}

// Keys that a map of the load can have without an effect.
void add_remarks(Object& properties) {
  for (const char* const name : {"id", "description", "note"})
    properties.set(name, reference("text"));
}

// With the other names of `simple`, but without those that are the names of options.
std::vector<std::string> add_languages(Object& properties, const Languages& languages) {
  std::vector<std::string> out = languages.names();
  for (const std::string& name : out) properties.set(name, reference("language." + name));
  for (const char* const name : {"csimple", "file", "language"}) {
    if (properties.find(name)) continue;
    out.emplace_back(name);
    properties.set(name, reference(languages.has(name) ? "language.simple" : "namedLanguage"));
  }
  return out;
}

void add_limits(Object& out, const OptionSpec& spec) {
  if (spec.type != OptionType::integer && spec.type != OptionType::size &&
      spec.type != OptionType::duration)
    return;
  if (spec.minimum != INT64_MIN) out.set("minimum", spec.minimum);
  if (spec.maximum != INT64_MAX) out.set("maximum", spec.maximum);
}

// The object at the end of the path a.b of a.b.c, made where it is not there yet.
Object& nested(Object& properties, std::string_view path) {
  const size_t dot = path.find('.');
  const std::string name(path.substr(0, dot));
  if (!properties.find(name)) {
    Object own;
    own.set("id", reference("text"));
    Object map = closed_object(std::move(own));
    map.set("type", List{Value("object"), Value("null")});
    properties.set(name, std::move(map));
  }
  Object& inner = properties.find(name)->object().find("properties")->object();
  return dot == std::string_view::npos ? inner : nested(inner, path.substr(dot + 1));
}

void add_option(Object& properties, const OptionSpec& spec) {
  const size_t dot = spec.name.rfind('.');
  if (dot == std::string::npos) {
    properties.set(spec.name, option(spec));
  } else {
    nested(properties, spec.name.substr(0, dot))
        .set(spec.name.substr(dot + 1), option(as_parameter(spec)));
  }
}

bool is_inline(const ConfigSpec& spec, const OptionSpec& option) {
  return !spec.inline_expression.empty() && option.name == spec.inline_expression;
}

Value requiring(const std::string& name) {
  Object out;
  out.set("required", List{Value(name)});
  return out;
}

// A required expression can be written inline, under its language's name.
Value inline_choice(const ConfigSpec& spec, const std::vector<std::string>& languages) {
  List choices{requiring(spec.inline_expression)};
  for (const std::string& language : languages) choices.push_back(requiring(language));
  return choices;
}

// `simple: text` or `simple: {expression: text, ...}`. The value of `json:` is the document.
Value language_schema(const ConfigSpec& spec) {
  if (spec.name == "json") return types({"object", "array", "string", "number", "boolean", "null"});
  const Value text = reference("text");
  Object properties = options(spec.options);
  for (const OptionSpec& option : spec.options)
    if (option.type == OptionType::list)
      properties.set(option.name, types({"array", "object", "string"}));
  List with_text{requiring("expression")};
  if (!spec.scalar.empty() && spec.scalar != "expression") {
    properties.set(spec.scalar, text);
    with_text.push_back(requiring(spec.scalar));
  }
  properties.set("expression", text);
  properties.set("trim", reference("flag"));
  add_remarks(properties);
  Object map = closed_object(std::move(properties));
  map.set("oneOf", std::move(with_text));
  Object out = any_of({text, Value(std::move(map))});
  if (!spec.doc.empty()) out.set("description", spec.doc);
  return out;
}

Value named_language() {
  Object out = types({"object"});
  Object parts;
  parts.set("language", one_of_types({"string"}));
  parts.set("expression", reference("text"));
  out.set("properties", std::move(parts));
  out.set("required", List{Value("language"), Value("expression")});
  return out;
}

Value expression(const Languages& languages) {
  Object properties;
  List one{requiring("expression")};
  for (const std::string& name : add_languages(properties, languages))
    one.push_back(requiring(name));
  properties.set("expression", reference("expression"));
  add_remarks(properties);
  Object out = closed_object(std::move(properties));
  out.set("oneOf", std::move(one));
  return out;
}

bool needs_something(const ConfigSpec& spec) {
  if (spec.steps == StepsRule::required) return true;
  for (const OptionSpec& option : spec.options)
    if (option.required) return true;
  return false;
}

}  // namespace

Value reference(const std::string& name) {
  Object out;
  out.set("$ref", "#/$defs/" + name);
  return out;
}

Value one_of_types(const std::vector<std::string>& names) { return types(names); }

Value option(const OptionSpec& spec) {
  Object out = takes_document(spec) ? Object() : value_schema(spec);
  add_limits(out, spec);
  if (!spec.doc.empty()) out.set("description", spec.doc);
  if (!spec.fallback.empty()) out.set("default", spec.fallback);
  if (!spec.example.empty()) out.set("examples", List{Value(spec.example)});
  if (spec.secret) out.set("writeOnly", true);
  return out;
}

OptionSpec as_parameter(OptionSpec spec) {
  if (spec.type == OptionType::expression || spec.type == OptionType::predicate)
    spec.type = OptionType::text;
  return spec;
}

Object options(const std::vector<OptionSpec>& specs) {
  Object out;
  for (const OptionSpec& spec : specs) add_option(out, spec);
  return out;
}

Object closed_object(Object properties) {
  Object out = types({"object"});
  out.set("properties", std::move(properties));
  out.set("additionalProperties", false);
  return out;
}

Definitions::Definitions(const Languages& languages) : languages_(languages) {
  set("text", types({"string", "number", "boolean", "null"}));
  set("flag", choice_of({"true", "false"}));
  set("namedLanguage", named_language());
  set("list", list_schema());
  set("expression", expression(languages));
  for (const std::string& name : languages.names())
    set("language." + name, language_schema(languages.options(name)));
  for (const OptionSpec& common : common_options()) set("option." + common.name, option(common));
}

Value Definitions::set(const std::string& name, Value schema) {
  all_.set(name, std::move(schema));
  return reference(name);
}

// Equal schemas get one definition. Different schemas of one name are numbered.
Value Definitions::shared(const std::string& name, Value schema) {
  Value& known = references_[to_json(schema)];
  if (!known.is_null()) return known;
  std::string free = name;
  for (int n = 2; all_.find(free); ++n) free = name + "." + std::to_string(n);
  known = set(free, std::move(schema));
  return known;
}

Value Definitions::clause_schema(const ConfigSpec& clause) {
  Value one = shared("clause." + clause.name, node(clause));
  // `when:` can stand once more inside each `when`.
  Object wrapped;
  wrapped.set(clause.name, one);
  Object wrapper = closed_object(std::move(wrapped));
  wrapper.set("minProperties", 1);
  one = shared("part." + clause.name, any_of({one, Value(std::move(wrapper))}));
  if (!clause.repeat) return one;
  Object list;
  list.set("type", "array");
  list.set("items", one);
  return any_of({Value(std::move(list)), std::move(one)});
}

Object Definitions::object_form(const ConfigSpec& spec) {
  Object out = types({"object"});
  Object properties = options(spec.options);
  List required;
  for (const OptionSpec& option : spec.options)
    if (option.required && !is_inline(spec, option)) required.emplace_back(option.name);
  std::vector<std::string> languages;
  if (!spec.inline_expression.empty()) languages = add_languages(properties, languages_);
  for (const ConfigSpec& clause : spec.clauses) properties.set(clause.name, clause_schema(clause));
  if (spec.parameters) properties.set("parameters", one_of_types({"object", "null"}));
  if (spec.steps != StepsRule::none) properties.set("steps", reference("steps"));
  if (spec.steps == StepsRule::required) required.emplace_back("steps");
  for (const OptionSpec& option : common_options())
    if (!properties.find(option.name))
      properties.set(option.name, reference("option." + option.name));
  out.set("properties", std::move(properties));
  if (!required.empty()) out.set("required", std::move(required));
  for (const OptionSpec& option : spec.options)
    if (option.required && is_inline(spec, option))
      out.set("anyOf", inline_choice(spec, languages));
  out.set("additionalProperties", false);
  if (spec.parameters) out.set("allOf", List{reference("endpoint")});
  return out;
}

Value Definitions::node(const ConfigSpec& spec) {
  List forms{Value(object_form(spec))};
  if (!spec.scalar.empty()) forms.push_back(one_of_types({"string", "number", "boolean"}));
  if (!needs_something(spec)) forms.push_back(one_of_types({"null"}));
  Object out;
  if (!spec.title.empty()) out.set("title", spec.title);
  if (!spec.doc.empty()) out.set("description", spec.doc);
  if (forms.size() == 1) {
    for (const auto& [name, value] : *forms.front().as_object()) out.set(name, value);
  } else {
    out.set("anyOf", std::move(forms));
  }
  return out;
}

}  // namespace drom::schema
