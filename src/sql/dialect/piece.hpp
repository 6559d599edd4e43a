// The members of the tables that a dialect fills. None has a default, so a dialect that leaves out
// an answer does not compile. Pure; any thread.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

namespace drom::sql {

using Words = std::initializer_list<std::pair<std::string_view, std::string>>;
// Replaces every {word}, in the order of `words`: a value can contain later words.
std::string fill(std::string text, Words words);
// Replaces {0}, {1} ... in one pass.
std::string fill_arguments(std::string_view text, std::initializer_list<std::string_view> values);

// A text that is called like a function: {0}, {1} ... are its arguments. It is empty, and then
// false, where the database lacks the feature.
template <int Arguments>
class Piece {
 public:
  constexpr Piece(const char* text) : text_(text) {}  // NOLINT(*-explicit-*)
  explicit operator bool() const { return !text_.empty(); }

  template <class... Texts>
  std::string operator()(const Texts&... texts) const {
    static_assert(sizeof...(texts) == Arguments);
    return fill_arguments(text_, {std::string_view(texts)...});
  }

 private:
  std::string_view text_;
};

// A flag, a number, or a pointer that can be null.
template <class T>
class Required {
 public:
  constexpr Required(T value) : value_(value) {}   // NOLINT(*-explicit-*)
  constexpr operator T() const { return value_; }  // NOLINT(*-explicit-*)

 private:
  T value_;
};
using Flag = Required<bool>;

}  // namespace drom::sql
