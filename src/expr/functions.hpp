// The functions of `simple` that look like calls: `trim()`, `substring(1,2)`, `join(';')`. Most
// work on the message body when they get no value. Pure: randomness comes from the EvalEnv alone.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "expr/node.hpp"

namespace drom::expr {

// The arguments of one call, evaluated on demand.
class Call {
 public:
  Call(Frame& frame, std::span<const NodePtr> nodes, const Node* self)
      : frame_(frame), nodes_(nodes), self_(self) {}
  // Then nothing takes its result, and no operand is borrowed around it.
  bool is_whole_script() const { return frame_.changes && frame_.changes->script == self_; }
  Frame& frame() const { return frame_; }
  size_t size() const { return nodes_.size(); }
  const Node& node(size_t i) const { return *nodes_[i]; }
  Result<Operand> value(size_t i) const { return nodes_[i]->evaluate(frame_); }
  // Argument `i`, or the body when there are fewer.
  Result<Operand> value_or_body(size_t i) const;
  // The same for a function that reads it as a text.
  Result<Operand> letters_or_body(size_t i) const;
  Result<std::string> text(size_t i) const;
  Result<std::string> text_or_body(size_t i) const;
  Result<int64_t> integer(size_t i) const;

 private:
  Frame& frame_;
  std::span<const NodePtr> nodes_;
  const Node* self_;
};

inline constexpr uint8_t kAnyNumber = 255;

// What an unquoted argument such as 007 or true is.
enum class Words : uint8_t { typed, text };

struct Function {
  std::string_view name;
  uint8_t arguments_min;
  uint8_t arguments_max;
  uint8_t body_below;  // with fewer arguments, it works on the body
  bool bare;           // may be written without parentheses
  Result<Operand> (*run)(const Call& call);
  Words words = Words::typed;
  Result<void> (*check)(const Nodes& arguments) = nullptr;  // at load time
  Reads (*reads)(const Nodes& arguments) = reads_of;        // apart from `body_below`
};

inline Reads reads_varying(const Nodes& arguments) {
  return reads_of(arguments) | Reads{.varying = true};
}

std::span<const Function> text_functions();
std::span<const Function> list_functions();
std::span<const Function> number_functions();
std::span<const Function> exchange_functions();
std::span<const Function> date_and_money_functions();
std::span<const Function> digest_functions();
std::span<const Function> change_functions();

const Function* function_named(std::string_view name);
// Every name that can follow `${`, for did-you-mean.
std::vector<std::string_view> function_names();

NodePtr make_call(const Function& function, Nodes arguments);

inline Operand or_null(std::string_view text) {
  return Operand(text.empty() ? Value() : Value(text));
}

}  // namespace drom::expr
