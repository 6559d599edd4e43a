#include <algorithm>
#include <cmath>
#include <unordered_set>

#include "base/text.hpp"
#include "expr/compare.hpp"
#include "expr/functions.hpp"
#include "expr/text_case.hpp"
#include "expr/text_tools.hpp"

namespace drom::expr {
namespace {

// Camel iterates everything: lists by element, text by comma, nothing for null.
List items_of(const Value& value) {
  if (const List* list = value.as_list()) return *list;
  if (value.is_null()) return {};
  if (!value.is_readable()) return {value};
  List out;
  const std::string_view text = value.letters();
  for (size_t start = 0; start <= text.size();) {
    const size_t comma = std::min(text.find(',', start), text.size());
    if (comma > start) out.emplace_back(text.substr(start, comma - start));
    start = comma + 1;
  }
  return out;
}

Result<List> source_items(const Call& c, size_t argument) {
  const Result<Operand> value = c.value_or_body(argument);
  if (!value) return value.error();
  return c.frame().despite(doubt_of_items(value->get()), items_of(value->get()));
}

// All arguments, or the body, as one list of items.
Result<List> all_items(const Call& c) {
  if (c.size() == 0) return source_items(c, 0);
  List out;
  for (size_t i = 0; i < c.size(); ++i) {
    Result<List> part = source_items(c, i);
    if (!part) return part;
    std::move(part->begin(), part->end(), std::back_inserter(out));
  }
  return out;
}

Result<Operand> collate(const Call& c) {
  const Result<int64_t> size = c.integer(0);
  if (!size) return size.error();
  if (*size < 1) return data_error("collate() needs a group size of at least 1");
  Result<List> items = source_items(c, 1);
  if (!items) return std::move(items.error());
  List groups, group;
  for (Value& item : *items) {
    group.push_back(std::move(item));
    if (static_cast<int64_t>(group.size()) < *size) continue;
    groups.emplace_back(std::move(group));
    group = {};
  }
  if (!group.empty()) groups.emplace_back(std::move(group));
  return Operand(Value(std::move(groups)));
}

Result<Operand> skip(const Call& c) {
  const Result<int64_t> count = c.integer(0);
  if (!count) return count.error();
  if (*count < 0) return data_error("skip() needs a number that is not negative");
  Result<List> items = source_items(c, 1);
  if (!items) return std::move(items.error());
  const auto n = std::min(*count, static_cast<int64_t>(items->size()));
  items->erase(items->begin(), items->begin() + n);
  return Operand(Value(std::move(*items)));
}

// join([separator[, prefix[, value]]])
Result<Operand> join(const Call& c) {
  const Result<std::string> separator =
      c.size() > 0 ? c.text(0) : Result<std::string>(std::string(","));
  if (!separator) return separator.error();
  const Result<std::string> prefix = c.size() > 1 ? c.text(1) : Result<std::string>(std::string());
  if (!prefix) return prefix.error();
  const Result<List> items = source_items(c, 2);
  if (!items) return items.error();
  std::string out;
  for (const Value& item : *items) {
    const size_t before = out.size();
    if (&item != &items->front()) out += *separator;
    out += *prefix + item.to_text();
    if (!c.frame().spend(out.size() - before)) return over_budget();
  }
  return Operand(Value(std::move(out)));
}

// Without a separator every character is a part. Empty parts at the end are dropped, as in Java.
List parts_of(std::string_view text, std::string_view separator) {
  List out;
  while (true) {
    const size_t end = separator.empty() ? character_offset(text, 1) : text.find(separator);
    if (end == std::string_view::npos || (separator.empty() && end == text.size())) break;
    out.emplace_back(text.substr(0, end));
    text.remove_prefix(end + separator.size());
  }
  out.emplace_back(text);
  if (out.size() == 1) return out;
  while (!out.empty() && out.back().letters().empty()) out.pop_back();
  return out;
}

// split([separator]) or split(value, separator). The separator is plain text; the method
// `.split()` takes a pattern.
Result<Operand> split(const Call& c) {
  Result<Operand> value = c.letters_or_body(c.size() > 1 ? 0 : 1);
  if (!value || value->get().is_null()) return value;
  const Result<std::string> separator =
      c.size() > 0 ? c.text(c.size() - 1) : Result<std::string>(std::string(","));
  if (!separator) return separator.error();
  std::string buffer;
  std::string_view text = text_of(value->get(), buffer);
  std::string lines;  // they end with LF or CRLF
  if (*separator == "\n" && text.find("\r\n") != std::string_view::npos) {
    text = lines = drom::replace_all(text, "\r\n", "\n");
  }
  return Operand(Value(parts_of(text, *separator)));
}

Result<Operand> size(const Call& c) {
  const Result<Operand> value = c.value_or_body(0);
  if (!value) return value.error();
  const Value& v = value->get();
  if (const List* list = v.as_list()) return Operand(Value(static_cast<int64_t>(list->size())));
  if (const Object* object = v.as_object())
    return Operand(Value(static_cast<int64_t>(object->size())));
  return c.frame().despite(doubt_of_items(v), Operand(Value(int64_t{v.is_null() ? 0 : 1})));
}

Result<Operand> list(const Call& c) {
  List out;
  for (size_t i = 0; i < c.size(); ++i) {
    Result<Operand> value = c.value(i);
    if (!value) return value;
    out.push_back(std::move(*value).take());
  }
  return Operand(Value(std::move(out)));
}

Result<Operand> map(const Call& c) {
  if (c.size() % 2 != 0) return data_error("map() takes pairs of keys and values");
  Object out;
  for (size_t i = 0; i < c.size(); i += 2) {
    const Result<std::string> key = c.text(i);
    if (!key) return key.error();
    Result<Operand> value = c.value(i + 1);
    if (!value) return value;
    out.set(*key, std::move(*value).take());
  }
  return Operand(Value(std::move(out)));
}

Result<Operand> distinct(const Call& c) {
  const Result<List> items = all_items(c);
  if (!items) return items.error();
  std::unordered_set<Value, decltype(&hash_of)> seen(items->size(), hash_of);
  List out;
  for (const Value& item : *items)
    if (seen.insert(item).second) out.push_back(item);
  return Operand(Value(std::move(out)));
}

Result<Operand> reverse(const Call& c) {
  Result<List> items = all_items(c);
  if (!items) return std::move(items.error());
  std::reverse(items->begin(), items->end());
  return Operand(Value(std::move(*items)));
}

Result<Operand> shuffle(const Call& c) {
  Result<List> items = all_items(c);
  if (!items) return std::move(items.error());
  for (size_t left = items->size(); left > 1; --left)
    std::swap((*items)[left - 1], (*items)[c.frame().scope.env.random() % left]);
  return Operand(Value(std::move(*items)));
}

std::optional<Doubt> doubt_of_sorted(const List& items, bool descending) {
  const auto counts = [](const Value& v) { return v.is_number() || is_numeric(v.letters()); };
  const auto before = [&](const Value& a, const Value& b) {
    return compare_values(descending ? b : a, descending ? a : b).value_or(0) < 0;
  };
  if (std::ranges::all_of(items, &Value::is_number) || !std::ranges::all_of(items, counts) ||
      std::ranges::is_sorted(items, before))
    return std::nullopt;
  return Doubt{Guess::mixed_kinds, "texts that hold numbers are sorted letter by letter",
               "convert them first: ${forEach(LIST,${bodyAs(BigDecimal)})}"};
}

// sort([value][, descending]): one argument `true` or 'true' is the direction, as in Camel.
Result<Operand> sort(const Call& c) {
  const Value* const only = c.size() == 1 ? c.node(0).constant() : nullptr;
  const std::string word = only ? only->to_text() : std::string();
  const bool direction_only = iequals(word, "true") || iequals(word, "false");
  bool descending = direction_only && iequals(word, "true");
  if (c.size() > 1) {
    const Result<Operand> direction = c.value(1);
    if (!direction) return direction.error();
    descending = is_truthy(direction->get());
  }
  Result<List> items = source_items(c, direction_only ? 1 : 0);
  if (!items) return std::move(items.error());
  // Kinds without a common order compare by their texts, and numbers come first: a total order.
  const auto is_orderly = [](const Value& v) {
    return v.is_number() && (!v.as_real() || std::isfinite(*v.as_real()));
  };
  std::sort(items->begin(), items->end(), [&](const Value& a, const Value& b) {
    const Value& x = descending ? b : a;
    const Value& y = descending ? a : b;
    if (is_orderly(x) != is_orderly(y)) return is_orderly(x);
    if (is_orderly(x)) return compare_values(x, y).value_or(0) < 0;
    return x.to_text() < y.to_text();
  });
  const std::optional<Doubt> doubt = doubt_of_sorted(*items, descending);
  return c.frame().despite(doubt, Operand(Value(std::move(*items))));
}

// filter(value, predicate) and forEach(value, expression): each item is the body of the second.
Result<Operand> filter(const Call& c) {
  const Result<List> items = source_items(c, 0);
  if (!items) return items.error();
  List out;
  for (const Value& item : *items) {
    Frame inner(c.frame(), item);
    if (!inner.spend(sizeof item)) return over_budget();
    const Result<bool> keep = c.node(1).test(inner);
    if (!keep) return keep.error();
    if (*keep) out.push_back(item);
  }
  return Operand(Value(std::move(out)));
}

Result<Operand> for_each(const Call& c) {
  const Result<List> items = source_items(c, 0);
  if (!items) return items.error();
  List out;
  for (const Value& item : *items) {
    Frame inner(c.frame(), item);
    if (!inner.spend(sizeof item)) return over_budget();
    Result<Operand> value = c.node(1).evaluate(inner);
    if (!value) return value;
    inner.spend(weight_of(value->get()));
    if (!value->get().is_null()) out.push_back(std::move(*value).take());
  }
  return Operand(Value(std::move(out)));
}

Result<Operand> is_empty(const Call& c) {
  const Result<Operand> value = c.value_or_body(0);
  if (!value) return value.error();
  const Value& v = value->get();
  if (const List* items = v.as_list()) return Operand(Value(items->empty()));
  if (const Object* object = v.as_object()) return Operand(Value(object->empty()));
  if (trimmed(v.letters()).size() == 2)
    return c.frame().despite(doubt_of_items(v), Operand(Value(false)));  // [] or {}
  return Operand(
      Value(v.is_null() || ((v.is_text() || v.is_bytes()) && trimmed(v.letters()).empty())));
}

Result<Operand> kind_of_type(const Call& c) {
  const Result<Operand> value = c.value_or_body(0);
  if (!value) return value.error();
  const Value& v = value->get();
  if (v.is_null()) return Operand(Value("null"));
  if (v.is_number()) return Operand(Value("number"));
  if (v.is_bool()) return Operand(Value("boolean"));
  if (v.is_list()) return Operand(Value("array"));
  return Operand(Value(v.is_object() ? "object" : "string"));
}

Reads reads_of_loop(const Nodes& arguments) {
  return arguments[0]->reads() | without_body(arguments[1]->reads());
}

Reads reads_of_size(const Nodes& arguments) {
  Reads out = reads_of(arguments);
  if (arguments.empty() || arguments[0]->is_body()) out.body_parts.insert("size()");
  return out;
}

// A single constant can be the direction.
Reads reads_of_sort(const Nodes& arguments) {
  return reads_of(arguments) | Reads{.body = arguments.size() == 1 && arguments[0]->constant()};
}

constexpr Function kListFunctions[] = {
    {"collate", 1, 2, 2, false, collate},
    {"skip", 1, 2, 2, false, skip},
    {"join", 0, 3, 3, false, join},
    {"split", 0, 2, 2, false, split},
    {"size", 0, 1, 1, false, size, Words::typed, nullptr, reads_of_size},
    {"list", 0, kAnyNumber, 0, false, list},
    {"map", 0, kAnyNumber, 0, false, map},
    {"distinct", 0, kAnyNumber, 1, false, distinct},
    {"reverse", 0, kAnyNumber, 1, false, reverse},
    {"shuffle", 0, kAnyNumber, 1, false, shuffle, Words::typed, nullptr, reads_varying},
    {"sort", 0, 2, 1, false, sort, Words::typed, nullptr, reads_of_sort},
    {"filter", 2, 2, 0, false, filter, Words::typed, nullptr, reads_of_loop},
    {"forEach", 2, 2, 0, false, for_each, Words::typed, nullptr, reads_of_loop},
    {"isEmpty", 0, 1, 1, true, is_empty},
    {"kindOfType", 0, 1, 1, false, kind_of_type},
};

}  // namespace

std::span<const Function> list_functions() { return kListFunctions; }

}  // namespace drom::expr
