// What the methods of the fluent DSL take: options by name, expressions and switches. Load time.
#pragma once

#include <initializer_list>

#include "drom/config/config.hpp"

namespace drom {

// Options and endpoint parameters by name.
using Named = std::initializer_list<std::pair<std::string, std::string>>;

// An expression of a step: made by the functions below or from a C++ callable
// over `const Exchange&`, as make_expression() takes it.
class Expr {
 public:
  // Any registered language: `Expr("jsonpath", "$.a", {{"suppressExceptions", "true"}})`.
  Expr(std::string language, std::string text, Named options = {}) {
    spec_.language = std::move(language);
    spec_.text = std::move(text);
    spec_.options = options;
  }
  template <class F, class = cpp_detail::Evaluated<const F>>
  Expr(F function)  // NOLINT: implicit, so that a lambda reads like an expression
      : Expr("native", "") {
    spec_.native = drom::make_expression(std::move(function));
  }
  const ExpressionSpec& spec() const { return spec_; }

 private:
  ExpressionSpec spec_;
};

Expr simple(std::string text);
Expr constant(std::string text);
Expr constant(int64_t number);
// Fractions and Booleans keep their type.
template <class N>
  requires(std::floating_point<N> || std::unsigned_integral<N>) && (!std::same_as<N, char>)
Expr constant(N number) {
  using Kept = std::conditional_t<std::floating_point<N>, double, N>;
  return [value = Value(static_cast<Kept>(number))](const Exchange&) { return value; };
}
template <std::same_as<char> C>
Expr constant(C) = delete;  // a char becomes its number: write a string, or an int
Expr jsonpath(std::string path);
Expr header(std::string name);
Expr exchange_property(std::string name);
Expr variable(std::string name);
Expr body();

namespace cpp_detail {

// A Boolean option. A text is read as in a route file: "false", "{{streaming}}".
// NOLINTBEGIN(google-explicit-constructor)
struct Switch {
  Switch() : Switch(false) {}
  template <std::convertible_to<bool> T>
  Switch(const T& on) : text(static_cast<bool>(on) ? "true" : "false") {}
  Switch(const char* written) : text(written ? written : "false") {}
  template <std::convertible_to<bool> T>
    requires std::invocable<const T&, const Exchange&>
  Switch(const T&) = delete;  // this option takes no predicate

  std::string text;
};
// NOLINTEND(google-explicit-constructor)

}  // namespace cpp_detail
}  // namespace drom
