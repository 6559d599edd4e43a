// Matches endpoints as Camel's interceptors do: the same URI with the same options in any order, a
// prefix followed by `*`, or a regular expression. The `//` after the scheme is optional.
#pragma once

#include "drom/spi/build_context.hpp"
#include "expr/regex.hpp"

namespace drom {

// "scheme:path?a=1&b=2" with sorted options, however the endpoint was written. Can hold secrets.
std::string normal_uri(std::string_view uri, const std::vector<OptionText>& parameters,
                       BuildContext& context);
// A normal URI as messages show it, without options and passwords.
std::string shown_uri(std::string_view normal);

class UriPattern {
 public:
  // An empty text matches everything.
  UriPattern(const std::string& text, BuildContext& context);
  bool matches(const std::string& normal) const;

 private:
  std::string exact_;
  std::optional<std::string> prefix_;
  std::optional<expr::Regex> regex_;
};

}  // namespace drom
