// The tree that a `simple` text is parsed into. Nodes are immutable after parsing and may be shared
// by threads; evaluation state lives in the Frame on the caller's stack. The parser bounds the
// depth of the tree, so that evaluation recurses safely.
#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "drom/base/value.hpp"
#include "drom/expr/expression.hpp"
#include "expr/doubts.hpp"

namespace drom::expr {

// A node's result: a value borrowed from the exchange or the tree, or one that it had to build.
// Borrowing keeps comparisons such as `${header.a} == 'x'` free of allocations.
class Operand {
 public:
  Operand(Value built) : built_(std::move(built)) {}  // NOLINT: implicit
  // `value` must stay unchanged while the operand is used; null yields the null value.
  static Operand borrow(const Value* value) {
    Operand out{Value()};
    out.borrowed_ = value;
    return out;
  }
  const Value& get() const { return borrowed_ ? *borrowed_ : built_; }
  const Value* operator->() const { return &get(); }
  bool borrowed() const { return borrowed_ != nullptr; }
  Value take() && {
    if (borrowed_) return *borrowed_;
    return std::move(built_);
  }

 private:
  const Value* borrowed_ = nullptr;
  Value built_;
};

class Node;

// The exchange of a script, and what was replaced in it: operands may still borrow from that.
struct Changes {
  Exchange& exchange;
  const Node* script = nullptr;  // its root
  std::vector<Headers> old_headers = {};
  std::vector<Properties> old_variables = {};
  List old_values = {};
};

// The inputs of one evaluation. `~>` gives its right side a frame with a different body.
struct Frame {
  Frame(const Exchange& e, const EvalScope& s, const Value& b)
      : exchange(e), scope(s), body(b), root(*this) {}
  Frame(Frame& outer, const Value& b)
      : exchange(outer.exchange), scope(outer.scope), body(b), root(outer.root) {}

  // Counts work, in bytes. False when the budget of the evaluation is used up.
  bool spend(size_t work);
  Result<void> guessed(const Hazard& rule, std::string_view what, std::string_view cure) const {
    return drom::guessed(scope, rule, what, cure, root.expression);
  }
  Result<void> guessed(const Doubt& doubt) const {
    return guessed(doubt.rule, doubt.what, doubt.cure);
  }
  // `result`, unless there is a guess that fails the message.
  template <class T>
  Result<T> despite(const std::optional<Doubt>& doubt, T result) const {
    if (doubt) [[unlikely]] {
      if (Result<void> told = guessed(*doubt); !told) return std::move(told.error());
    }
    return result;
  }
  // Replaces bytes that need decoding by their text. Those that have none are an error, unless the
  // result is only shown.
  [[gnu::cold]] Result<void> decode(Operand& bytes) const;
  // The same for one of two values, if the other is a text that is not empty.
  Result<void> decode_compared(Operand& a, Operand& b) const;
  // "the key", if the expression computes one; else null.
  const char* identifier() const {
    return root.expression ? root.expression->written_as.identifier : nullptr;
  }

  const Exchange& exchange;
  const EvalScope& scope;
  const Value& body;
  // A JSON text body, parsed when a field of it is first asked for.
  std::optional<Value> parsed_body;
  Frame& root;  // holds the following for the whole evaluation
  size_t spent = 0;
  bool digests = false;        // a digest takes texts that are joined with any bytes
  Changes* changes = nullptr;  // null outside of a script
  const Expression* expression = nullptr;
};

// The bytes of a value, without those of its elements.
size_t weight_of(const Value& value);
Error over_budget();
// By what the project multiplies the budgets. It reads a property, so ask only when one is used up.
size_t budget_factor(const EvalEnv& env);
inline constexpr std::string_view kBudgetProperty = "drom.expressionBudget";
inline constexpr int64_t kBudgetFactorMax = 1000;

class Node {
 public:
  virtual ~Node() = default;
  virtual Result<Operand> evaluate(Frame& frame) const = 0;
  // As a predicate; the default tests the truth of the value.
  virtual Result<bool> test(Frame& frame) const;
  // The value of a literal, so that parents can prepare patterns and ranges; null otherwise.
  virtual const Value* constant() const { return nullptr; }
  // What this node and those below it read. Load time.
  virtual Reads reads() const = 0;
  virtual bool is_body() const { return false; }
};
using NodePtr = std::unique_ptr<const Node>;
using Nodes = std::vector<NodePtr>;

Reads reads_of(const Nodes& nodes);
// For an expression that gets another value as its body.
Reads without_body(Reads reads);

inline Reads operator|(Reads a, const Reads& b) {
  a |= b;
  return a;
}

inline Error data_error(std::string what, std::string hint = {}) {
  return Error(ErrorKind::data, std::move(what), std::move(hint));
}

}  // namespace drom::expr
