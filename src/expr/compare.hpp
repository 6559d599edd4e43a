// How `simple` compares values of different kinds. Numbers compare by value and exactly (no digit
// is lost in a double); text that holds a number compares as a number with a number, and two texts
// of digits compare as numbers, as in Camel ("0001" == "1").
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "drom/base/value.hpp"

namespace drom::expr {

bool loosely_equal(const Value& a, const Value& b, bool ignore_case = false);

// Negative, zero or positive; nullopt if the values are unordered. The caller handles nulls.
std::optional<int> compare_values(const Value& a, const Value& b);

// Compares two numbers in text form exactly; both must be numeric.
int compare_numbers(std::string_view a, std::string_view b);

// Part of a text, element of a list, key of an object.
bool contains_value(const Value& whole, const Value& part, bool ignore_case = false);

// The text of a value; `buffer` holds it when it has to be built.
std::string_view text_of(const Value& value, std::string& buffer);

// Digits with an optional sign: Camel's definition of a whole number in text.
bool is_digits(std::string_view text);
// A number in any JSON-like form.
bool is_numeric(std::string_view text);

}  // namespace drom::expr
