// A C++ function as an expression. What it throws fails only its message.
#include "base/thrown.hpp"
#include "expr/own_code.hpp"

namespace drom {
namespace {

class FunctionExpression final : public Expression {
 public:
  explicit FunctionExpression(cpp_detail::UsedFunction function) : function_(std::move(function)) {}
  Result<Value> evaluate(const Exchange& exchange, const EvalScope& scope) const override {
    return call(exchange, scope, ExpressionUse::value);
  }
  Result<bool> matches(const Exchange& exchange, const EvalScope& scope) const override {
    Result<Value> value = call(exchange, scope, ExpressionUse::predicate);
    if (!value) return std::move(value.error());
    return is_truthy(*value);
  }

 private:
  Result<Value> call(const Exchange& exchange, const EvalScope& scope, ExpressionUse use) const {
    try {
      const OwnCode::Call marked(scope);
      return function_(exchange, use);
    } catch (...) {
      return caught_error("the expression failed");
    }
  }

  cpp_detail::UsedFunction function_;
};

}  // namespace

ExpressionPtr cpp_detail::expression_of(UsedFunction function) {
  return std::make_shared<FunctionExpression>(std::move(function));
}

ExpressionPtr make_expression(std::function<Value(const Exchange&)> function) {
  return cpp_detail::expression_of(cpp_detail::by_use(std::move(function)));
}

}  // namespace drom
