#include "expr/basic_nodes.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "base/short_text.hpp"
#include "expr/compare.hpp"
#include "model/body_text.hpp"

namespace drom::expr {

Result<bool> Node::test(Frame& frame) const {
  Result<Operand> value = evaluate(frame);
  if (!value) return std::move(value.error());
  if (const bool* const truth = value->get().as_bool()) return *truth;
  if (!is_truthy(value->get())) return false;
  return frame.despite(doubt_of_truth(value->get()), true);
}

namespace {

class Literal final : public Node {
 public:
  explicit Literal(Value value) : value_(std::move(value)) {}
  Result<Operand> evaluate(Frame&) const override { return Operand::borrow(&value_); }
  Result<bool> test(Frame&) const override { return is_truthy(value_); }
  const Value* constant() const override { return &value_; }
  Reads reads() const override { return {}; }

 private:
  Value value_;
};

// Joins values as text. A short result is allocated once.
class TextBuilder {
 public:
  // False for an empty text, null and an object.
  bool append(const Value& value) {
    constexpr size_t kIntegerBytesMax = 20;
    if (const std::string* const text = value.as_text()) {
      append_text(*text);
      return !text->empty();
    }
    if (value.is_int() && left() >= kIntegerBytesMax) {
      char* const at = buffer_.data() + used_;
      used_ += static_cast<size_t>(std::to_chars(at, at + left(), *value.as_int()).ptr - at);
    } else if (value.is_bytes()) {
      append_text(value.letters());
    } else {
      append_text(value.to_text());
      return !value.is_null() && !value.is_object();
    }
    return true;
  }
  Value take() && {
    if (earlier_.empty()) return std::string_view(buffer_.data(), used_);
    return std::move(earlier_.append(buffer_.data(), used_));
  }

 private:
  size_t left() const { return buffer_.size() - used_; }
  void append_text(std::string_view text) {
    if (text.size() <= left()) {
      copy_text(buffer_.data() + used_, text);
      used_ += text.size();
    } else {
      earlier_.append(buffer_.data(), std::exchange(used_, 0)).append(text);
    }
  }

  std::string earlier_;
  std::array<char, 512> buffer_;
  size_t used_ = 0;
};

class Template final : public Node {
 public:
  Template(Nodes parts, std::vector<std::string> written)
      : parts_(std::move(parts)), written_(std::move(written)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    TextBuilder out;
    bool is_text = true;
    const Expression* const whole = frame.root.expression;
    for (const NodePtr& part : parts_) {
      Result<Operand> value = part->evaluate(frame);
      if (!value) return value;
      if (needs_decoding(value->get())) [[unlikely]] {
        if (frame.root.digests || (whole && whole->written_as.names_file) ||
            !value->get().as_bytes()->is_received())
          is_text = false;
        else if (Result<void> decoded = frame.decode(*value); !decoded)
          return std::move(decoded.error());
      }
      if (value->get().is_list() || value->get().is_object()) [[unlikely]]
        if (Result<void> fine = check_labelled(value->get());
            !fine && !(whole && whole->written_as.is_shown))
          return std::move(fine.error());
      if (out.append(value->get()) || (!frame.identifier() && !value->get().is_object())) continue;
      if (Result<void> told = report_odd_part(frame, part, value->get()); !told)
        return std::move(told.error());
    }
    if (is_text) return Operand(std::move(out).take());
    return Operand(Bytes(std::move(out).take().to_text()));
  }
  Reads reads() const override { return reads_of(parts_); }

 private:
  [[gnu::cold]] Result<void> report_odd_part(const Frame& frame, const NodePtr& part,
                                             const Value& value) const {
    const std::string& written = written_[static_cast<size_t>(&part - parts_.data())];
    if (const Object* const object = value.as_object()) {
      if (!object->find("") || written == "${body}") return {};
      return frame.guessed(
          Guess::mixed_kinds,
          written + " is an XML element with attributes, which goes into the text as JSON",
          "read its text with ${xpath(.../text())}, or with .get('')");
    }
    // A file can lack an extension or a folder.
    const bool optional = written.starts_with("${file:") && !written.ends_with("name}") &&
                          written.find("noext") == std::string::npos;
    if (optional || (!value.is_null() && has_default(written))) return {};
    return frame.guessed(missing_part(written, frame.identifier()));
  }

