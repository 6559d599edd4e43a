#include "codec/jackson.hpp"

#include <algorithm>
#include <cmath>

#include "base/utf8.hpp"
#include "model/body_text.hpp"

namespace drom::codec {
namespace {

struct Feature {
  std::string_view name;
  bool Jackson::* flag = nullptr;  // null: it concerns Java classes only
};
constexpr Feature kFeatures[] = {
    {"INDENT_OUTPUT", &Jackson::pretty},
    {"WRITE_NULL_MAP_VALUES", &Jackson::writes_nulls},
    {"ORDER_MAP_ENTRIES_BY_KEYS", &Jackson::sorts_keys},
    {"WRAP_ROOT_VALUE", &Jackson::wraps_root},
    {"WRITE_SINGLE_ELEM_ARRAYS_UNWRAPPED", &Jackson::unwraps_single},
    {"WRITE_DATES_AS_TIMESTAMPS", &Jackson::times_as_numbers},
    {"ACCEPT_SINGLE_VALUE_AS_ARRAY", &Jackson::single_as_list},
    {"FAIL_ON_TRAILING_TOKENS", &Jackson::refuses_rest},
    {"FAIL_ON_READING_DUP_TREE_KEY", &Jackson::unique_keys},
    {"FAIL_ON_UNKNOWN_PROPERTIES"},
    {"FAIL_ON_IGNORED_PROPERTIES"},
    {"FAIL_ON_EMPTY_BEANS"},
    {"FAIL_ON_NULL_FOR_PRIMITIVES"},
    {"ACCEPT_CASE_INSENSITIVE_PROPERTIES"},
    {"ACCEPT_CASE_INSENSITIVE_ENUMS"},
    {"SORT_PROPERTIES_ALPHABETICALLY"},
    {"USE_ANNOTATIONS"},
    {"DEFAULT_VIEW_INCLUSION"},
    {"USE_BIG_DECIMAL_FOR_FLOATS"},
    {"USE_BIG_INTEGER_FOR_INTS"},
    {"USE_LONG_FOR_INTS"},
};

bool is_empty(const Value& value) {
  if (value.is_list()) return value.as_list()->empty();
  if (value.is_object()) return value.as_object()->empty();
  return (value.is_text() || value.is_bytes()) && value.raw().empty();
}

size_t longest_text(const Value& value) {
  size_t out = count_characters(value.raw());
  if (const List* const list = value.as_list())
    for (const Value& item : *list) out = std::max(out, longest_text(item));
  if (const Object* const object = value.as_object())
    for (const auto& entry : *object) out = std::max(out, longest_text(entry.second));
  return out;
}

}  // namespace

OptionSpec json_size_option() {
  OptionSpec out = result_size_option();
  out.fallback = "1GB";  // records need five times their text
  return out;
}

Result<void> check_writable(const Value& value) {
  if (const double* real = value.as_real(); real && !std::isfinite(*real))
    return Error(ErrorKind::data, "the body holds NaN or an infinity, which JSON cannot express");
  if (const List* const list = value.as_list())
    for (const Value& item : *list)
      if (!item.is_text())
        if (Result<void> fine = check_writable(item); !fine) return fine;
  if (const Object* const object = value.as_object())
    for (const auto& [name, item] : *object)
      if (!item.is_text())
        if (Result<void> fine = check_writable(item); !fine) return fine;
  return value.is_bytes() ? check_labelled(value) : Result<void>();
}

void Jackson::add_options(ConfigSpec& spec, const std::string& content_type) {
  const OptionSpec options[] = {
      flag("prettyPrint", "Writes with line breaks and indentation."),
      {.name = "include",
       .type = OptionType::enumeration,
       .doc = "Marshal omits entries of maps that are null (NON_...), or also empty (NON_EMPTY).",
       .fallback = "ALWAYS",
       .values = {"ALWAYS", "USE_DEFAULTS", "NON_NULL", "NON_ABSENT", "NON_DEFAULT", "NON_EMPTY"}},
      flag("useList", "Unmarshal gives a list, or fails."),
      {.name = "collectionType", .doc = "A list class means the same as useList."},
      {.name = "enableFeatures",
       .type = OptionType::list,
       .doc = "Jackson features to turn on.",
       .example = "ORDER_MAP_ENTRIES_BY_KEYS"},
      {.name = "disableFeatures",
       .type = OptionType::list,
       .doc = "Jackson features to turn off.",
       .example = "WRITE_NULL_MAP_VALUES"},
      {.name = "maxStringLength",
       .type = OptionType::integer,
       .doc = "Unmarshal fails if a text has more characters; 0 sets no limit.",
       .fallback = "0",
       .minimum = 0},
  };
  spec.options.insert(spec.options.end(), std::begin(options), std::end(options));
  add_mapper_options(spec, content_type);
}

std::optional<Jackson> Jackson::read(const Config& config, BuildContext& context) {
  if (!check_tree_type(config, "unmarshalType", context) ||
      !check_tree_type(config, "collectionType", context))
    return std::nullopt;
  Jackson out{.pretty = config.flag("prettyPrint"),
              .sets_content_type = config.flag("contentTypeHeader"),
              .list = config.flag("useList") || config.has("collectionType"),
              .writes_nulls = !config.text("include").starts_with("NON_"),
              .writes_empty = config.text("include") != "NON_EMPTY",
              .text_max = static_cast<size_t>(config.integer("maxStringLength"))};
  for (const std::string_view option : {"enableFeatures", "disableFeatures"}) {
    for (const std::string& written : config.list(option)) {
      const std::string_view name = std::string_view(written).substr(written.rfind('.') + 1);
      const Feature* const found = std::ranges::find(kFeatures, name, &Feature::name);
      if (found == std::end(kFeatures)) {
        std::string hint = "these have an effect:";
        for (const Feature& feature : kFeatures)
          if (feature.flag) hint.append(" ").append(feature.name);
        context.diagnostics().error("E0505", config.where(option),
                                    "the feature '" + written + "' is not supported", hint,
                                    LoadCause::unsupported);
        return std::nullopt;
      }
      const bool enables = option == "enableFeatures";
      if (found->flag) out.*found->flag = enables;
      if (enables && found->flag == &Jackson::refuses_rest) out.unique_keys = true;
    }
  }
  return out;
}

Value Jackson::before_writing(const Value& value) const {
  if (writes_nulls && writes_empty && !sorts_keys && !unwraps_single && !times_as_numbers)
    return value;
  if (const WallTime* const time = value.as_time(); time && times_as_numbers)
    return std::chrono::floor<milliseconds>(time->time_since_epoch()).count();
  if (const List* const items = value.as_list()) {
    if (unwraps_single && items->size() == 1) return before_writing(items->front());
    List out;
    for (const Value& item : *items) out.push_back(before_writing(item));
    return out;
  }
  if (!value.is_object()) return value;
  Object out;
  for (const auto& [key, item] : *value.as_object()) {
    Value kept = before_writing(item);
    if (kept.is_null() ? writes_nulls : writes_empty || !is_empty(kept))
      out.append(key, std::move(kept));
  }
  if (sorts_keys) std::ranges::sort(out, {}, &Object::Entry::first);
  return out;
}

Result<Value> Jackson::after_reading(Result<Value> value) const {
  if (!value) return value;
  if (text_max > 0 && longest_text(*value) > text_max)
    return Error(ErrorKind::data,
                 "a text has more than " + std::to_string(text_max) + " characters",
                 "raise maxStringLength");
  if (!list || value->is_list() || value->is_null()) return value;
  if (single_as_list) return Value(List(1, *value));
  return Error(ErrorKind::data,
               "useList expects a list, found " + std::string(to_string(value->kind())),
               "enable the feature ACCEPT_SINGLE_VALUE_AS_ARRAY if that is fine");
}

std::string_view java_name(const Value& value) {
  constexpr std::string_view kByKind[] = {"null",      "Boolean",      "Integer", "Double",
                                          "Double",    "String",       "bytes",   "Date",
                                          "ArrayList", "LinkedHashMap"};
  if (value.is_int() && !std::in_range<int32_t>(*value.as_int())) return "Long";
  return value.is_readable() ? "String" : kByKind[static_cast<size_t>(value.kind())];
}

}  // namespace drom::codec
