#include "expr/json_template.hpp"

#include <algorithm>
#include <string>

#include "drom/base/json.hpp"
#include "expr/basic_nodes.hpp"
#include "expr/parser.hpp"

namespace drom::expr {
namespace {

class ListNode final : public Node {
 public:
  explicit ListNode(Nodes items) : items_(std::move(items)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    List out;
    out.reserve(items_.size());
    for (const NodePtr& item : items_) {
      Result<Operand> value = item->evaluate(frame);
      if (!value) return value;
      out.push_back(std::move(*value).take());
    }
    return Operand(Value(std::move(out)));
  }
  Reads reads() const override { return reads_of(items_); }

 private:
  Nodes items_;
};

class ObjectNode final : public Node {
 public:
  ObjectNode(std::vector<std::string> names, Nodes values)
      : names_(std::move(names)), values_(std::move(values)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    Object out;
    for (size_t i = 0; i < names_.size(); ++i) {
      Result<Operand> value = values_[i]->evaluate(frame);
      if (!value) return value;
      out.append(names_[i], std::move(*value).take());
    }
    return Operand(Value(std::move(out)));
  }
  Reads reads() const override { return reads_of(values_); }

 private:
  std::vector<std::string> names_;
  Nodes values_;
};

bool is_expression(std::string_view text) {
  return text.find("${") != std::string_view::npos ||
         text.find("$simple{") != std::string_view::npos;
}

class Compiler {
 public:
  Compiler(ExpressionError& error, Host* host) : error_(error), host_(host) {}

  NodePtr compile(const Value& value, const std::string& path) {
    if (const Object* object = value.as_object()) return compile(*object, path);
    if (const List* list = value.as_list()) return compile(*list, path);
    if (!value.is_text() || !is_expression(value.raw())) return make_literal(value);
    Parser parser(error_, host_);
    NodePtr node = parser.parse_value({value.raw(), 0});
    for (ExpressionError::Warning& warning : error_.warnings) warning.offset = 0;
    if (!node) {
      error_.what = "'" + path + "': " + error_.what;
      error_.offset = 0;  // the inner offset does not apply to the document
    }
    return node;
  }

 private:
  NodePtr compile(const Object& object, const std::string& path) {
    std::vector<std::string> names;
    Nodes values;
    for (const auto& [name, value] : object) {
      const std::string inner = path.empty() ? name : path + "." + name;
      if (is_expression(name)) {
        error_ = {"'" + inner + "': the name of a field cannot be an expression",
                  "build a map with ${map(name, value)}", 0};
        return nullptr;
      }
      NodePtr node = compile(value, inner);
      if (!node) return nullptr;
      names.push_back(name);
      values.push_back(std::move(node));
    }
    return std::make_unique<ObjectNode>(std::move(names), std::move(values));
  }
  NodePtr compile(const List& list, const std::string& path) {
    Nodes items;
    for (const Value& item : list) {
      NodePtr node = compile(item, path + "[" + std::to_string(items.size()) + "]");
      if (!node) return nullptr;
      items.push_back(std::move(node));
    }
    return std::make_unique<ListNode>(std::move(items));
  }

  ExpressionError& error_;
  Host* host_;
};

}  // namespace

NodePtr compile_json(std::string_view text, Host* host, ExpressionError& error) {
  const Result<Value> document = parse_json(text);
  if (!document) {
    error = {"this is no JSON: " + document.error().what,
             "an expression stands in quotes, as in {\"total\": \"${body[total]}\"}, and keeps its "
             "kind; in YAML write the fields below `json:`",
             0};
    return nullptr;
  }
  return Compiler(error, host).compile(*document, "");
}

size_t find_glued_json(std::string_view text) {
  const size_t start = text.find_first_not_of(" \t\r\n");
  if (start == std::string_view::npos || (text[start] != '{' && text[start] != '['))
    return std::string_view::npos;
  bool quoted = false;
  for (size_t at = start; at < text.size(); ++at) {
    if (text[at] == '"') quoted = !quoted;
    if (text[at] == '\\') ++at;
    if (text.substr(at).starts_with("${") && quoted) return at;
  }
  return std::string_view::npos;
}

}  // namespace drom::expr
