#include <algorithm>

#include "expr/compare.hpp"
#include "expr/jsonpath_evaluator.hpp"
#include "expr/text_case.hpp"

namespace drom::expr {
namespace {

using Compare = JsonFilter::Compare;

// `1 == '1.0'` compares numbers, `'1' == 1.0` texts: the left side decides, as in Jayway.
bool equal(const Value& a, const Value& b) {
  if (a.is_number() && b.is_text())
    return is_numeric(*b.as_text()) && compare_numbers(a.to_text(), *b.as_text()) == 0;
  if (a.is_text() && b.is_number()) return *a.as_text() == b.to_text();
  return a == b;
}

// Numbers have an order among themselves, and texts; there is none across kinds.
std::optional<int> order_of(const Value& a, const Value& b) {
  if (a.is_number() && b.is_number()) return compare_values(a, b);
  if (a.is_text() && b.is_text()) return a.as_text()->compare(*b.as_text());
  return std::nullopt;
}

bool is_member(const Value& value, const List& list) {
  return std::ranges::any_of(list, [&](const Value& item) { return equal(value, item); });
}

bool has_part(const Value& whole, const Value& part) {
  if (const List* list = whole.as_list()) return is_member(part, *list);
  return whole.is_text() && part.is_text() &&
         whole.as_text()->find(*part.as_text()) != std::string::npos;
}

std::optional<int64_t> size_of(const Value& value) {
  if (const List* list = value.as_list()) return static_cast<int64_t>(list->size());
  if (const Object* object = value.as_object()) return static_cast<int64_t>(object->size());
  if (value.is_text()) return static_cast<int64_t>(count_characters(*value.as_text()));
  return std::nullopt;
}

bool compare_lists(Compare op, const List& left, const List& right) {
  const auto within = [](const List& list) {
    return [&list](const Value& value) { return is_member(value, list); };
  };
  switch (op) {
    case Compare::any_of: return std::ranges::any_of(left, within(right));
    case Compare::none_of: return std::ranges::none_of(left, within(right));
    case Compare::subset_of: return std::ranges::all_of(left, within(right));
    default: return std::ranges::all_of(right, within(left));
  }
}

bool compare_values_by(Compare op, const Value& left, const Value& right) {
  const auto order = order_of(left, right);
  switch (op) {
    case Compare::equal: return equal(left, right);
    case Compare::same: return left == right;
    case Compare::less: return order && *order < 0;
    case Compare::less_or_equal: return order && *order <= 0;
    case Compare::greater: return order && *order > 0;
    case Compare::greater_or_equal: return order && *order >= 0;
    case Compare::in: return right.as_list() && is_member(left, *right.as_list());
    case Compare::contains: return has_part(left, right);
    case Compare::size: return size_of(left) && size_of(left) == right.to_int();
    case Compare::empty: return size_of(left) && (*size_of(left) == 0) == right.to_bool();
    default:
      return left.as_list() && right.as_list() &&
             compare_lists(op, *left.as_list(), *right.as_list());
  }
}

std::optional<Doubt> doubt_of_filter(Compare op, const Value& a, const Value& b) {
  if (a.is_null() || b.is_null()) return std::nullopt;
  const bool orders = op >= Compare::less && op <= Compare::greater_or_equal;
  const bool equates = op == Compare::equal || op == Compare::not_equal;
  bool differs = equates && a.kind() != b.kind() && !equal(a, b) && loosely_equal(a, b);
  if (orders) {
    const std::optional<int> order = order_of(a, b);
    differs = !order || (*order < 0) != (compare_values(a, b) < 0);
    if (!differs) return doubt_of_order(a, b);
  }
  if (!differs) return std::nullopt;
  return Doubt{Guess::mixed_kinds,
               "a filter of JSONPath compares " + kind_phrase(a) + " with " + kind_phrase(b) +
                   ", and converts neither",
               "compare in `simple`, which reads a number in a text, or in `jq` with tonumber"};
}

}  // namespace

bool JsonPathEvaluator::passes(const JsonFilter& filter, const Value& current) {
  const auto part = [&](const JsonFilter& f) { return passes(f, current); };
  switch (filter.kind) {
    case JsonFilter::Kind::any: return std::ranges::any_of(filter.parts, part);
    case JsonFilter::Kind::all: return std::ranges::all_of(filter.parts, part);
    case JsonFilter::Kind::none: return !part(filter.parts[0]);
    case JsonFilter::Kind::test: return exists(filter.left, current);
    case JsonFilter::Kind::compare: break;
  }
  return compare(filter, current);
}

// In Jayway an absent value equals nothing, not even another one. The functions are those of RFC
// 9535, where it does.
bool JsonPathEvaluator::compare(const JsonFilter& filter, const Value& current) {
  const std::optional<Value> left = value_of(filter.left, current);
  if (filter.compare == Compare::match) return left && matches(*filter.right.regex, *left);
  const std::optional<Value> right = value_of(filter.right, current);
  if (left && right && !(left->is_number() && right->is_number()) && !doubt_)
    doubt_ = doubt_of_filter(filter.compare, *left, *right);
  if (!left && right && right->is_null() && !doubt_)
    doubt_ = {Guess::no_match,
              "a filter of JSONPath compares a missing field with null, and finds them different",
              "test first whether it exists: `!@.a || @.a == null`, or `@.a && @.a != null`"};
  const auto holds = [&](Compare op) {
    if (!left && !right &&
        (filter.left.kind == JsonOperand::Kind::call ||
         filter.right.kind == JsonOperand::Kind::call))
      return op == Compare::equal || op == Compare::less_or_equal ||
             op == Compare::greater_or_equal;
    return left && right && compare_values_by(op, *left, *right);
  };
  switch (filter.compare) {
    case Compare::not_equal: return !holds(Compare::equal);
    case Compare::not_same: return !holds(Compare::same);
    case Compare::not_in: return !holds(Compare::in);
    default: return holds(filter.compare);
  }
}

// Matches a whole string, or any element of a list.
bool JsonPathEvaluator::matches(const Regex& regex, const Value& value) {
  if (const List* list = value.as_list())
    return std::ranges::any_of(*list, [&](const Value& item) { return matches(regex, item); });
  if (!value.is_text() && !value.is_number() && !value.is_bool()) return false;
  return keep(regex.matches_all(value.to_text()));
}

bool JsonPathEvaluator::keep(const Result<bool>& answer) {
  if (answer) return *answer;
  if (!failure_) failure_ = answer.error();
  return false;
}

bool JsonPathEvaluator::exists(const JsonOperand& operand, const Value& current) {
  const std::optional<Value> value = value_of(operand, current);
  if (!value) return false;
  if (operand.kind != JsonOperand::Kind::path)
    return value->to_bool() != false && !value->is_null();
  if (value->is_bool() && !*value->as_bool() && !doubt_)
    doubt_ = {
        Guess::no_boolean,
        "a filter of JSONPath only tests that a field exists, so a Boolean that is false passes",
        "write `== true`"};
  return operand.path.definite() || !value->as_list() || !value->as_list()->empty();
}

std::optional<Value> JsonPathEvaluator::value_of(const JsonOperand& operand, const Value& current) {
  if (operand.kind == JsonOperand::Kind::literal) return operand.literal;
  if (operand.kind == JsonOperand::Kind::call) return call(operand, current);
  return value_at(operand.from_root ? root_ : current, operand.path);
}

// The functions of RFC 9535.
std::optional<Value> JsonPathEvaluator::call(const JsonOperand& operand, const Value& current) {
  const JsonOperand& first = operand.arguments[0];
  if (first.path.function == JsonFunction::nodes) {
    Found found;
    if (!walk(first.from_root ? root_ : current, first.path, found)) found.clear();
    if (operand.call == JsonOperand::Call::count) return Value(static_cast<int64_t>(found.size()));
    return found.size() == 1 ? std::optional(*found.front()) : std::nullopt;
  }
  const std::optional<Value> value = value_of(first, current);
  if (operand.call == JsonOperand::Call::length) {
    const auto size = value ? size_of(*value) : std::nullopt;
    return size ? std::optional<Value>(*size) : std::nullopt;
  }
  if (!value || !value->is_text()) return Value(false);
  std::optional<Regex> regex = operand.regex;
  if (!regex) {
    const std::optional<Value> pattern = value_of(operand.arguments[1], current);
    if (!pattern || !pattern->is_text()) return Value(false);
    if (const Result<void> plain = check_no_anchor(pattern->raw()); !plain)
      return Value(keep(plain.error()));
    Result<Regex> compiled = Regex::compile(pattern->raw());
    if (!compiled) return Value(false);
    regex = std::move(*compiled);
  }
  const bool all = operand.call == JsonOperand::Call::match;
  return Value(
      keep(all ? regex->matches_all(value->letters()) : regex->found_in(value->letters())));
}

}  // namespace drom::expr
