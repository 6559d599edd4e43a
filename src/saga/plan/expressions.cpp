#include "saga/plan/expressions.hpp"

#include "drom/base/json.hpp"
#include "expr/abilities.hpp"

namespace drom::saga {
namespace {

Value field(const Value& stored, const char* name) {
  const Value* const value = stored.is_object() ? stored.as_object()->find(name) : nullptr;
  return value ? *value : Value();
}

std::string key_of(const Value& stored) {
  const Value source = field(stored, "source");
  return source.is_null() ? field(stored, "place").to_text() : to_json(source);
}

// What keeps an expression from a table away from properties and the environment.
class MessageOnly final : public Expression {
 public:
  explicit MessageOnly(ExpressionPtr inner)
      : Expression(inner->reads()), inner_(std::move(inner)) {}
  Result<Value> evaluate(const Exchange& exchange, const EvalScope& scope) const override {
    return inner_->evaluate(exchange, {Env(scope.env), scope.route, scope.step});
  }
  Result<bool> matches(const Exchange& exchange, const EvalScope& scope) const override {
    return inner_->matches(exchange, {Env(scope.env), scope.route, scope.step});
  }

 private:
  struct Env final : EvalEnv {
    explicit Env(const EvalEnv& given) : outer(given) {}
    WallTime now() const override { return outer.now(); }
    uint64_t random() const override { return outer.random(); }
    std::optional<std::string> environment(std::string_view) const override { return {}; }
    std::optional<std::string> property(std::string_view) const override { return {}; }
    std::string_view instance() const override { return outer.instance(); }
    GuessSink* guess_sink() const override { return outer.guess_sink(); }
    const EvalEnv& outer;
  };

  ExpressionPtr inner_;
};

// Null unless a built-in language can compile it without files, beans and plugins.
ExpressionPtr compile(const Value& source, const Expression::WrittenAs& written_as = {}) {
  ExpressionOptions options;
  if (const Value given = field(source, "options"); given.is_object())
    for (const auto& [name, value] : *given.as_object())
      options.emplace_back(name, value.to_text());
  const Value use = field(source, "use");
  ExpressionError ignored;
  const ExpressionPtr out = compile_expression(
      field(source, "language").raw(), field(source, "text").raw(),
      use == "condition" ? ExpressionUse::predicate : ExpressionUse::value, options, ignored);
  if (!out) return nullptr;
  out->written_as.where = written_as.where;
  return std::make_shared<MessageOnly>(use == "list" ? keeping_results_whole(out) : out);
}

Value source_of(const OptionText& written, Use use) {
  ExpressionSpec spec = written.expression;
  if (!written.is_expression) spec = {written.data ? "constant" : "simple", written.text, {}, {}};
  Object out, options;
  out.set("language", spec.language);
  out.set("text", spec.text);
  std::string all = spec.text;
  for (const auto& [name, value] : spec.options) {
    options.set(name, value);
    all += " " + value;
  }
  if (!options.empty()) out.set("options", std::move(options));
  if (use != Use::value) out.set("use", use == Use::list ? "list" : "condition");
  // Placeholders and files are resolved by the process that has the route.
  if (spec.native || all.contains("{{") || all.contains("resource:")) return {};
  const ExpressionPtr compiled = compile(out);
  if (!compiled || compiled->reads().outside || compiled->reads().shared_variables) return {};
  return out;
}

}  // namespace

Value Expressions::add(const std::string& place, const OptionText& written,
                       const std::string& label, Use use, ExpressionPtr compiled) {
  Object out;
  out.set("place", place);
  if (!label.empty()) out.set("label", label);
  const std::string& text = written.is_expression ? written.expression.text : written.text;
  // The label differs where it hides a secret.
  if (Value source = source_of(written, use); !source.is_null() && label == text)
    out.set("source", std::move(source));
  if (use == Use::list) compiled = keeping_results_whole(compiled);
  known_[place] = known_[key_of(out)] = compiled;
  return out;
}

Result<void> Expressions::check(const Definition& definition) {
  for (const StepText& step : definition.steps)
    if (const Result<expr::ZonePtr> found = zone(step.zone); !found)
      return Error(ErrorKind::config, found.error().what, found.error().hint);
  for (const StepText& step : definition.steps)
    for (const Value& stored : step.expressions) {
      if (stored.is_null() || known_.contains(key_of(stored))) continue;
      const Value source = field(stored, "source");
      // Its guesses are reported, and can be accepted, at the expression that has taken its place.
      const auto successor = known_.find(field(stored, "place").to_text());
      const Expression::WrittenAs written_as =
          successor == known_.end() ? Expression::WrittenAs() : successor->second->written_as;
      const ExpressionPtr compiled = source.is_null() ? nullptr : compile(source, written_as);
      if (!compiled)
        return Error(ErrorKind::config,
                     "its step '" + step.name + "' needs the expression of '" +
                         field(stored, "place").to_text() + "', which these routes lack",
                     "keep that expression until `drom saga status` shows no such open saga, or "
                     "end them with `drom saga abandon`");
      known_[key_of(stored)] = compiled;
    }
  return {};
}

const Expression& Expressions::at(const Value& stored) const { return *known_.at(key_of(stored)); }

Result<expr::ZonePtr> Expressions::zone(const std::string& name) {
  if (const auto known = zones_.find(name); known != zones_.end()) return known->second;
  Result<expr::ZonePtr> out = expr::TimeZone::named(name);
  if (out) zones_[name] = *out;
  return out;
}

std::string label_of_expression(const Value& stored) { return field(stored, "label").to_text(); }

}  // namespace drom::saga
