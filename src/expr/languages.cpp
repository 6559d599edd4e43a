#include <algorithm>

#include "drom/expr/expression.hpp"
#include "expr/abilities.hpp"
#include "expr/basic_nodes.hpp"
#include "expr/functions.hpp"
#include "expr/json_template.hpp"
#include "expr/jsonpath_node.hpp"
#include "expr/parser.hpp"
#include "expr/references.hpp"
#include "expr/scan.hpp"
#include "expr/suggest.hpp"

namespace drom {

Result<bool> Expression::matches(const Exchange& exchange, const EvalScope& scope) const {
  const Result<Value> value = evaluate(exchange, scope);
  if (!value) return value.error();
  return is_truthy(*value);
}

bool is_truthy(const Value& value) {
  if (value.is_null()) return false;
  if (const bool* b = value.as_bool()) return *b;
  if (const List* list = value.as_list()) return !list->empty();
  if (!value.is_text() && !value.is_bytes()) return true;
  const std::string_view text = expr::Piece{value.letters()}.trimmed().text;
  return !text.empty() && !iequals(text, "false");
}

namespace {

using expr::Frame;
using expr::NodePtr;
using expr::Operand;

class TreeExpression final : public Expression, public Script {
 public:
  explicit TreeExpression(NodePtr root)
      : Expression(root->reads()), root_(std::move(root)), constant_(root_->constant()) {}
  Result<Value> evaluate(const Exchange& exchange, const EvalScope& scope) const override {
    if (constant_) return *constant_;
    Frame frame(exchange, scope, exchange.message.body);
    frame.expression = this;
    Result<Operand> value = root_->evaluate(frame);
    if (!value) return std::move(value.error());
    if (value->borrowed()) return value->get();
    return std::move(*value).take();
  }
  Result<bool> matches(const Exchange& exchange, const EvalScope& scope) const override {
    Frame frame(exchange, scope, exchange.message.body);
    frame.expression = this;
    return root_->test(frame);
  }
  Result<void> run(Exchange& exchange, const EvalScope& scope) const override {
    expr::Changes changes{exchange, root_.get()};
    Frame frame(exchange, scope, exchange.message.body);
    frame.expression = this;
    frame.changes = &changes;
    const Result<Operand> value = root_->evaluate(frame);
    return value ? Result<void>() : value.error();
  }

 private:
  NodePtr root_;
  const Value* constant_;
};

// A predicate used as a value evaluates to a boolean.
class PredicateExpression final : public Expression {
 public:
  explicit PredicateExpression(NodePtr root) : Expression(root->reads()), root_(std::move(root)) {}
  Result<Value> evaluate(const Exchange& exchange, const EvalScope& scope) const override {
    const Result<bool> answer = matches(exchange, scope);
    if (!answer) return answer.error();
    return Value(*answer);
  }
  Result<bool> matches(const Exchange& exchange, const EvalScope& scope) const override {
    Frame frame(exchange, scope, exchange.message.body);
    frame.expression = this;
    return root_->test(frame);
  }

