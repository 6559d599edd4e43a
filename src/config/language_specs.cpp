#include "config/language_specs.hpp"

#include <algorithm>

#include "drom/expr/expression.hpp"

namespace drom {
namespace {

struct Page {
  std::string_view name, title, doc, text, sample;
};
constexpr Page kPages[] = {
    {"constant", "Constant",
     "The same value for every message. Placeholders are resolved; ${...} is plain text.",
     "The value.", "{ expression: \"5\", resultType: int }"},
    {"exchangeProperty", "Exchange Property", "The value of an exchange property, or null.",
     "The name, case-sensitive.", "total"},
    {"header", "Header", "The value of a header, or null.", "The name, in any case.", "tenant"},
    {"json", "JSON Template",
     "An object or list, written as YAML, whose strings are `simple` templates. Values keep "
     "their type and cannot add fields. The document goes directly under `json`.",
     "", "{ to: \"${body[email]}\", urgent: false }"},
    {"jsonpath", "JSONPath",
     "Selects parts of a JSON document, in the dialect of Jayway JsonPath, as in Camel.",
     "The path.", "\"$.items[?(@.price > 10)].sku\""},
    {"simple", "Simple",
     "Text with ${...} functions, or a predicate. A lone function keeps the type of its value. `csimple` and `file` are other names of this language.",
     "The template or predicate.", "\"Hello ${header.name}\""},
    {"variable", "Variable", "The value of a variable, or null.",
     "The name; with `global:`, `route:` or `group:ID:` a variable that exchanges share.",
     "global:rate"},
};

OptionSpec toggle(const char* name, const char* doc, const char* fallback = "false") {
  return {.name = name, .type = OptionType::boolean, .doc = doc, .fallback = fallback};
}

std::vector<OptionSpec> all_options() {
  return {
      result_type_option(),
      source_option(),
      toggle("pretty", "Indents a JSON or XML result."),
      toggle("trimResult", "Removes white space around a text result."),
      toggle("nested", "Must be false: a result is never evaluated as an expression."),
      toggle(
          "suppressExceptions",
          "Yields null for a missing value; a predicate does so unless this is written as false."),
      toggle("allowSimple", "Allows ${...} as a name, a number or part of a quoted string.",
             "true"),
      toggle("allowEasyPredicate", "Allows predicates such as `order.total > 100`.", "true"),
      toggle("writeAsString", "Returns each result as JSON text."),
      toggle("unpackArray", "Unwraps a list of one element."),
      {.name = "option",
       .doc =
           "Any of SUPPRESS_EXCEPTIONS, DEFAULT_PATH_LEAF_TO_NULL and ALWAYS_RETURN_LIST, separated by commas."}};
}

}  // namespace

OptionSpec expression_text_option(std::string doc) {
  return {.name = "expression", .doc = std::move(doc), .required = true};
}

OptionSpec source_option() {
  return {
      .name = "source",
      .doc =
          "Reads header:NAME, property:NAME or variable:NAME instead of the body; a bare name is a variable."};
}

OptionSpec result_type_option() {
  return {
      .name = "resultType",
      .doc = "Converts the result to a type such as String, int, double, boolean, Map or List."};
}

ConfigSpec builtin_language_spec(std::string_view name) {
  ConfigSpec spec;
  spec.name = name;
  for (const Page& page : kPages) {
    if (page.name != name) continue;
    spec.title = page.title;
    spec.doc = page.doc;
    spec.example = "- setBody:\n    " + spec.name + ": " + std::string(page.sample) + "\n";
    if (page.text.empty()) break;
    spec.scalar = "expression";
    spec.options = {expression_text_option(std::string(page.text))};
  }
  static const std::vector<OptionSpec> known = all_options();
  for (const std::string& option : expression_options(name))
    spec.options.push_back(*std::ranges::find(known, option, &OptionSpec::name));
  return spec;
}

}  // namespace drom