  Nodes parts_;
  std::vector<std::string> written_;
};

// True for an & or < that begins no entity or tag.
bool breaks_markup(std::string_view text) {
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '&' && text[at] != '<') continue;
    const std::string_view rest = text.substr(at + 1);
    if (rest.starts_with("!")) return false;  // CDATA and comments can hold both
    const size_t end = rest.find_first_of(text[at] == '&' ? "; =&" : "<>");
    if (end == std::string_view::npos || (rest[end] != ';' && rest[end] != '>')) return true;
  }
  return false;
}

class InMarkup final : public Node {
 public:
  explicit InMarkup(NodePtr part) : part_(std::move(part)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    Result<Operand> out = part_->evaluate(frame);
    if (out && breaks_markup(out->get().letters()))
      out = frame.despite(
          Doubt{kUnescaped, "a value with & or < goes into XML or HTML without being escaped",
                "write the document with a `mustache:` template, or marshal it with jacksonXml"},
          std::move(*out));
    return out;
  }
  Reads reads() const override { return part_->reads(); }

 private:
  NodePtr part_;
};

class LogicNode final : public Node {
 public:
  LogicNode(Nodes operands, std::vector<Logic> operators)
      : operands_(std::move(operands)), operators_(std::move(operators)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    Result<bool> answer = test(frame);
    if (!answer) return std::move(answer.error());
    return Operand(Value(*answer));
  }
  Result<bool> test(Frame& frame) const override {
    Result<bool> answer = operands_[0]->test(frame);
    for (size_t i = 0; i < operators_.size() && answer; ++i) {
      // Short-circuit evaluation.
      if (*answer == (operators_[i] == Logic::both)) answer = operands_[i + 1]->test(frame);
    }
    return answer;
  }
  Reads reads() const override { return reads_of(operands_); }

 private:
  Nodes operands_;
  std::vector<Logic> operators_;
};

class Not final : public Node {
 public:
  explicit Not(NodePtr operand) : operand_(std::move(operand)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    Result<bool> answer = test(frame);
    if (!answer) return std::move(answer.error());
    return Operand(Value(*answer));
  }
  Result<bool> test(Frame& frame) const override {
    Result<bool> answer = operand_->test(frame);
    if (!answer) return answer;
    return !*answer;
  }
  Reads reads() const override { return operand_->reads(); }

 private:
  NodePtr operand_;
};

class Step final : public Node {
 public:
  Step(NodePtr operand, int64_t by) : operand_(std::move(operand)), by_(by) {}
  Result<Operand> evaluate(Frame& frame) const override {
    Result<Operand> value = operand_->evaluate(frame);
    if (!value) return value;
    const Value& v = value->get();
    if (const auto whole = v.to_int()) {
      int64_t out = 0;
      if (__builtin_add_overflow(*whole, by_, &out))
        return data_error("the number " + v.to_text() + " cannot be counted further");
      return Operand(Value(out));
    }
    if (const auto real = v.to_double()) return Operand(Value(*real + static_cast<double>(by_)));
    return data_error("++ and -- need a number, not a " + std::string(to_string(v.kind())));
  }
  Reads reads() const override { return operand_->reads(); }

 private:
  NodePtr operand_;
  int64_t by_;
};

class Ternary final : public Node {
 public:
  Ternary(NodePtr condition, NodePtr yes, NodePtr no)
      : condition_(std::move(condition)), yes_(std::move(yes)), no_(std::move(no)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    Result<bool> answer = condition_->test(frame);
    if (!answer) return std::move(answer.error());
    return (*answer ? yes_ : no_)->evaluate(frame);
  }
  Reads reads() const override { return condition_->reads() | yes_->reads() | no_->reads(); }

 private:
  NodePtr condition_, yes_, no_;
};

class Elvis final : public Node {
 public:
  Elvis(NodePtr left, NodePtr right) : left_(std::move(left)), right_(std::move(right)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    Result<Operand> value = left_->evaluate(frame);
    if (!value || has_effect(value->get())) return value;
    Result<Operand> other = right_->evaluate(frame);
    const Value& left = value->get();
    if (!other || left.is_null() || (!left.to_bool() && !left.to_double())) return other;
    if (loosely_equal(left, other->get())) return other;
    return frame.despite(
        Doubt{Guess::replaced_value,
              "?: replaces " + kind_phrase(left) + " that is present, because it is zero or false",
              "test for a missing value, as in ${body.n == null || body.n == '' ? 1 : body.n}"},
        std::move(*other));
  }
  Reads reads() const override { return left_->reads() | right_->reads(); }

