// Local values and functions: `$init{ $limit := 5; $clean ~:= ${trim()}; }init$` before a text.
#include <algorithm>

#include "base/text.hpp"
#include "expr/basic_nodes.hpp"
#include "expr/parser.hpp"
#include "expr/references.hpp"

namespace drom::expr {
namespace {

constexpr std::string_view kOpen = "$init{";
constexpr std::string_view kClose = "}init$";
constexpr size_t kFunctionsMax = 16;  // they can call each other, which needs stack

using Locals = std::vector<std::pair<std::string, NodePtr>>;

// Makes the values variables of a copy of the exchange, or in a script of the exchange itself.
class WithLocals final : public Node {
 public:
  WithLocals(Locals locals, NodePtr rest) : locals_(std::move(locals)), rest_(std::move(rest)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    Exchange copy = frame.exchange.copy();
    for (const Error* error : {frame.exchange.caught.get(), frame.exchange.error.get()})
      if (error) copy.caught = std::make_unique<Error>(*error);
    Exchange& exchange = frame.changes ? frame.changes->exchange : copy;
    Frame inner(exchange, frame.scope, exchange.message.body);
    inner.changes = frame.changes;
    inner.expression = frame.root.expression;
    for (const auto& [name, node] : locals_) {
      Result<Operand> value = node->evaluate(inner);
      if (!value) return value;
      if (!inner.spend(weight_of(value->get()))) return over_budget();
      exchange.variables.set(name, std::move(*value).take());
    }
    Result<Operand> value = rest_->evaluate(inner);
    return value ? Operand(std::move(*value).take()) : value;
  }
  Reads reads() const override {
    Reads out = rest_->reads();
    for (const auto& [name, node] : locals_) out |= node->reads();
    return out;
  }

 private:
  Locals locals_;
  NodePtr rest_;
};

class Shared final : public Node {
 public:
  explicit Shared(std::shared_ptr<const Node> node) : node_(std::move(node)) {}
  Result<Operand> evaluate(Frame& frame) const override { return node_->evaluate(frame); }
  Reads reads() const override { return reads_; }

 private:
  std::shared_ptr<const Node> node_;
  Reads reads_ = node_->reads();  // asked once, since functions can call each other many times
};

std::string_view name_at(std::string_view text) {
  return {text.begin(),
          std::ranges::find_if(text, [](char c) { return c == '-' || !is_name_char(c); })};
}

// The offset of the first `sign` outside of quotes, functions and parentheses; else the size.
size_t find_top(std::string_view text, char sign) {
  for (TopLevel walk(text); walk.next();)
    if (text[walk.at()] == sign) return walk.at();
  return text.size();
}

// Writes $name as ${variable.name}, and $name(x) as ${function(name,x)}.
std::string expanded(std::string_view text, const Locals& locals,
                     const Parser::Functions& functions) {
  std::string out;
  std::vector<bool> calls;  // for each open parenthesis
  for (size_t at = 0; at < text.size(); ++at) {
    const std::string name(text[at] == '$' ? name_at(text.substr(at + 1)) : "");
    const std::string_view behind = text.substr(at + 1 + name.size());
    if (functions.contains(name) && behind.starts_with('(')) {
      out += "${function(" + name + (behind.starts_with("()") ? "" : ",");
      calls.push_back(true);
      at += name.size() + 1;
    } else if (!name.empty() && std::ranges::count(locals, name, &Locals::value_type::first) > 0) {
      out += "${variable." + name + "}";
      at += name.size();
    } else {
      out += text[at];
      if (text[at] == '(') calls.push_back(false);
      if (text[at] != ')' || calls.empty()) continue;
      if (calls.back()) out += '}';
      calls.pop_back();
    }
  }
  return out;
}

}  // namespace

NodePtr Parser::parse(std::string_view text, ExpressionUse use) {
  const bool predicate = use == ExpressionUse::predicate;
  const size_t end = text.starts_with(kOpen) ? text.find(kClose) : kNone;
  if (end == kNone || text.size() > kExpressionSizeMax)
    return predicate ? parse_predicate({text}) : parse_value({text});
  Locals locals;
  // Offsets in an expanded text mean nothing to the user, so an error points to its start.
  const auto part = [&](Piece piece, NodePtr (Parser::*read)(Piece)) {
    NodePtr node = (this->*read)({expanded(piece.text, locals, functions_)});
    if (!node) error_.offset = piece.offset;
    return node;
  };
  for (Piece rest = Piece{text}.sub(0, end).sub(kOpen.size()).trimmed(); !rest.empty();) {
    const bool comment = rest.text.starts_with("//");
    const Piece line = rest.sub(0, comment ? rest.text.find('\n') : find_top(rest.text, ';'));
    rest = rest.sub(std::min(line.text.size() + 1, rest.text.size())).trimmed();
    if (comment || line.empty()) continue;
    const std::string name(name_at(line.text.substr(1)));
    const Piece sign = line.sub(1 + name.size()).trimmed();
    const bool function = sign.text.starts_with("~:=");
    const Piece value = sign.sub(sign.text.find('=') + 1).trimmed();
    size_t word = 0;
    if (line.text[0] != '$' || name.empty() || !(function || sign.text.starts_with(":=")) ||
        find_word(value.text, {":=", "~:="}, word) != kNone)
      return fail(line.offset, "this is no definition",
                  "write `$name := value;` or `$name ~:= ${function()};`");
    NodePtr node = part(value, &Parser::parse_argument);
    if (!node) return nullptr;
    if (!function) {
      locals.emplace_back(name, std::move(node));
    } else if (functions_.size() == kFunctionsMax ||
               !functions_.emplace(name, std::move(node)).second) {
      return fail(line.offset, "a block takes at most 16 functions, each with its own name");
    }
  }
  NodePtr node = part(Piece{text}.sub(end + kClose.size()).trimmed(),
                      predicate ? &Parser::parse_predicate : &Parser::parse_value);
  return node ? std::make_unique<WithLocals>(std::move(locals), std::move(node)) : nullptr;
}

// function(name[, value]): a local function or a named expression, with `value` as its body.
NodePtr Parser::parse_custom(Piece rest) {
  Nodes arguments;
  Piece tail;
  if (!parse_arguments("function", rest, arguments, tail)) return nullptr;
  if (arguments.size() == 1) arguments.push_back(make_body());
  if (arguments.size() != 2 || !arguments[0]->constant())
    return fail(rest.offset, "function() takes a fixed name and at most one value");
  const std::string name = arguments[0]->constant()->to_text();
  const auto local = functions_.find(name);
  if (local == functions_.end())
    return with_path(parse_foreign("ref", {name, rest.offset}, std::move(arguments[1])), tail);
  std::vector<ChainLink> links;
  links.push_back({std::move(arguments[1])});
  links.push_back({std::make_unique<Shared>(local->second)});
  return with_path(make_chain(std::move(links)), tail);
}

}  // namespace drom::expr
