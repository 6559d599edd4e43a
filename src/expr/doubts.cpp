#include "expr/doubts.hpp"

#include <algorithm>
#include <cctype>

#include "base/text.hpp"
#include "drom/base/json.hpp"
#include "expr/compare.hpp"
#include "expr/text_tools.hpp"

namespace drom::expr {
namespace {

constexpr const char* kMakeNumber =
    "remove signs, spaces and separators first, or refuse such a text with ${convertTo(VALUE,BigDecimal)}";
constexpr const char* kMakeTime = "compare times: ${convertTo(VALUE,Date)} reads ISO 8601";
constexpr size_t kFiguresMax = 64;  // a longer text is no amount and no date

bool is_textual(const Value& value) { return value.is_text() || value.is_bytes(); }

// "1,200.00", "$5" or "31.12.2026"
bool is_figures(std::string_view text) {
  return text.size() <= kFiguresMax &&
         std::ranges::none_of(text, [](unsigned char c) { return std::isalpha(c) != 0; }) &&
         std::ranges::any_of(text, is_digit);
}

bool begins_with_year(std::string_view text) {
  return text.size() >= 7 && (text[4] == '-' || text[4] == '/') && is_digits(text.substr(0, 4));
}

bool has_year_last(std::string_view text) {
  return text.size() >= 10 && !is_digit(text[2]) && text[2] != ':' && text[2] == text[5] &&
         is_digits(text.substr(6, 4));
}

// Of two ISO 8601 times in different notations, for which the order of the texts proves nothing.
std::optional<int> order_as_times(std::string_view a, std::string_view b) {
  constexpr size_t kDate = 10, kShortest = 16, kOffset = 6;
  if (a.size() < kShortest || b.size() < kShortest || !begins_with_year(a)) return std::nullopt;
  const bool same_zone =
      a.ends_with('Z') ? b.ends_with('Z') : a.ends_with(b.substr(b.size() - kOffset));
  if (same_zone && a.size() == b.size() && a[kDate] == b[kDate]) return std::nullopt;
  const Result<WallTime> x = parse_iso8601(a), y = parse_iso8601(b);
  if (!x || !y) return std::nullopt;
  return *x < *y ? -1 : *x == *y ? 0 : 1;
}

Doubt times_as_texts() {
  return {Guess::unclear_time,
          "two times with different offsets or notations are compared as texts", kMakeTime};
}

Doubt never_equal(const Value& a, const Value& b, const char* cure) {
  return {Guess::mixed_kinds,
          kind_phrase(a) + " is compared with " + kind_phrase(b) + " that can never equal it",
          cure};
}

std::optional<Doubt> doubt_of_unequal_texts(std::string_view a, std::string_view b) {
  if (a.empty() || b.empty() || a[0] > '9' || b[0] > '9') return std::nullopt;
  if (order_as_times(a, b) == 0) return times_as_texts();
  if (a.size() == b.size() || !is_numeric(a) || !is_numeric(b) || compare_numbers(a, b) != 0 ||
      a.find_first_of("eE") != b.find_first_of("eE"))
    return std::nullopt;
  return Doubt{
      Guess::mixed_kinds, "two texts hold the same number, but are compared as texts",
      "write a number without quotes or as ${convertTo(VALUE,BigDecimal)}; `equals` compares texts"};
}

// `a` is no text.
std::optional<Doubt> doubt_of_other_kind(const Value& a, const Value& b) {
  const std::string_view text = trimmed(b.letters());
  if (is_textual(b) && text.empty()) return std::nullopt;
  if (a.is_list() || a.is_object()) {
    if (text.starts_with('[') || text.starts_with('{')) return std::nullopt;
    return never_equal(a, b, "compare one element or field of it, or use `contains`");
  }
  if (a.is_bool() && !b.to_bool() && b != Value(0) && b != Value(1))
    return never_equal(a, b, "compare with the value as the message spells it, such as 'Y' or '1'");
  if (a.is_number() && is_textual(b) && b.to_bool())
    return never_equal(a, b, "write true or false without quotes");
  if (a.is_number() && is_textual(b) && !is_numeric(b.letters()) && is_figures(text))
    return never_equal(a, b, kMakeNumber);
  if (a.as_time())
    return compare_values(a, b) ? doubt_of_milliseconds(b) : never_equal(a, b, kMakeTime);
  return std::nullopt;
}

}  // namespace

bool misorders_times(std::string_view a, std::string_view b) {
  const std::optional<int> order = order_as_times(a, b);
  return order && *order != std::clamp(a.compare(b), -1, 1);
}

// An object with very many fields is a table to look keys up in.
bool has_only_other_case(const Object& object, std::string_view name) {
  constexpr size_t kFieldsMax = 200;
  const auto is_alike = [&](const Object::Entry& entry) { return iequals(entry.first, name); };
  return object.size() <= kFieldsMax && std::ranges::any_of(object, is_alike) &&
         std::ranges::count(object, name, &Object::Entry::first) == 0;
}

std::optional<Doubt> doubt_of_equal(const Value& a, const Value& b) {
  if (a.letters().size() == b.letters().size() || !is_digits(a.letters()) ||
      !is_digits(b.letters()))
    return std::nullopt;
  return Doubt{Guess::mixed_kinds,
               "two different texts are equal, because they are read as numbers",
               "compare texts with `equals`, or write the number without quotes"};
}

std::optional<Doubt> doubt_of_unequal(const Value& a, const Value& b) {
  if (is_textual(a) && is_textual(b)) return doubt_of_unequal_texts(a.letters(), b.letters());
  if (a.kind() == b.kind() || a.is_null() || b.is_null()) return std::nullopt;
  std::optional<Doubt> out = is_textual(a) ? std::nullopt : doubt_of_other_kind(a, b);
  return out || is_textual(b) ? out : doubt_of_other_kind(b, a);
}

std::optional<Doubt> doubt_of_order(const Value& a, const Value& b) {
  if (a.as_time() || b.as_time()) return doubt_of_milliseconds(a.as_time() ? b : a);
  if (!is_textual(a) && !is_textual(b)) return std::nullopt;
  const std::string_view x = a.letters(), y = b.letters();
  const bool x_counts = a.is_number() || is_numeric(x), y_counts = b.is_number() || is_numeric(y);
  if (x_counts && y_counts) return std::nullopt;
  if (x_counts || y_counts) {
    const bool is_year = (x_counts ? x : y).size() == 4 && begins_with_year(x_counts ? y : x);
    if (is_year) return std::nullopt;
    if ((x_counts ? y : x).empty())
      return Doubt{Guess::mixed_kinds, "an empty text counts as less than every number",
                   "test `!= ''` first"};
    // Two texts can be hashes or versions.
    return Doubt{a.is_number() || b.is_number() ? kNoNumber : Guess::mixed_kinds,
                 "a number is compared with a text that is no number, letter by letter",
                 kMakeNumber};
  }
  if (has_year_last(x) || has_year_last(y))
    return Doubt{Guess::unclear_time,
                 "a date that does not begin with its year is compared letter by letter",
                 "read both sides with ${parseTime(...)}"};
  if (misorders_times(x, y)) return times_as_texts();
  const bool is_clock = x.find(':') == 2 && y.find(':') == 2;
  if (x.size() == y.size() || is_clock || begins_with_year(x) || !is_figures(x) || !is_figures(y))
    return std::nullopt;
  return Doubt{Guess::mixed_kinds,
               "two texts with figures are no numbers, so they are compared letter by letter",
               kMakeNumber};
}

std::optional<Doubt> doubt_of_truth(const Value& value) {
  const List* const list = value.as_list();
  // "NO" is a country.
  const bool denies =
      list ? std::ranges::all_of(*list, [](const Value& one) { return one == Value(false); })
      : value.is_number() ? value.to_double() == 0
                          : is_among(value.letters(), {"0", "no", "No", "N", "off", "null", "[]"});
  if (!denies) return std::nullopt;
  return Doubt{
      Guess::no_boolean,
      "the condition gives " + kind_phrase(value) + " that seems to say no, but counts as true",
      "compare the value, as with `== true`, `> 0` or `!= null`"};
}

std::optional<Doubt> doubt_of_milliseconds(const Value& value) {
  constexpr int64_t kApril1970 = 10'000'000'000;
  const int64_t number = value.as_time() ? 0 : value.to_int().value_or(0);
  if (number <= 0 || number >= kApril1970) return std::nullopt;
  return Doubt{Guess::unclear_time,
               "a number is read as milliseconds since 1970, but looks like seconds or a date",
               "name its unit or pattern with ${parseTime(...)}"};
}

std::optional<Doubt> doubt_of_items(const Value& value) {
  const std::string_view text = trimmed(value.letters());
  if ((!text.starts_with('[') && !text.starts_with('{')) || !read_json(text)) return std::nullopt;
  return Doubt{Guess::text_as_list,
               "a text that holds JSON is taken as plain text, not as its elements",
               "unmarshal it first, or write ${convertTo(VALUE,List)}"};
}

bool has_default(std::string_view written) {
  return written.contains(" ?") || written.starts_with("${iif(") ||
         written.starts_with("${properties:") || written == "${null}";
}

Doubt missing_part(std::string_view written, std::string_view whole) {
  return {
      Guess::missing_part,
      std::string(written) + " has no value, so a part of " + std::string(whole) + " is missing",
      "refuse such messages with `validate`, or give a default as in ${VALUE ?: 'none'}"};
}

bool selects_by_filter(std::string_view text) {
  if (text.starts_with("${jsonpath(") && text.ends_with(")}"))
    text.remove_suffix(2);
  else if (text.starts_with("${"))
    return false;
  return !text.ends_with(')') &&
         text.find("].", text.find("==", text.find("[?"))) != std::string_view::npos;
}

Doubt filtered_list() {
  return {
      Guess::mixed_kinds, "a filter of JSONPath gives a list, also for one match or none",
      "write ${jsonpath(PATH)[0]} in `simple` for the first match, or `resultType: List` for all"};
}

bool looks_like_path(std::string_view text) {
  if (text.contains(' ') || text.contains("${")) return false;
  if (text.starts_with("$.")) return true;
  text.remove_prefix(std::min(text.find_first_not_of("$#{("), text.size()));
  const size_t end = text.find_first_of(".[");
  return end != std::string_view::npos &&
         is_among(text.substr(0, end),
                  {"body", "header", "headers", "variable", "exchangeProperty"});
}

}  // namespace drom::expr
