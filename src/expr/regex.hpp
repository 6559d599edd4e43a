// Java regular expressions, implemented with PCRE2 and safe against hostile input. The size of
// a pattern is bounded, and excessive backtracking returns a data error instead of blocking the event
// loop. So does a text that is not UTF-8. Immutable once compiled; any thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "drom/base/error.hpp"

namespace drom::expr {

inline constexpr size_t kRegexPatternMax = 4 * 1024;

class Regex {
 public:
  // Errors are ErrorKind::data.
  static Result<Regex> compile(std::string_view pattern);

  Result<bool> matches_all(std::string_view text) const;  // Java's String.matches
  Result<bool> found_in(std::string_view text) const;
  // `with` may use $1 and ${name} as in Java. Bounded by check_growth().
  Result<std::string> replace(std::string_view text, std::string_view with, bool only_first) const;
  // Java's String.split: 0 drops empty parts at the end, a negative limit keeps them, a positive
  // one is the maximum number of parts.
  Result<std::vector<std::string>> split(std::string_view text, int64_t limit = 0) const;

 private:
  struct Impl;
  explicit Regex(std::shared_ptr<const Impl> impl) : impl_(std::move(impl)) {}
  std::shared_ptr<const Impl> impl_;
};

}  // namespace drom::expr
