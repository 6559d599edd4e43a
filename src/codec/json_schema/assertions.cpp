// The keywords that check a value itself.
#include <algorithm>
#include <set>

#include "base/utf8.hpp"
#include "codec/exact_number.hpp"
#include "codec/json_schema/compiler.hpp"
#include "drom/base/json.hpp"

namespace drom::json_schema {
namespace {

using codec::ExactNumber;

std::optional<ExactNumber> exact(const Value& value) {
  return value.is_number() ? ExactNumber::parse(value.to_text()) : std::nullopt;
}

std::string_view type_of(const Value& value) {
  if (value.is_int()) return "integer";
  if (value.is_number()) {
    const std::optional<ExactNumber> number = exact(value);
    return number && number->exponent >= 0 ? "integer" : "number";
  }
  if (value.is_null()) return "null";
  if (value.is_bool()) return "boolean";
  return value.is_list() ? "array" : value.is_object() ? "object" : "string";
}

// The same text for equal values, whatever the order of keys and the spelling of numbers.
std::string canonical(const Value& value) {
  if (const std::optional<ExactNumber> number = exact(value))
    return (number->negative ? "-" : "") + number->digits + "e" + std::to_string(number->exponent);
  if (!value.is_list() && !value.is_object()) return to_json(value);
  std::vector<std::string> parts;
  if (value.is_list()) {
    for (const Value& item : *value.as_list()) parts.push_back(canonical(item));
  } else {
    for (const auto& [key, item] : *value.as_object())
      parts.push_back(to_json(key) + canonical(item));
    std::sort(parts.begin(), parts.end());
  }
  std::string out = value.is_list() ? "[" : "{";
  for (const std::string& part : parts) out.append(part).append(",");
  return out + ")";
}

Check type(const Keyword& keyword) {
  const std::vector<std::string> known = {"null",   "boolean", "integer", "number",
                                          "string", "array",   "object"};
  std::string names;
  for (const Value& name :
       keyword.value.is_list() ? *keyword.value.as_list() : List(1, keyword.value)) {
    if (std::ranges::count(known, name.raw()) == 0)
      return keyword.fail("unknown type " + to_json(name), did_you_mean(name.raw(), known));
    names.append(names.empty() ? "" : " or ").append(name.raw());
  }
  return [names, by_spelling = keyword.place.draft == 4](const Value& value, Run& run, Seen&) {
    const bool has_point = by_spelling && value.as_decimal() && value.to_text().contains('.');
    const std::string_view found = has_point ? "number" : type_of(value);
    return names.contains(found) || (value.is_number() && names.contains("number")) ||
           run.reject(std::string(found) + " found, " + names + " expected");
  };
}

Check one_of_values(const Keyword& keyword) {
  const bool single = keyword.name == "const";
  if (!single && !keyword.value.is_list()) return keyword.fail("expected a list");
  std::set<std::string> allowed;
  for (const Value& value : single ? List(1, keyword.value) : *keyword.value.as_list())
    allowed.insert(canonical(value));
  std::string what = (single ? "must be " : "must be one of ") + to_json(keyword.value);
  if (what.size() > 200) what = "is not a value that the schema lists";
  return [allowed, what](const Value& value, Run& run, Seen&) {
    return allowed.contains(canonical(value)) || run.reject(what);
  };
}

template <class Test>
Check of_numbers(const std::string& what, Test test) {
  return [what, test](const Value& value, Run& run, Seen&) {
    const std::optional<ExactNumber> number = exact(value);
    return !value.is_number() || (number && test(*number)) || run.reject(what);
  };
}

Check bound(const Keyword& keyword) {
  const bool lower = keyword.name.ends_with("inimum");
  // In draft 4 the exclusive keywords are flags of the other two.
  const Value* const flag = keyword.schema.find(lower ? "exclusiveMinimum" : "exclusiveMaximum");
  if (flag == &keyword.value && flag->is_bool()) return nullptr;
  const bool exclusive = flag == &keyword.value || (flag && *flag == true);
  const std::optional<ExactNumber> limit = exact(keyword.value);
  if (!limit) return keyword.fail("expected a number");
  const std::string relation =
      exclusive ? (lower ? "above " : "below ") : (lower ? "at least " : "at most ");
  return of_numbers("must be " + relation + keyword.value.to_text(),
                    [=](const ExactNumber& number) {
                      const int order = number.compare(*limit);
                      return order == 0 ? !exclusive : (order > 0) == lower;
                    });
}

Check multiple(const Keyword& keyword) {
  const ExactNumber divisor = exact(keyword.value).value_or(ExactNumber());
  if (divisor.negative || divisor.digits.empty() || divisor.digits.size() > 18)
    return keyword.fail("expected a positive number of at most 18 digits");
  return of_numbers(
      "must be a multiple of " + keyword.value.to_text(),
      [divisor](const ExactNumber& number) { return number.is_multiple_of(divisor); });
}

Check size(const Keyword& keyword, Value::Kind kind, const char* unit) {
  const bool lower = keyword.name.starts_with("min");
  const size_t limit = keyword.count(keyword.value);
  const std::string what =
      (lower ? "must have at least " : "must have at most ") + std::to_string(limit) + " " + unit;
  return [=](const Value& value, Run& run, Seen&) {
    if (value.kind() != kind) return true;
    const size_t found = value.is_list()     ? value.as_list()->size()
                         : value.is_object() ? value.as_object()->size()
                                             : count_characters(value.raw());
    return (lower ? found >= limit : found <= limit) ||
           run.reject(what + " but found " + std::to_string(found));
  };
}

Check pattern(const Keyword& keyword) {
  if (!keyword.value.is_text()) return keyword.fail("expected a text");
  const std::string text = keyword.value.to_text();
  return [text, regex = keyword.regex(text)](const Value& value, Run& run, Seen&) {
    return !value.is_text() || run.matches(*regex, value.raw()) ||
           run.reject("does not match the pattern " + text);
  };
}

Check unique(const Keyword& keyword) {
  if (!keyword.value.is_bool()) return keyword.fail("expected true or false");
  if (!*keyword.value.as_bool()) return nullptr;
  return [](const Value& value, Run& run, Seen&) {
    if (!value.is_list()) return true;
    std::set<std::string> earlier;
    for (const Value& item : *value.as_list())
      if (!earlier.insert(canonical(item)).second)
        return run.reject("item " + std::to_string(earlier.size()) + " repeats an earlier one");
    return true;
  };
}

}  // namespace

Check required_names(const Keyword& keyword, const Value& names) {
  if (!names.is_list() || !std::ranges::all_of(*names.as_list(), &Value::is_text))
    return keyword.fail("expected a list of names");
  return [names](const Value& value, Run& run, Seen&) {
    bool valid = true;
    for (const Value& name : *names.as_list())
      if (value.is_object() && !value.as_object()->find(name.raw()))
        valid = run.reject("required property '" + name.to_text() + "' not found");
    return valid;
  };
}

void add_assertions(Keywords& keywords) {
  keywords["type"] = type;
  keywords["enum"] = keywords["const"] = one_of_values;
  for (const char* name : {"minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum"})
    keywords[name] = bound;
  keywords["multipleOf"] = multiple;
  keywords["minLength"] = keywords["maxLength"] = [](const Keyword& k) {
    return size(k, Value::Kind::text, "characters");
  };
  keywords["minItems"] =
      keywords["maxItems"] = [](const Keyword& k) { return size(k, Value::Kind::list, "items"); };
  keywords["minProperties"] = keywords["maxProperties"] = [](const Keyword& k) {
    return size(k, Value::Kind::object, "properties");
  };
  keywords["pattern"] = pattern;
  keywords["format"] = format;
  keywords["contentEncoding"] = keywords["contentMediaType"] = content;
  keywords["uniqueItems"] = unique;
  keywords["required"] = [](const Keyword& k) { return required_names(k, k.value); };
}

}  // namespace drom::json_schema