 private:
  NodePtr root_;
};

ExpressionPtr wrap(NodePtr node, ExpressionUse use) {
  if (!node) return nullptr;
  if (use == ExpressionUse::predicate)
    return std::make_shared<PredicateExpression>(std::move(node));
  return std::make_shared<TreeExpression>(std::move(node));
}

Result<Operand> trim_text(const expr::Call& call) {
  Result<Operand> value = call.value(0);
  if (!value || !value->get().is_readable()) return value;
  return Operand(expr::Piece{value->get().letters()}.trimmed().text);
}
constexpr expr::Function kTrimResult{"trimResult", 1, 1, 0, false, trim_text};

// Applies the options that change the result.
NodePtr with_result(NodePtr node, const ExpressionOptions& options, ExpressionError& error) {
  for (const auto& [name, value] : options) {
    if (!node) return nullptr;
    if (name == "nested" && iequals(value, "true")) {
      error = {"'nested' would run message data as an expression",
               "keep the template in a file: resource:classpath:NAME", 0, name};
      return nullptr;
    }
    if ((name == "pretty" || name == "trimResult") && iequals(value, "true")) {
      expr::Nodes argument;
      argument.push_back(std::move(node));
      node = expr::make_call(name == "pretty" ? *expr::function_named(name) : kTrimResult,
                             std::move(argument));
    }
    if (name != "resultType") continue;
    const auto type = expr::type_named(value);
    if (!type) {
      error = {"there is no type '" + value + "'", expr::suggest(value, expr::type_names()), 0,
               name};
      return nullptr;
    }
    const Value* const constant = node->constant();
    const Result<Value> fits = constant ? expr::convert(*constant, *type) : Value();
    if (!fits) {
      error = {
          "the text does not fit the resultType " + value + ": " + fits.error().what, {}, 0, name};
      return nullptr;
    }
    node = expr::make_conversion(std::move(node), *type, false, "resultType " + value);
  }
  return node;
}

NodePtr compile_name(expr::NamedPlace place, std::string_view text, ExpressionError& error) {
  const std::string_view name = expr::Piece{text}.trimmed().text;
  if (name.find("${") != std::string_view::npos ||
      name.find_first_of("=<>") != std::string_view::npos)
    error.warnings.push_back({code_of(Guess::literal_text), "all of this text is read as one name",
                              "write the name alone, or use `simple`"});
  if (!name.empty()) return expr::make_named(place, std::string(name));
  error = {"the name is missing", "write the name alone, without ${...}", 0};
  return nullptr;
}

}  // namespace

ExpressionPtr compile_expression(std::string_view language, std::string_view text,
                                 ExpressionUse use, ExpressionError& error) {
  return compile_expression(language, text, use, {}, error);
}

ExpressionPtr compile_expression(std::string_view language, std::string_view text,
                                 ExpressionUse use, const ExpressionOptions& options,
                                 ExpressionError& error) {
  return expr::compile_builtin(language, text, use, options, nullptr, error);
}

ExpressionPtr expr::compile_source(std::string_view source) {
  return wrap(make_source(source), ExpressionUse::value);
}

ExpressionPtr expr::compile_builtin(std::string_view language, std::string_view text,
                                    ExpressionUse use, const ExpressionOptions& options, Host* host,
                                    ExpressionError& error) {
  NodePtr node;
  if (language == "simple" || language == "csimple" || language == "file") {
    node = Parser(error, host).parse(text, use);
  } else if (language == "constant") {
    node = expr::make_literal(Value(text));
    if (use == ExpressionUse::predicate && is_truthy(text) && !Value(text).to_bool())
      error.warnings.push_back({code_of(Guess::constant_condition),
                                "every constant but `false` is always true",
                                "write true or false, or a condition with `simple`"});
  } else if (language == "json") {
    node = expr::compile_json(text, host, error);
  } else if (language == "jsonpath") {
    node = expr::compile_jsonpath(text, use, options, error);
  } else if (language == "header") {
    node = compile_name(expr::NamedPlace::header, text, error);
  } else if (language == "exchangeProperty" || language == "exchange-property") {
    node = compile_name(expr::NamedPlace::property, text, error);
  } else if (language == "variable") {
    node = compile_name(expr::NamedPlace::variable, text, error);
  } else {
    const auto& known = expression_languages();
    error = {"there is no expression language '" + std::string(language) + "'",
             expr::suggest(language, {known.begin(), known.end()}), 0};
  }
  return wrap(with_result(std::move(node), options, error), use);
}

const std::vector<std::string>& expression_languages() {
  static const std::vector<std::string> languages = {
      "constant", "exchangeProperty", "header", "json", "jsonpath", "simple", "variable"};
  return languages;
}

std::vector<std::string> expression_options(std::string_view language) {
  if (language == "json") return {};
  if (language == "simple" || language == "csimple" || language == "file")
    return {"pretty", "trimResult", "nested", "resultType"};
  if (language != "jsonpath") return {"resultType"};
  return {"resultType",         "suppressExceptions", "source",      "allowSimple",
          "allowEasyPredicate", "writeAsString",      "unpackArray", "option"};
}

}  // namespace drom
