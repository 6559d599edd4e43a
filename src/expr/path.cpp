#include "expr/path.hpp"

#include <algorithm>

#include "base/json_rules.hpp"
#include "base/text.hpp"
#include "expr/methods.hpp"
#include "model/attachment.hpp"
#include "model/body_text.hpp"
#include "model/element_tree.hpp"
#include "model/parsed_body.hpp"

namespace drom::expr {
namespace {

bool holds_text(const Value& value) { return value.is_text() || value.is_bytes(); }

bool looks_like_json(std::string_view text) {
  const size_t start = text.find_first_not_of(" \t\r\n");
  return start != std::string_view::npos && (text[start] == '{' || text[start] == '[');
}

// Borrows `part` if `whole` is borrowed; otherwise copies it (cheap) before `whole` is destroyed.
Operand part_of(const Operand& whole, const Value* part) {
  return whole.borrowed() || !part ? Operand::borrow(part) : Operand(Value(*part));
}

Operand at_key(const Operand& value, std::string_view key) {
  const Object* object = value->as_object();
  return part_of(value, object ? object->find(key) : nullptr);
}

Operand at_index(const Operand& value, size_t index) {
  const List* list = value->as_list();
  return part_of(value, list && index < list->size() ? &(*list)[index] : nullptr);
}

// The first value decides for a text of several, such as JSON Lines.
bool lacks_field(const Result<Operand>& parsed, std::string_view text, std::string_view name) {
  const Result<Value> first = parsed ? parsed->get() : read_json(text, {.ignores_rest = true});
  return first && first->is_object() && !first->as_object()->find(name);
}

bool is_plain_field(const PathStep& step) {
  return step.kind == PathStep::Kind::index || (step.kind == PathStep::Kind::field && !step.method);
}

// The null of a missing field.
Result<Operand> absent(const Frame& frame, const Object& object, const PathStep& step) {
  if (step.optional || !has_only_other_case(object, step.name)) return Operand(Value());
  return frame.despite(
      Doubt{Guess::no_match,
            "the field '" + step.name + "' is missing, but exists in another letter case",
            "spell it as the message does, or try both as in ${body.id ?: body.Id}"},
      Operand(Value()));
}

class Follower {
 public:
  Follower(Frame& frame, Operand value) : frame_(frame), value_(std::move(value)) {}

  Result<Operand> run(const Path& path, size_t from) {
    for (size_t i = from; i < path.size(); ++i) {
      if (value_->is_null()) return Operand(Value());
      Result<Operand> next = step(path[i]);
      if (!next) return next;
      value_ = std::move(*next);
    }
    return std::move(value_);
  }

 private:
  Result<Operand> step(const PathStep& step) {
    if (step.kind == PathStep::Kind::method) {
      Result<Operand> out = call(*step.method, step.arguments);
      if (!out || step.name != "size") return out;
      if (const auto tree = value_->is_object() ? attached<ElementTree>(frame_.exchange) : nullptr;
          tree && tree->has(value_.get()))
        return frame_.despite(Doubt{Guess::mixed_kinds,
                                    "a single XML element is no list, so its children are counted",
                                    "name it in `listElements` of the format"},
                              std::move(*out));
      return frame_.despite(doubt_of_items(value_.get()), std::move(*out));
    }
    const bool plain_text = holds_text(value_.get()) && !looks_like_json(value_->letters());
    if (plain_text) {
      if (step.kind == PathStep::Kind::field && step.method &&
          (!step.method->like_a_field || step.name == "class"))
        return call(*step.method, step.arguments);
      return data_error("the text is no JSON, so it has no " + describe(step));
    }
    Operand document = std::move(value_);
    if (holds_text(document.get())) {
      Result<Operand> parsed = document_of(frame_, document);
      // `length` of a JSON text without such a field is the length of the text.
      if (step.kind == PathStep::Kind::field && step.method && !step.method->like_a_field &&
          lacks_field(parsed, document->letters(), step.name)) {
        value_ = std::move(document);
        return step.name == "length" ? call(*step.method, step.arguments) : call_for_field(step);
      }
      if (!parsed) return parsed;
      document = std::move(*parsed);
    }
    value_ = std::move(document);
    return member(step);
  }

  // The result of a step that does not fit the kind of the value.
  [[gnu::cold]] Result<Operand> misfit(const PathStep& step) const {
    const char* const cure =
        value_->is_list()
            ? "take one element first, as in [0]; a query gives one row with outputType=SelectOne"
        : value_->is_object()
            ? "leave the index out, or make sure that one element is a list too"
            : "use the value itself; a query for one column of one row gives just its value";
    return frame_.despite(Doubt{Guess::no_object,
                                "the " + describe(step) + " is read from " +
                                    kind_phrase(value_.get()) + ", so it is null",
                                cure},
                          Operand(Value()));
  }

  Result<Operand> call_for_field(const PathStep& step) {
    Result<Operand> out = call(*step.method, step.arguments);
    if (!out || !is_among(step.name, {"size", "length", "values", "trim", "strip"})) return out;
    return frame_.despite(
        Doubt{Guess::shadowed_value,
              "an object lacks the " + describe(step) + ", so the method of that name is called",
              "write [name] for the field, or .name() for the method"},
        std::move(*out));
  }

