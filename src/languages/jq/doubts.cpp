#include "languages/jq/doubts.hpp"

#include <algorithm>
#include <ctime>

#include "base/c_locale.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "expr/date_pattern.hpp"
#include "expr/doubts.hpp"
#include "expr/scan.hpp"
#include "model/json_scalars.hpp"

namespace drom::jq {
namespace {

constexpr DoubtInfo kDoubts[] = {
    {"text_ordered", expr::kNoNumber,
     "jq orders a text against a number, and takes every text for the greater",
     "convert the text, as in `(.amount | tonumber) > 100`"},
    {"null_ordered", Guess::mixed_kinds,
     "a comparison is true only because jq takes null for less than every number and text",
     "write `.amount != null and .amount < 100`, or give a default: `(.amount // 0) < 100`"},
    {"null_least", Guess::mixed_kinds,
     "`min` or `min_by` takes null for less than every other value",
     "leave it out first, as with `map(values)` or `map(select(.amount != null))`"},
    {"kinds_ordered", Guess::mixed_kinds,
     "jq orders a list, an object or a Boolean against a value of another kind, so only the kinds decide",
     "compare a field or the length, as in `(.items | length) > 0`"},
    {"digits_ordered", Guess::mixed_kinds,
     "jq orders texts that hold numbers by their characters, so that \"10\" comes before \"9\"",
     "convert the texts, as in `sort_by(.amount | tonumber)`"},
    {"text_equated", Guess::mixed_kinds,
     "jq compares a number or a Boolean with a text that spells it, and takes them for different",
     "compare values of one kind, as in `(.status | tostring) == \"200\"`"},
    {"text_repeated", expr::kNoNumber,
     "jq multiplies a text that has digits with a number, which repeats the text",
     "write `decimalMultiply(.price; .quantity)`, or convert the text with `tonumber`"},
    {"digits_joined", Guess::mixed_kinds, "jq adds texts that hold numbers, which joins them",
     "write `decimalSum(map(.amount))` or `decimalAdd(.a; .b)` to add them, or `join(\"\")` to join them"},
    {"element_as_list", Guess::mixed_kinds,
     "a single XML element is no list, so jq counts or goes through its children",
     "name it in `listElements` of the format"},
    {"list_as_text", Guess::text_as_list,
     "`header`, `property` or `variable` of jq gives a list or an object as JSON text",
     "write `variableValue(\"ids\")`, `headerValue` or `propertyValue`"},
    {"almost_whole", Guess::lossy_conversion,
     "`floor` or `ceil` is off by one, because a double has just missed a whole number",
     "calculate with `decimalMultiply(.price; 100)`, or use `round`"},
    {"part_of_item", Guess::literal_text,
     "`contains` or `inside` finds a text in a list only as a part of a longer one",
     "write `any(.[]; . == \"a\")` for a whole text, or `any(.[]; contains(\"a\"))`"},
    {"false_text", Guess::no_boolean, "jq takes a text that spells false for true",
     "compare it, as in `select(.active == \"true\")`"},
    {"false_replaced", Guess::replaced_value, "`//` of jq replaces a field that is false",
     "write `if .active == null then true else .active end`"},
    {"null_written", Guess::missing_part, "jq makes null a part of ",
     "give a default, as in `(.id // \"none\")`, or fail: `(.id // error(\"no id\"))`"},
    {"times_ordered", Guess::unclear_time,
     "jq orders times with different offsets or notations as texts",
     "compare the results of `parseTime(.time; \"iso\") | rtrimstr(\"Z\")`"},
    {"offset_dropped", Guess::unclear_time, "`strptime` ignores the offset or the zone of a time",
     "write `parseTime(.time; \"iso\")`, or with a pattern `parseTime(.time; \"dd/MMM/yyyy:HH:mm:ss Z\")`"},
    {"no_such_day", Guess::unclear_time,
     "jq reads a day that its month does not have, and counts on into the next month",
     "`parseTime(.day; \"yyyy-MM-dd\"; \"UTC\")` refuses such a day"},
    {"milliseconds", Guess::unclear_time,
     "jq takes a number for seconds, which gives a time after the year 9999",
     "write `parseTime(.time; \"milliseconds\")`"},
    {"bytes_replaced", Guess::lossy_conversion, "`@base64d` replaces bytes that are not UTF-8",
     "make the encoded text the body, and decode it with `unmarshal: {base64: {}}`"},
    {"later_error", Guess::library_version,
     "in libjq 1.6, `?` or `try` hides an error of a later part of the program, which 1.7 raises",
     "write `[tonumber?][]` for `tonumber?` to see the error, and give the later part its own `?` if it may fail"},
    {"null_error", Guess::library_version,
     "in libjq 1.6, `error` with null gives no output, while 1.7 fails",
     "give it a text, as in `error(.message // \"failed\")`"},
    {"fraction_index", Guess::library_version,
     "in libjq 1.6, an index with a fraction gives null, while 1.7 drops the fraction",
     "round it, as in `.[length / 2 | floor]`"},
    {"empty_match", Guess::library_version,
     "a pattern matches an empty text, for which libjq 1.6 gives other matches and groups than 1.7",
     "let the pattern match at least one character, with + in place of *"},
    {"matches_anew", Guess::library_version,
     "in libjq 1.6, `gsub` lets the start of a text or word match anew after each replacement, unlike 1.7",
     "match the whole run, as in `sub(\"^0+\"; \"\")`"},
    {"nul_searched", Guess::library_version,
     "in libjq 1.6, `contains` reads a text only up to its first NUL, unlike 1.7",
     "write `index(\"part\") != null`"},
    {"false_utc", Guess::changed_value, expr::kFalseUtc, expr::kFalseUtcCure},
    {"no_text",
     {Guess::changed_value, {}, Certainty::certain},
     "`body`, `header`, `property` or `variable` of jq replaces bytes that are not UTF-8",
     "write `body | @base64`, or state the character set at the source"},
    {"false_passed",
     {Guess::replaced_value, "false-passed"},
     "`//` of jq passes over a field that is false",
     "write `[.a, .b | values][0]` for the first that is not null, or `or` for Booleans"},
    {"missing_number", expr::kMissingNumber,
     "a missing value is compared with a limit, and counts as not above it",
     "refuse such messages with `validate`, or give a default: `(.amount // 0) > 100`"},
    {"other_case",
     {Guess::no_match, "letter-case"},
     "a field is missing, but exists in another letter case",
     "spell it as the message does, or try both as in `.name // .Name`"},
    {"json_scalar", Guess::changed_value, JsonScalars::kDoubt, JsonScalars::kCure},
};
static_assert(std::size(kDoubts) == static_cast<size_t>(Doubt::json_scalar) + 1);

std::optional<Doubt> doubt_if(bool applies, Doubt doubt) {
  return applies ? std::optional(doubt) : std::nullopt;
}

// Without an exponent, since a hexadecimal id can look like one.
std::optional<double> spelled_number(std::string_view text) {
  const std::string_view digits = text.substr(text.starts_with('-') ? 1 : 0);
  double out = 0;
  if (std::ranges::all_of(digits, [](char c) { return is_digit(c) || c == '.'; }) &&
      !digits.ends_with('.') && !digits.starts_with('.') && to_number(text, out))
    return out;
  return std::nullopt;
}

bool spells_number(const Value& value) { return value.is_text() && spelled_number(value.raw()); }

const Value& leading_key(const Value& key) {
  const List* const parts = key.as_list();
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the keys outlive the comparison
  return parts && !parts->empty() ? leading_key(parts->front()) : key;
}

bool has_misordered_times(const List& keys) {
  std::vector<std::string_view> texts;
  for (const Value& key : keys) {
    const std::string_view text = leading_key(key).raw();
    if (text.empty()) continue;
    if (text.find('-') != 4) return false;
    texts.push_back(text);
  }
  std::ranges::sort(texts);
  return std::ranges::adjacent_find(texts, expr::misorders_times) != texts.end();
}

// libjq ignores the `rest` of the text after a blank.
std::optional<Doubt> doubt_of_date(const std::tm& date, std::string_view rest) {
  rest = trim(rest);
  const bool offset_follows = rest.find_first_of("+-") == 0 && rest.size() > 1 &&
                              is_digit(rest[1]) && rest.find_first_of("123456789") < rest.find(' ');
  if (date.tm_gmtoff != 0 || offset_follows) return Doubt::offset_dropped;
  // A date without a year can be 29 February.
  const std::chrono::year year(date.tm_year == 0 ? 2000 : 1900 + date.tm_year);
  return doubt_if(date.tm_mday > 0 && !(year / (date.tm_mon + 1) / date.tm_mday).ok(),
                  Doubt::no_such_day);
}

}  // namespace

const DoubtInfo& info_of(Doubt doubt) { return kDoubts[static_cast<size_t>(doubt)]; }

std::optional<Doubt> doubt_named(std::string_view name) {
  const DoubtInfo* const found = std::ranges::find(kDoubts, name, &DoubtInfo::name);
  return doubt_if(found != std::end(kDoubts), static_cast<Doubt>(found - kDoubts));
}

std::optional<Doubt> doubt_of_order(const Value& a, const Value& b, bool holds) {
  if (a.is_text() && b.is_text()) {
    if (expr::misorders_times(a.raw(), b.raw())) return Doubt::times_ordered;
    const std::optional<double> x = spelled_number(a.raw()), y = x ? spelled_number(b.raw()) : x;
    return doubt_if(y && *x != *y && (*x < *y) != (a.raw() < b.raw()), Doubt::digits_ordered);
  }
  if (a.kind() == b.kind() || (a.is_number() && b.is_number())) return std::nullopt;
  const bool text = a.is_text() || b.is_text(), number = a.is_number() || b.is_number();
  if (a.is_null() && !holds) return doubt_if(expr::is_limit(b), Doubt::missing_number);
  if (a.is_null() || b.is_null()) return doubt_if(holds && (text || number), Doubt::null_ordered);
  return text && number ? Doubt::text_ordered : Doubt::kinds_ordered;
}

std::optional<Doubt> doubt_of_equality(const Value& a, const Value& b) {
  if (a.is_text() == b.is_text()) return std::nullopt;
  const std::string_view text = (a.is_text() ? a : b).raw();
  const Value& other = a.is_text() ? b : a;
  if (other.is_bool()) return doubt_if(iequals(text, other.to_text()), Doubt::text_equated);
  const std::optional<double> number = other.is_number() ? spelled_number(text) : std::nullopt;
  return doubt_if(number && number == other.to_double(), Doubt::text_equated);
}

// Repeating "0" or a text without digits is the usual way to pad.
std::optional<Doubt> doubt_of_product(const Value& a, const Value& b) {
  const Value &text = a.is_text() ? a : b, &count = a.is_text() ? b : a;
  return doubt_if(text.is_text() && count.is_number() && text.raw() != "0" &&
                      std::ranges::any_of(text.raw(), is_digit),
                  Doubt::text_repeated);
}

// A leading zero shows padding or a part of a date.
std::optional<Doubt> doubt_of_plus(std::string_view a, std::string_view b) {
  const auto is_amount = [](std::string_view text) {
    return spelled_number(text) && (!text.starts_with('0') || text.starts_with("0."));
  };
  return doubt_if(is_amount(a) && is_amount(b), Doubt::digits_joined);
}

std::optional<Doubt> doubt_of_sum(const Value& items) {
  size_t count = 0;
  const auto fits = [&](const Value& item) {
    if (item.is_null() || (item.is_text() && item.raw().empty())) return true;
    ++count;
    return spells_number(item);
  };
  const bool all = items.is_list()
                       ? std::ranges::all_of(*items.as_list(), fits)
                       : items.is_object() &&
                             std::ranges::all_of(*items.as_object(), fits, &Object::Entry::second);
  return doubt_if(all && count > 1, Doubt::digits_joined);
}

std::optional<Doubt> doubt_of_sorting(const Value& keys) {
  if (!keys.is_list()) return std::nullopt;
  std::vector<std::pair<std::string_view, double>> texts;
  bool has_number = false;
  for (const Value& whole : *keys.as_list()) {
    const Value& key = leading_key(whole);
    has_number |= key.is_number();
    if (!key.is_text() || key.raw().empty()) continue;
    const std::optional<double> number = spelled_number(key.raw());
    if (!number) return doubt_if(has_misordered_times(*keys.as_list()), Doubt::times_ordered);
    texts.emplace_back(key.raw(), *number);
  }
  if (has_number) return doubt_if(!texts.empty(), Doubt::text_ordered);
  std::ranges::sort(texts);
  return doubt_if(!std::ranges::is_sorted(texts, {}, &decltype(texts)::value_type::second),
                  Doubt::digits_ordered);
}

std::optional<Doubt> doubt_of_least(const Value& keys) {
  if (!keys.is_list()) return std::nullopt;
  const auto nulls = std::ranges::count_if(*keys.as_list(), &Value::is_null, leading_key);
  return nulls > 0 && nulls < std::ssize(*keys.as_list()) ? Doubt::null_least
                                                          : doubt_of_sorting(keys);
}

std::optional<Doubt> doubt_of_parsing(const std::string& text, const std::string& format) {
  std::tm date{};
  const CLocale locale;
  const char* const rest = strptime(text.c_str(), format.c_str(), &date);
  if (!rest) return std::nullopt;
  if (1900 + int64_t{date.tm_year} > 9999) return Doubt::milliseconds;
  if (const size_t at = format.find("%Z"); at != std::string::npos) {
    std::tm unused{};
    const char* const start = strptime(text.c_str(), format.substr(0, at).c_str(), &unused);
    std::string_view zone = trim(start ? start : "");
    zone = zone.substr(0, zone.find(' '));
    if (zone.starts_with("UTC") || zone.starts_with("GMT")) zone.remove_prefix(3);
    if (zone.find_first_not_of("Z+-0:") != std::string_view::npos) return Doubt::offset_dropped;
  }
  return doubt_of_date(date, rest);
}

}  // namespace drom::jq
