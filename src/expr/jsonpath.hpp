// JSONPath as in Camel (Jayway): a definite path (names and indexes alone) gives its value, any
// other path a list. What only RFC 9535 has (slices with steps, match() and so on) follows the RFC.
// Numbers keep their digits. Immutable.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drom/base/value.hpp"
#include "expr/regex.hpp"

namespace drom::expr {

// The maximum number of values that one evaluation visits.
inline constexpr size_t kJsonPathVisitsMax = 1'000'000;
inline constexpr size_t kJsonPathSizeMax = 8 * 1024;

struct JsonFilter;
struct JsonOperand;

struct JsonSelector {
  enum class Kind : uint8_t { name, index, slice, wildcard, filter };
  Kind kind = Kind::name;
  std::string name;
  int64_t index = 0;
  std::optional<int64_t> from, to;  // slice
  int64_t step = 1;
  std::shared_ptr<const JsonFilter> filter;
};

struct JsonSegment {
  bool descendant = false;
  std::vector<JsonSelector> selectors;

  // One name or one index: there is one value, or none.
  bool definite() const;
  // ['a','b']
  bool several_names() const;
};

enum class JsonFunction : uint8_t {
  none,
  nodes,  // the argument of count() or value(), where ['a','b'] is two nodes
  length,
  keys,
  min,
  max,
  sum,
  average,
  deviation,
  first,
  last,
  index,
  append,
  concat
};

struct JsonPathError {
  size_t offset = 0;
  std::string what;
  std::string hint;
};

// Refuses ^ and $ in a pattern of match() or search(). RFC 9535 reads them as ordinary characters
// and most users as anchors, so either meaning would give some of them a wrong answer.
Result<void> check_no_anchor(std::string_view pattern);

struct Frame;

class JsonPath {
 public:
  static std::optional<JsonPath> parse(std::string_view text, JsonPathError& error);

  bool definite() const;
  // Handling of a path without a match: return null (an empty list if it is indefinite), or fail.
  enum class Missing : uint8_t { gives_null, fails };
  // Errors are ErrorKind::data: a regular expression or the whole path costs too much. `frame` is told of a guess.
  Result<Value> evaluate(const Value& root, Missing missing = Missing::gives_null,
                         const Frame* frame = nullptr) const;

  std::vector<JsonSegment> segments;
  JsonFunction function = JsonFunction::none;  // at the end
  std::vector<JsonOperand> arguments;          // of the function
  std::string text;                            // as written, for messages
};

// One side of a comparison in a filter, or an argument of a function.
struct JsonOperand {
  enum class Kind : uint8_t { literal, path, call };
  enum class Call : uint8_t { length, count, match, search, value };
  Kind kind = Kind::literal;
  Value literal;
  JsonPath path;
  bool from_root = false;  // `$` instead of `@`
  Call call = Call::length;
  std::vector<JsonOperand> arguments;
  std::optional<Regex> regex;  // a literal /pattern/, or the literal pattern of match and search
};

struct JsonFilter {
  enum class Kind : uint8_t { any, all, none, test, compare };
  enum class Compare : uint8_t {
    equal,
    not_equal,
    same,  // === and !== distinguish 1 from '1'
    not_same,
    less,
    less_or_equal,
    greater,
    greater_or_equal,
    match,
    in,
    not_in,
    contains,
    any_of,
    none_of,
    subset_of,
    all_of,
    size,
    empty
  };
  Kind kind = Kind::test;
  std::vector<JsonFilter> parts;  // any, all; none has one
  JsonOperand left, right;
  Compare compare = Compare::equal;
};

}  // namespace drom::expr