  Result<Operand> member(const PathStep& step) {
    const Object* const object = value_->as_object();
    if (step.kind != PathStep::Kind::field && !value_->is_list()) {
      // Other numbers, and `last`, can be names of optional fields.
      if (!object || (step.name == "0" && !object->find("0"))) return misfit(step);
    }
    switch (step.kind) {
      case PathStep::Kind::index:
        return value_->is_object() ? at_key(value_, step.name) : at_index(value_, step.index);
      case PathStep::Kind::last: {
        const List* list = value_->as_list();
        if (!list) return at_key(value_, step.name);
        return list->size() > step.index ? at_index(value_, list->size() - 1 - step.index)
                                         : Operand(Value());
      }
      case PathStep::Kind::key: return computed(step);
      default: break;
    }
    // A field of that name wins over a method without parentheses.
    const bool is_field =
        step.method && (step.method->like_a_field ? object || step.name != "class"
                                                  : object && object->find(step.name));
    if (step.method && !is_field)
      return object ? call_for_field(step) : call(*step.method, step.arguments);
    if (!object) return misfit(step);
    const Value* const field = object->find(step.name);
    return field ? part_of(value_, field) : absent(frame_, *object, step);
  }

  Result<Operand> computed(const PathStep& step) {
    const Result<Operand> key = step.key->evaluate(frame_);
    if (!key) return key.error();
    if (value_->is_object()) return at_key(value_, key->get().to_text());
    const auto index = key->get().to_int();
    if (!index && !key->get().is_null()) return misfit(step);
    return index && *index >= 0 ? at_index(value_, static_cast<size_t>(*index)) : Operand(Value());
  }

  Result<Operand> call(const Method& method, const Nodes& nodes) {
    std::vector<Value> arguments;
    for (const NodePtr& node : nodes) {
      Result<Operand> argument = node->evaluate(frame_);
      if (!argument) return argument;
      arguments.push_back(std::move(*argument).take());
    }
    if (value_->is_bytes() && !method.counts_bytes() &&
        (method.compares_bytes() ? is_undecoded_text(value_.get()) : needs_decoding(value_.get())))
      if (Result<void> done = frame_.decode(value_); !done) return std::move(done.error());
    Result<Value> out = method.call(value_.get(), arguments);
    if (!out) return std::move(out.error());
    if (!frame_.spend(weight_of(*out))) return over_budget();
    return Operand(std::move(*out));
  }

  static std::string describe(const PathStep& step) {
    switch (step.kind) {
      case PathStep::Kind::index: return "element [" + std::to_string(step.index) + "]";
      case PathStep::Kind::last: return "element [last]";
      case PathStep::Kind::key: return "computed field";
      default: return "field '" + step.name + "'";
    }
  }

  Frame& frame_;
  Operand value_;
};

void add_body_part(const PathStep& step, Reads& out) {
  if (step.method) out.body_parts.insert(step.name + "()");
  if (step.kind != PathStep::Kind::method) {
    if (!step.key) out.body_parts.insert(step.name);
  } else if (step.name == "get" && step.arguments[0]->constant()) {
    out.body_parts.insert(step.arguments[0]->constant()->to_text());
  }
}

class PathNode final : public Node {
 public:
  PathNode(NodePtr base, Path path) : base_(std::move(base)), path_(std::move(path)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    Result<Operand> value = base_->evaluate(frame);
    if (!value) return value;
    return follow(frame, std::move(*value), path_);
  }
  Reads reads() const override {
    Reads out = base_->reads() | reads_of(path_);
    if (base_->is_body()) add_body_part(path_.front(), out);
    return out;
  }

 private:
  NodePtr base_;
  Path path_;
};

}  // namespace

Reads reads_of(const Path& path) {
  Reads out;
  for (const PathStep& step : path) {
    if (step.key) out |= step.key->reads();
    out |= reads_of(step.arguments);
  }
  return out;
}

Result<Operand> document_of(Frame& frame, Operand value) {
  if (!holds_text(value.get())) return value;
  const bool is_body = &value.get() == &frame.body;
  if (is_body && frame.parsed_body) return Operand::borrow(&*frame.parsed_body);
  Result<Value> parsed = json_once(frame.exchange, value.get());
  if (!parsed) return std::move(parsed.error());
  if (!is_body) return Operand(std::move(*parsed));
  frame.parsed_body = std::move(*parsed);
  return Operand::borrow(&*frame.parsed_body);
}

Result<Operand> follow(Frame& frame, Operand value, const Path& path, size_t from) {
  if (value.borrowed()) {  // plain fields of objects need no operand each
    const Value* at = &value.get();
    for (; at->is_object() && from < path.size() && is_plain_field(path[from]); ++from) {
      const Value* const field = at->as_object()->find(path[from].name);
      if (!field && path[from].kind == PathStep::Kind::field)
        return absent(frame, *at->as_object(), path[from]);
      if (!field) break;
      at = field;
    }
    if (from == path.size()) return Operand::borrow(at);
    value = Operand::borrow(at);
  }
  return Follower(frame, std::move(value)).run(path, from);
}

NodePtr make_path(NodePtr base, Path path) {
  if (path.empty()) return base;
  return std::make_unique<PathNode>(std::move(base), std::move(path));
}

}  // namespace drom::expr
