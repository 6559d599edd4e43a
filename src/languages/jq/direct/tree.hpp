// The nodes of a compiled jq program. Immutable after parsing.
#pragma once

#include <deque>
#include <vector>

#include "drom/base/value.hpp"
#include "languages/jq/direct/pattern.hpp"

namespace drom::jq::direct {

class Evaluation;

// A function with one output. After Evaluation::fail() or give_up(), its result means nothing.
using Function = Value (*)(Evaluation& run, const Value& input, const Value& argument);

// The comments name the parts of a node.
enum class Op : uint8_t {
  identity,
  literal,
  variable,
  parameter,  // only in the body of a Definition
  empty,
  recurse,
  field,        // target; `value` is the name
  index,        // target, key
  slice,        // target, from, to
  iterate,      // target
  pipe,         // left, right
  comma,        // any number
  list,         // content
  object,       // key, value, key, value, ...
  call,         // input, argument; `function`
  both,         // left, right
  either,       // left, right
  alternative,  // left, right
  branch,       // condition, then, else
  attempt,      // body, handler
  bind,         // source, body
  reduce,       // source, start, update
  foreach,      // source, start, update, extract
  single,       // a part that must have one output
  limit,        // count, source
  any,          // source, condition; `value` is the outcome of the condition that decides
  range,        // from, to
  walk,         // body
  path,         // paths
  paths_where,  // condition
  assign,       // paths, operand; `function` combines the old value with the operand
  update,       // paths, body
};

struct Node {
  Op op = Op::identity;
  bool optional = false;  // `?` after field, index, slice or iterate
  bool distinct = false;  // the keys of an object are different literals
  size_t slot = 0;        // of the variable or parameter
  Function function = nullptr;
  Value value{};
  std::vector<const Node*> parts{};

  const Node& operator[](size_t at) const { return *parts[at]; }
};

struct Tree {
  Node* add(Op op, std::vector<const Node*> parts = {}) {
    return &nodes.emplace_back(Node{.op = op, .parts = std::move(parts)});
  }
  const Node* with_value(Op op, Value value, std::vector<const Node*> parts = {}) {
    return &nodes.emplace_back(
        Node{.op = op, .value = std::move(value), .parts = std::move(parts)});
  }
  const Node* with_slot(Op op, size_t slot, std::vector<const Node*> parts = {}) {
    return &nodes.emplace_back(Node{.op = op, .slot = slot, .parts = std::move(parts)});
  }
  const Node* literal(Value value) { return with_value(Op::literal, std::move(value)); }
  const Node* call(Function function, const Node* input, const Node* argument, Op op = Op::call) {
    return &nodes.emplace_back(Node{.op = op, .function = function, .parts = {input, argument}});
  }
  const Node* call(Function function) { return call(function, identity, identity); }

  std::deque<Node> nodes;
  const Node* identity = add(Op::identity);
  const Node* root = nullptr;
  size_t slots = 0;
  size_t copies = 0;  // nodes that calls have added
  std::vector<Pattern> patterns;
  std::vector<double> spelled;  // see Evaluation::note_spelling()
};

// The nodes for a call of a built-in function or format ("@csv"). Null if only libjq has it.
const Node* make_builtin(Tree& tree, std::string_view name,
                         const std::vector<const Node*>& arguments);

}  // namespace drom::jq::direct
