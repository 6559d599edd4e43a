// Finds the texts, quoted names and comments in SQL, by the rules of a dialect. All code that looks
// into a statement asks here what it must leave alone. Pure.
#pragma once

#include <cstdint>
#include <string_view>

namespace drom::sql {

struct Syntax;

struct Enclosed {
  enum class Kind : uint8_t { none, text, name, comment };
  Kind kind = Kind::none;
  size_t size = 0;  // with its delimiters; one that is not closed reaches to the end
  explicit operator bool() const { return kind != Kind::none; }
};

// What begins at `at`, which is inside `sql`. Without a syntax, the rules are the standard's, with
// the quotes of other dialects that mean nothing else there.
Enclosed enclosed_at(std::string_view sql, size_t at, const Syntax* syntax);

}  // namespace drom::sql
