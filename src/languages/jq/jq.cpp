// The language `jq`: its options, and what runs in the engine.
#include <algorithm>
#include <atomic>

#include "config/language_specs.hpp"
#include "config/slow_ways.hpp"
#include "drom/base/json.hpp"
#include "drom/spi/registry.hpp"
#include "expr/abilities.hpp"
#include "expr/guess.hpp"
#include "expr/scan.hpp"
#include "languages/jq/direct/program.hpp"
#include "languages/jq/doubts.hpp"
#include "languages/jq/interpreter.hpp"
#include "languages/jq/outline.hpp"
#include "model/attachment.hpp"
#include "model/body_text.hpp"
#include "model/element_tree.hpp"
#include "model/parsed_body.hpp"
#include "spi/sandboxed_expression.hpp"

namespace drom {
namespace {

ConfigSpec jq_spec() {
  ConfigSpec spec;
  spec.name = spec.title = "jq";
  spec.doc =
      "Selects from and reshapes JSON with a jq program. No output is null, and several outputs are a list. header(name), property(name) and variable(name) read texts of the exchange, and headerValue, propertyValue and variableValue its values.";
  spec.scalar = "expression";
  spec.options = {expression_text_option("The program.")};
  SandboxedExpression::add_options(spec);
  spec.example = "- setBody:\n    jq: \"{id, total: (.items | map(.price) | add)}\"\n";
  return spec;
}

// The names of `.a.b`; empty for any other program.
std::vector<std::string> plain_fields(std::string_view text) {
  std::vector<std::string> out;
  for (const char c : text) {
    if (c == '.') {
      out.emplace_back();
    } else if (out.empty() || !expr::is_name_char(c) || c == '-') {
      return {};
    } else {
      out.back() += c;
    }
  }
  for (const std::string& name : out)
    if (name.empty() || is_digit(name[0])) return {};
  return out;
}

Result<Value> to_document(Result<Value> input, const Exchange& exchange) {
  if (input && input->is_null())
    return Error(ErrorKind::data, "jq needs JSON, but the body is null");
  if (!input || (!input->is_text() && !input->is_bytes())) return input;
  if (Result<Value> parsed = json_once(exchange, *input)) return parsed;
  std::string buffer;
  const Result<std::string_view> text = text_to_parse(*input, buffer);
  if (!text) return text.error();
  return read_json(*text);
}

// As in Camel, a single output must be `true`.
bool holds(const List& outputs) {
  return std::ranges::any_of(outputs, [&](const Value& one) {
    return one.is_bool() ? *one.as_bool() : outputs.size() > 1 && !one.is_null();
  });
}

constexpr const char* kBooleanCure =
    "let it give true or false, as `any(.items[]; .price > 100)`, `.name != null` or `length > 0` do";

class Jq final : public SandboxedExpression, public Selection {
 public:
  using SandboxedExpression::SandboxedExpression;

  bool configure(const Config& options, ExpressionError& error) {
    examine_text(error);
    if (options.text("resultType").starts_with("com.fasterxml.jackson.databind."))
      type_ = expr::TypeName::any;
    fields_ = plain_fields(text_);
    std::string why;
    direct_ = jq::direct::Program::compile(text_, &why);
    if (!direct_) SlowWays::note("jq runs in a child process, not in the engine: " + why);
    if (direct_) reads_input_ = direct_->reads_input();
    settings_ = direct_ ? jq::kDirectFirst : 0;
    steps_max_ =
        jq::direct::steps_within(options.duration("maxCpuTime"), options.integer("maxMemory"));
    // A child that starts late compiles the program within the budget of a message.
    known_valid_ = direct_ && options.duration("maxCpuTime") >= milliseconds(1000);
    return true;
  }

  ExpressionPtr always_list() const override {
    auto out = std::make_shared<Jq>(*this);
    out->lists_ = type_ != expr::TypeName::text;
    return out;
  }

