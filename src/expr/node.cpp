#include "expr/node.hpp"

#include <algorithm>

#include "model/body_text.hpp"

namespace drom::expr {

size_t weight_of(const Value& value) {
  if (const List* list = value.as_list()) return sizeof value * (1 + list->size());
  if (const Object* object = value.as_object()) return sizeof value * (1 + object->size());
  return sizeof value + value.raw().size();
}

bool Frame::spend(size_t work) {
  constexpr size_t kWorkMax = size_t{256} << 20;
  constexpr size_t kPassesMax = 64;  // over the body, so that linear work on a large one fits
  root.spent += work;
  return root.spent <= kWorkMax ||
         root.spent / budget_factor(scope.env) <= kWorkMax + kPassesMax * weight_of(root.body);
}

size_t budget_factor(const EvalEnv& env) {
  const std::optional<int64_t> factor = Value(env.property(kBudgetProperty).value_or("")).to_int();
  return static_cast<size_t>(std::clamp<int64_t>(factor.value_or(1), 1, kBudgetFactorMax));
}

Reads reads_of(const Nodes& nodes) {
  Reads out;
  for (const NodePtr& node : nodes) out |= node->reads();
  return out;
}

Reads without_body(Reads reads) {
  reads.body = false;
  reads.body_parts.clear();
  return reads;
}

Error over_budget() {
  return data_error(
      "the expression needs too many steps or too much memory for this message",
      "avoid a loop inside a loop, split the message first, or raise the factor drom.expressionBudget");
}

Result<void> Frame::decode(Operand& bytes) const {
  std::string buffer;
  const Result<std::string_view> text = text_to_parse(bytes.get(), buffer);
  if (!text && !(root.expression && root.expression->written_as.is_shown)) return text.error();
  bytes = Value(text ? std::string(*text) : valid_utf8(bytes->raw()));
  return {};
}

Result<void> Frame::decode_compared(Operand& a, Operand& b) const {
  Operand& bytes = a->is_bytes() ? a : b;
  const Value& other = (a->is_bytes() ? b : a).get();
  const bool needs_text = other.is_text() && !other.raw().empty() && is_undecoded_text(bytes.get());
  return needs_text ? decode(bytes) : Result<void>();
}

}  // namespace drom::expr
