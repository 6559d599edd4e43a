// The operators and built-in functions of jq that have one output, as `Function`s.
#pragma once

#include <span>

#include "languages/jq/direct/tree.hpp"

namespace drom::jq::direct {

struct NamedFunction {
  std::string_view name;
  size_t arguments;
  Function function;
};

// operators.cpp. Null for another symbol; "=" and "//" are those of assignments.
Function operator_named(std::string_view symbol);
Value plus(Evaluation& run, const Value& left, const Value& right);
void add_to(Evaluation& run, Value& left, const Value& right);
Value negate(Evaluation& run, const Value& input, const Value&);

// collections.cpp
std::span<const NamedFunction> collection_functions();
// The argument has a key for each element of the input.
Value sort_by(Evaluation& run, const Value& input, const Value& keys);

// texts.cpp
std::span<const NamedFunction> text_functions();
Value split_text(Evaluation& run, const Value& input, const Value& separator);

// The argument is the number of a pattern in the tree.
Value test_pattern(Evaluation& run, const Value& input, const Value& pattern);
// The argument lists that number, the replacement in Java's syntax, and whether to stop at the first.
Value replace_pattern(Evaluation& run, const Value& input, const Value& settings);

// paths.cpp
Value get_path(Evaluation& run, const Value& input, const Value& path);
Value set_path(Evaluation& run, const Value& input, const Value& path_and_value);
Value pick_paths(Evaluation& run, const Value& input, const Value& paths);
Value delete_paths(Evaluation& run, const Value& input, const Value& paths);

}  // namespace drom::jq::direct
