// Finds parameters in the syntax of other tools, and parameters in quotes. Most of these statements
// fail at the first message. Some run with another meaning: `@id` is the absolute value of the
// column in PostgreSQL, and a variable with the value null in MySQL. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.hpp"
#include "drom/sql/database.hpp"

namespace drom::sqlc {

struct SqlDoubt {
  std::string what;
  std::string hint;
};

// Checks the position `at`, outside of quotes and comments. `in_brackets`: in an array subscript,
// where `:` separates the bounds.
std::optional<SqlDoubt> foreign_parameter(std::string_view sql, size_t at, bool in_brackets,
                                          sql::Dialect dialect);
// Checks a quoted text, in which `:#name` is not a parameter.
std::optional<SqlDoubt> quoted_parameter(std::string_view literal);
// Checks a MySQL variable: it is null unless this statement or an earlier one sets it.
std::optional<SqlDoubt> unset_variable(std::string_view sql, size_t at);

inline bool is_word(char c) { return is_letter_or_digit(c, "_"); }

inline bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; }

}  // namespace drom::sqlc
