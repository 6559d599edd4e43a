// The functions that use another language, a named expression or a file.
#include <algorithm>

#include "base/text.hpp"
#include "expr/basic_nodes.hpp"
#include "expr/jsonpath_node.hpp"
#include "expr/parser.hpp"
#include "expr/references.hpp"

namespace drom::expr {
namespace {

// Evaluates an expression of another language with `input` as the body.
class Foreign final : public Node {
 public:
  Foreign(NodePtr input, ExpressionPtr expression)
      : input_(std::move(input)), expression_(std::move(expression)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    constexpr size_t kWorkOfCall = 16 * 1024;
    Result<Operand> input = input_->evaluate(frame);
    if (!input) return input;
    std::optional<Exchange> other;
    if (&input->get() != &frame.exchange.message.body)
      other.emplace(frame.exchange.copy()).message.body = std::move(*input).take();
    Result<Value> value = expression_->evaluate(other ? *other : frame.exchange, frame.scope);
    if (!value) return std::move(value.error());
    if (!frame.spend(kWorkOfCall + weight_of(*value))) return over_budget();
    return Operand(std::move(*value));
  }
  Reads reads() const override {
    if (input_->is_body()) return expression_->reads();
    return input_->reads() | without_body(expression_->reads());
  }

 private:
  NodePtr input_;
  ExpressionPtr expression_;
};

// A path such as .order.items[0] needs no libjq. In `.a-1` the sign is a subtraction.
bool is_plain_jq(std::string_view text) {
  if (!text.starts_with('.')) return false;
  for (TopLevel walk(text); walk.next();) {
    const char c = text[walk.at()];
    const bool subtracts = c == '-' && text.substr(walk.at() + 1).find_first_of(".0123456789") == 0;
    if (subtracts || std::string_view(" \t\r\n|+*/%,=<>!?#").contains(c)) return false;
  }
  return true;
}

}  // namespace

NodePtr Parser::parse_foreign(std::string_view language, Piece text, NodePtr input) {
  if (!host_)
    return fail(text.offset, std::string(language) + " is not available in this option",
                "compute the value with setVariable first");
  ExpressionError problem;
  ExpressionPtr expression = host_->compile(language, text.text, problem);
  if (!expression)
    return fail(text.offset, std::move(problem.what), std::move(problem.hint), problem.cause);
  return std::make_unique<Foreign>(std::move(input), std::move(expression));
}

// jsonpath, simpleJsonpath, jq and xpath: (query) or (header:name, query).
NodePtr Parser::parse_query(std::string_view function, Piece rest) {
  Piece inner, tail;
  if (!take_parentheses(function, rest, inner, tail)) return nullptr;
  inner = inner.trimmed();
  NodePtr input = make_body();
  for (const std::string_view prefix : {"header:", "variable:", "exchangeProperty:", "property:"}) {
    if (!inner.text.starts_with(prefix)) continue;
    const size_t comma = inner.text.find(',');
    if (comma == std::string_view::npos)
      return fail(inner.offset, "the path is missing behind the input");
    input = make_source(inner.text.substr(0, comma));
    inner = inner.sub(comma + 1).trimmed();
    break;
  }
  const bool jq = function == "jq";
  if (is_quoted(inner.text)) {
    const Piece bare = inner.sub(1, inner.text.size() - 2);
    if (!jq || inner.text[0] == '\'' || is_plain_jq(bare.text)) inner = bare;
  }
  std::string text(inner.text);
  for (size_t at = 0; (at = text.find("\\}", at)) != std::string::npos && jq; ++at)
    text.erase(at, 1);
  std::string path_text = jq ? (text == "." ? "$" : "$" + text) : text;
  if (function == "simpleJsonpath") {
    std::erase(path_text, '?');
    path_text = drom::replace_all(path_text, "[last]", "[-1]");
    if (!text.starts_with('$')) path_text.insert(0, text.starts_with('[') ? "$" : "$.");
  }
  JsonPathError problem;
  std::optional<JsonPath> path = JsonPath::parse(path_text, problem);
  const bool plain =
      path && is_plain_jq(text) && path->definite() && path->function == JsonFunction::none;
  if (function == "xpath" || (jq && !plain))
    return with_path(parse_foreign(function, {text, inner.offset}, std::move(input)), tail);
  if (!path)
    return fail(inner.offset + std::min(problem.offset, text.size()), std::move(problem.what),
                std::move(problem.hint));
  return with_path(make_jsonpath(std::move(input), std::move(*path)), tail);
}

// The file is read at load time, so a message cannot choose it.
NodePtr Parser::parse_load(Piece rest) {
  Nodes name;
  Piece tail;
  if (!parse_arguments("load", rest, name, tail)) return nullptr;
  if (name.size() != 1 || !name[0]->constant())
    return fail(rest.offset, "load() takes the fixed name of a file");
  if (!host_) return fail(rest.offset, "load() is not available in this option");
  constexpr std::string_view kOptional = "?optional=true";
  std::string file = name[0]->constant()->to_text();
  const bool optional = file.ends_with(kOptional);
  if (optional) file.resize(file.size() - kOptional.size());
  Result<std::string> text = host_->load(file);
  if (!text && !optional) return fail(rest.offset, text.error().what, text.error().hint);
  return with_path(make_literal(text ? Value(std::move(*text)) : Value()), tail);
}

}  // namespace drom::expr
