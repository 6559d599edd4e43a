// `.field`, `[index]`, `['key']`, `[last-1]` and `.method(args)` after a function of `simple`, as
// in Camel's OGNL notation. A missing value is null, and null propagates. Text and bytes that hold
// JSON are parsed when a field or index of them is asked for.
#pragma once

#include <string>
#include <vector>

#include "expr/node.hpp"

namespace drom::expr {

struct Method;

struct PathStep {
  enum class Kind : uint8_t { field, index, last, key, method };
  Kind kind = Kind::field;
  std::string name;                // field, and index as written for objects
  size_t index = 0;                // index; for `last`, the distance from the end
  NodePtr key;                     // a computed key: [${header.k}]
  const Method* method = nullptr;  // method; for a field, the method of that name if there is one
  Nodes arguments;
  bool optional = false;  // its expression provides for a missing value
};
using Path = std::vector<PathStep>;

// Follows `path` starting at step `from`. The result borrows from `value` if possible.
Result<Operand> follow(Frame& frame, Operand value, const Path& path, size_t from = 0);

// What its computed keys and its arguments read.
Reads reads_of(const Path& path);

// The value as a JSON document, parsing text or bytes. A body is parsed once.
Result<Operand> document_of(Frame& frame, Operand value);

NodePtr make_path(NodePtr base, Path path);

}  // namespace drom::expr