 private:
  static bool has_effect(const Value& value) {
    if (!is_truthy(value)) return false;
    if (value.is_number()) return compare_numbers(value.to_text(), "0") != 0;
    if (!value.is_text() && !value.is_bytes()) return true;
    const std::string_view text = value.letters();
    if (is_numeric(text)) return compare_numbers(text, "0") != 0;
    return text.find_first_not_of(" \t\r\n") != std::string_view::npos;
  }

  NodePtr left_, right_;
};

class Chain final : public Node {
 public:
  explicit Chain(std::vector<ChainLink> links) : links_(std::move(links)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    Result<Operand> value = links_[0].node->evaluate(frame);
    for (size_t i = 1; i < links_.size() && value; ++i) {
      if (links_[i].null_safe && value->get().is_null()) break;
      const Value body = std::move(*value).take();
      if (!frame.spend(weight_of(body))) return over_budget();
      Frame inner(frame, body);
      Result<Operand> next = links_[i].node->evaluate(inner);
      // A borrowed result may point into the body that is destroyed here.
      if (next && next->borrowed()) next = Operand(Value(next->get()));
      value = std::move(next);
    }
    return value;
  }
  Reads reads() const override {
    Reads out = links_[0].node->reads();
    for (size_t i = 1; i < links_.size(); ++i) out |= without_body(links_[i].node->reads());
    return out;
  }

 private:
  std::vector<ChainLink> links_;
};

class Conversion final : public Node {
 public:
  Conversion(NodePtr operand, TypeName type, bool mandatory, std::string what)
      : operand_(std::move(operand)), type_(type), mandatory_(mandatory), what_(std::move(what)) {}
  Result<Operand> evaluate(Frame& frame) const override {
    Result<Operand> value = operand_->evaluate(frame);
    if (!value || is_instance(value->get(), type_)) return value;
    if (value->get().is_null() && mandatory_) return data_error(what_ + ": the value is null");
    Result<Value> out = convert(value->get(), type_);
    if (!out) {
      out.error().what = what_ + ": " + out.error().what;
      return std::move(out.error());
    }
    return frame.despite(
        type_ == TypeName::time ? doubt_of_milliseconds(value->get()) : std::nullopt,
        Operand(std::move(*out)));
  }
  Reads reads() const override { return operand_->reads(); }

 private:
  NodePtr operand_;
  TypeName type_;
  bool mandatory_;
  std::string what_;
};

}  // namespace

NodePtr make_literal(Value value) { return std::make_unique<Literal>(std::move(value)); }

NodePtr make_in_markup(NodePtr part) { return std::make_unique<InMarkup>(std::move(part)); }

NodePtr make_template(Nodes parts, std::vector<std::string> written) {
  return std::make_unique<Template>(std::move(parts), std::move(written));
}

NodePtr make_logic(Nodes operands, std::vector<Logic> operators) {
  return std::make_unique<LogicNode>(std::move(operands), std::move(operators));
}

NodePtr make_not(NodePtr operand) { return std::make_unique<Not>(std::move(operand)); }

NodePtr make_step(NodePtr operand, int64_t by) {
  return std::make_unique<Step>(std::move(operand), by);
}

NodePtr make_ternary(NodePtr condition, NodePtr yes, NodePtr no) {
  return std::make_unique<Ternary>(std::move(condition), std::move(yes), std::move(no));
}

NodePtr make_elvis(NodePtr left, NodePtr right) {
  return std::make_unique<Elvis>(std::move(left), std::move(right));
}

NodePtr make_chain(std::vector<ChainLink> links) {
  return std::make_unique<Chain>(std::move(links));
}

NodePtr make_conversion(NodePtr operand, TypeName type, bool mandatory, std::string what) {
  return std::make_unique<Conversion>(std::move(operand), type, mandatory, std::move(what));
}

}  // namespace drom::expr