 private:
  Result<Value> document_of(const Exchange& exchange, const EvalScope& scope) const {
    Result<Value> given = input(exchange, scope);
    if (given && !reads_input_) return Value();
    return to_document(std::move(given), exchange);
  }

  Result<Value> compute(const Exchange& exchange, const EvalScope& scope) const override {
    Result<Value> document = document_of(exchange, scope);
    if (!document) return document;
    const Value* const field = plain_field(*document);
    Result<Value> outputs =
        field ? Value(List{*field}) : call(std::move(*document), exchange, scope);
    if (!outputs && outputs.error().type == Sandbox::kAborted && !outputs.error().retryable())
      outputs = call_unchecked(exchange, scope);
    if (!outputs) return with_advice(std::move(outputs.error()));
    if (use_ == ExpressionUse::predicate) return decide(outputs->list(), scope);
    if (outputs->list().size() != 1 || shapes_->load(std::memory_order_relaxed) != kOne)
      if (Result<void> fine = check_count(outputs->list().size(), scope); !fine)
        return fine.error();
    Value out = one_or_all(std::move(*outputs));
    if (out.former() == Value::Former::bytes)
      if (Result<void> kept =
              guessed(scope, Guess::changed_value, "jq gives bytes back as a base64 text",
                      "only copy the value to keep the bytes, or write @base64 for the text", this);
          !kept)
        return kept.error();
    const bool wrap = lists_ || type_ == expr::TypeName::list;
    if (wrap && !out.is_list() && !out.is_null()) return Value(List{std::move(out)});
    return out;
  }

  // Nothing, one output and several give null, the output and a list. A step that takes lists does not mind.
  Result<void> check_count(size_t count, const EvalScope& scope) const {
    if (lists_ || type_ == expr::TypeName::list) return {};
    if (count == 0) {
      if (text_.contains("empty")) return {};
      return guessed(
          scope, {Guess::no_match, "no-output"},
          "the jq program has no output, so its whole value is null",
          "give each part that can find nothing a default, as in `(.a[] | select(.b)) // null`",
          this);
    }
    const int shape = count == 1 ? kOne : kSeveral;
    if ((shapes_->fetch_or(shape) | shape) == shape) return {};
    return guessed(scope, {Guess::mixed_kinds, "one-or-several"},
                   "the jq program gives a list for several outputs, and no list for a single one",
                   "put it in [ ] for a list, or in first( ) for one", this);
  }

  // The search for guesses costs time and memory in libjq, and must not end a program that fits without it.
  [[gnu::cold]] Result<Value> call_unchecked(const Exchange& exchange,
                                             const EvalScope& scope) const {
    const Value unchecked(jq::kUnchecked);
    Result<Value> out = document_of(exchange, scope);
    if (out) out = call(std::move(*out), exchange, scope, &unchecked);
    if (!out) return out;
    const Result<void> told =
        guessed(scope, Guess::mixed_kinds, "jq had no budget left to check the kinds of its values",
                "raise maxCpuTime or maxMemory", this);
    return told ? std::move(out) : told.error();
  }

  void examine_text(ExpressionError& error) {
    const jq::Outline outline = jq::outline_of(text_);
    reads_input_ = !outline.begins_with_body;
    // The exchange is reached only by the functions of the prelude, whose names cannot be computed.
    const auto calls = [&](std::string_view name) {
      return text_.contains(name) || text_.contains("_ask") || text_.contains("debug");
    };
    reads_ = {.body = calls("body"),
              .headers = {.any = calls("header")},
              .properties = {.any = calls("property")},
              .variables = {.any = calls("variable")},
              .shared_variables = calls("variable"),
              .varying = calls("now")};
    has_both_spellings_ = outline.has_both_spellings;
    if (use_ == ExpressionUse::predicate && !outline.no_boolean.empty())
      error.warnings.push_back({code_of(Guess::no_boolean),
                                "the jq condition ends with " + outline.no_boolean +
                                    ", but a single output is false unless it is `true`",
                                kBooleanCure});
    if (outline.default_after_assignment)
      error.warnings.push_back(
          {code_of(Guess::no_effect),
           "jq reads `.a = .b // 0` as `(.a = .b) // 0`, so the default is never assigned",
           "put the right side of the assignment in parentheses: `.a = (.b // 0)`"});
  }

