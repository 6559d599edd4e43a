// The base of the typed endpoint builders, which the build writes from each connector's option spec
// into <drom/endpoints/NAME.hpp>. Plain data; load time.
//
//   route.to(kafka::topic("orders").brokers(expanded("{{brokers}}")).key(header("orderId")));
//
// Values never pass through a URI. Strings are literal, including &, ?, {{ and ${.
#pragma once

#include <concepts>
#include <string>
#include <utility>
#include <vector>

#include "drom/dsl/routes.hpp"

namespace drom {

struct Expanded {
  std::string text;
};
// A value for an option of any type, read as in a route file: with {{properties}}, units, and
// ${expressions} where the option takes them.
inline Expanded expanded(std::string text) { return {std::move(text)}; }

// The parameter of a builder's method: converts from the C++ types that fit an option of type T.
// NOLINTBEGIN(google-explicit-constructor)
template <OptionType T>
struct OptionArgument {
  static constexpr bool kWhole = T == OptionType::integer || T == OptionType::size;
  static constexpr bool kExpression = T == OptionType::expression || T == OptionType::predicate;
  static constexpr bool kText = T == OptionType::text || T == OptionType::enumeration ||
                                T == OptionType::reference || T == OptionType::list || kExpression;

  OptionArgument(Expanded value) { option.text = std::move(value.text); }
  template <std::convertible_to<std::string_view> V>
    requires kText
  OptionArgument(const V& value) {
    option.text = std::string_view(value);
    option.data = true;
  }
  template <class V>
    requires(std::same_as<V, bool> ? T == OptionType::boolean
                                   : (std::integral<V> && kWhole) ||
                                         (std::is_arithmetic_v<V> && T == OptionType::number))
  OptionArgument(V value) {
    if constexpr (kWhole)
      option.text = std::to_string(value);
    else if constexpr (T == OptionType::number)
      option.text = Value(static_cast<double>(value)).to_text();
    else
      option.text = value ? "true" : "false";
  }
  template <std::convertible_to<milliseconds> V>
    requires(T == OptionType::duration)
  OptionArgument(V value) {
    option.text = std::to_string(milliseconds(value).count()) + "ms";
  }
  template <std::convertible_to<Expr> V>
    requires kExpression
  OptionArgument(V value) {
    option.expression = Expr(std::move(value)).spec();
    option.is_expression = true;
  }

  OptionText option;
};
// NOLINTEND(google-explicit-constructor)

class EndpointBuilder {
 public:
  const std::string& scheme() const { return scheme_; }
  const std::vector<OptionText>& options() const { return options_; }

 protected:
  // Setting an option again replaces its value.
  void put(std::string name, OptionText option) {
    std::erase_if(options_, [&](const OptionText& other) { return other.name == name; });
    option.name = std::move(name);
    options_.push_back(std::move(option));
  }

  std::string scheme_;

 private:
  std::vector<OptionText> options_;
};

}  // namespace drom
