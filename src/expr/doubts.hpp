// Which comparisons and conditions of `simple` and JSONPath are guesses. Pure functions.
#pragma once

#include "expr/guess.hpp"

namespace drom::expr {

inline constexpr Hazard kNoNumber{Guess::mixed_kinds, "no-number", Certainty::certain};
inline constexpr Hazard kMissingNumber{Guess::mixed_kinds, "missing-number"};
inline constexpr Hazard kUnescaped{Guess::literal_text, "unescaped-value", Certainty::certain};

struct Doubt {
  Hazard rule;
  std::string what;
  const char* cure;
};

// For values that were found equal, or unequal.
std::optional<Doubt> doubt_of_equal(const Value& a, const Value& b);
std::optional<Doubt> doubt_of_unequal(const Value& a, const Value& b);
// For values that compare_values() has ordered.
std::optional<Doubt> doubt_of_order(const Value& a, const Value& b);
// Whether a field of this name is missing, and one that differs only in letter case exists.
bool has_only_other_case(const Object& object, std::string_view name);
// False for zero, with which a comparison asks whether there is any.
inline bool is_limit(const Value& value) { return value.is_number() && value.to_double() != 0; }
// True for two ISO 8601 times whose order is not that of their texts.
bool misorders_times(std::string_view a, std::string_view b);
// For a value that is_truthy().
std::optional<Doubt> doubt_of_truth(const Value& value);
// For a value that is read as the milliseconds since 1970.
std::optional<Doubt> doubt_of_milliseconds(const Value& value);
// For a value whose items are counted, or cut at its commas.
std::optional<Doubt> doubt_of_items(const Value& value);

// True if `written`, such as ${a ?: ''}, says what is to happen without a value.
bool has_default(std::string_view written);
// `written` has no value, and is a part of `whole`, such as "the key".
Doubt missing_part(std::string_view written, std::string_view whole);
// A JSONPath, bare or as one ${jsonpath(...)}, that looks a field up by a filter, and so gives a list.
bool selects_by_filter(std::string_view text);
Doubt filtered_list();
// "body.id" or "$.id"
bool looks_like_path(std::string_view text);

}  // namespace drom::expr