  Result<Value> decide(const List& outputs, const EvalScope& scope) const {
    for (const Value& one : outputs) {
      if (one.is_bool() || one.is_null()) continue;
      const std::string what = "the jq condition gives " + kind_phrase(one) +
                               ", which is false as the only output and true among several";
      if (Result<void> allowed = guessed(scope, Guess::no_boolean, what, kBooleanCure, this);
          !allowed)
        return allowed.error();
      break;
    }
    return Value(holds(outputs));
  }

  Result<bool> report_guess(std::string_view name, const Exchange& exchange,
                            const EvalScope& scope) const override {
    const std::optional<jq::Doubt> doubt = jq::doubt_named(name);
    if (!doubt || (doubt == jq::Doubt::text_equated && has_both_spellings_)) return false;
    if (doubt == jq::Doubt::list_as_text && text_.contains("fromjson")) return false;
    if (doubt == jq::Doubt::missing_number && use_ != ExpressionUse::predicate) return false;
    if (doubt == jq::Doubt::other_case && text_.contains("//")) return false;
    if (doubt == jq::Doubt::element_as_list) {
      const std::shared_ptr<ElementTree> tree = attached<ElementTree>(exchange);
      if (!tree || !tree->is_or_has(exchange.message.body) || text_.contains("type")) return false;
    }
    const jq::DoubtInfo& info = jq::info_of(*doubt);
    const char* const whole = info.hazard.rule == Guess::missing_part ? written_as.identifier : "";
    if (!whole || (info.hazard.rule == Guess::library_version && !jq::is_old_library()))
      return false;
    const Result<void> allowed =
        guessed(scope, info.hazard, std::string(info.what) + whole, info.cure, this);
    return allowed ? Result<bool>(true) : allowed.error();
  }

  Error with_advice(Error error) const {
    if (error.reason == ErrorReason::over_limit && text_.contains("gsub"))
      error.hint =
          "gsub of jq 1.6 does not end at an empty match, so write \\\\s+ for \\\\s*; else " +
          error.hint;
    return error;
  }

  std::optional<Result<Value>> reply_in_process(const Value& document, const Exchange&,
                                                const Sandbox::Ask& ask) const override {
    std::optional<List> outputs =
        direct_ ? direct_->outputs(document, ask, steps_max_) : std::nullopt;
    if (!outputs) return std::nullopt;
    return Result<Value>(Value(std::move(*outputs)));
  }

  // Passes a plain field on as it is, also a text that is not UTF-8. Null for anything else.
  const Value* plain_field(const Value& document) const {
    const Value* at = &document;
    for (const std::string& name : fields_) {
      const Object* const object = at->as_object();
      if (!object) return nullptr;
      const auto found = std::ranges::find(*object, name, &Object::Entry::first);
      if (found == object->end()) return nullptr;
      at = &found->second;
    }
    return !fields_.empty() && (at->is_text() || at->is_int() || at->is_bool()) ? at : nullptr;
  }

  static constexpr int kOne = 1, kSeveral = 2;
  std::shared_ptr<std::atomic<int>> shapes_ = std::make_shared<std::atomic<int>>();  // seen so far
  std::vector<std::string> fields_;
  std::optional<jq::direct::Program> direct_;
  int64_t steps_max_ = 0;
  bool lists_ = false;
  bool has_both_spellings_ = false;
};

}  // namespace

void register_jq_language(Registry& registry) {
  registry.add_language(sandboxed_language<Jq>("jq", jq_spec, jq::make_interpreter));
  registry.allow_copies(PartKind::language, "jq");
}

}  // namespace drom
