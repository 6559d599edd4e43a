#include "spi/sandboxed_expression.hpp"

#include "base/lazy_library.hpp"
#include "config/language_specs.hpp"
#include "expr/host.hpp"
#include "expr/references.hpp"
#include "expr/suggest.hpp"

namespace drom {

void SandboxedExpression::add_options(ConfigSpec& spec) {
  spec.options.insert(
      spec.options.end(),
      {source_option(),
       result_type_option(),
       {.name = "suppressExceptions",
        .type = OptionType::boolean,
        .doc =
            "Yields null if the input is invalid or the expression fails; an exceeded budget is still an error.",
        .fallback = "false"},
       {.name = "maxCpuTime",
        .type = OptionType::duration,
        .doc = "The processor time of one evaluation, during which no route runs.",
        .fallback = "2s",
        .minimum = 100,
        .maximum = 600'000},
       {.name = "maxMemory",
        .type = OptionType::size,
        .doc = "The memory of one evaluation, including its input and result.",
        .fallback = "512MB",
        .minimum = 16'000'000}});
}

bool SandboxedExpression::prepare(std::string_view language, const Config& options,
                                  ExpressionError& error) {
  source_name_ = options.text("source");
  source_ = expr::compile_source(source_name_);
  suppress_ = options.flag("suppressExceptions");
  limits_ = {options.duration("maxCpuTime"), options.integer("maxMemory")};
  if (const std::string& name = options.text("resultType"); !name.empty() && !type_) {
    type_ = expr::type_named(name);
    if (!type_) {
      error = {"there is no type '" + name + "'", expr::suggest(name, expr::type_names())};
      return false;
    }
  }
  constexpr Sandbox::Limits kToCompile{milliseconds(10'000), 512 << 20};
  const auto nothing = [](std::string_view, std::string_view) { return Value(); };
  const Result<void> loaded = load_libraries(language);
  if (loaded && known_valid_) return true;
  const Result<Value> checked =
      loaded ? sandbox_->call({text_, settings_}, kToCompile, nothing) : loaded.error();
  if (!checked) error = {checked.error().what, checked.error().hint};
  return checked.ok();
}

Result<Value> SandboxedExpression::evaluate(const Exchange& exchange,
                                            const EvalScope& scope) const {
  Result<Value> out = compute(exchange, scope);
  if (out && type_ && use_ == ExpressionUse::value) {
    out = expr::convert(*out, *type_);
    if (!out) out.error().what.insert(0, "resultType: ");
  }
  if (!out && suppresses(out.error())) return Value();
  return out;
}

bool SandboxedExpression::reads_body() const {
  return source_->reads_body() || !extras_.empty() || text_.find("body") != std::string::npos;
}

Result<Value> SandboxedExpression::input(const Exchange& exchange, const EvalScope& scope) const {
  Result<Value> out = source_->evaluate(exchange, scope);
  if (out && out->is_null() && !source_->reads_body())
    return Error(ErrorKind::data, "the source '" + source_name_ + "' is not set");
  return out;
}

std::optional<Result<Value>> SandboxedExpression::reply_in_process(const Value&, const Exchange&,
                                                                   const Sandbox::Ask&) const {
  return std::nullopt;
}

Result<Value> SandboxedExpression::call(Value input, const Exchange& exchange,
                                        const EvalScope& scope) const {
  std::optional<Error> failed;
  const auto ask = [&](std::string_view subject, std::string_view name) {
    Result<Value> value = answer(subject, name, exchange, scope);
    if (!value) failed = value.error();
    return value ? std::move(*value) : Value();
  };
  std::optional<Result<Value>> out = reply_in_process(input, exchange, std::cref(ask));
  if (!out) {
    failed.reset();
    out = sandbox_->call({text_, settings_, std::move(input)}, limits_, ask);
  }
  if (failed) return *failed;
  return std::move(*out);
}

Result<Value> SandboxedExpression::answer(std::string_view subject, std::string_view name,
                                          const Exchange& exchange, const EvalScope& scope) const {
  using enum expr::NamedPlace;
  const auto read = [&](const expr::NodePtr& node) -> Result<Value> {
    expr::Frame frame(exchange, scope, exchange.message.body);
    Result<expr::Operand> value = node->evaluate(frame);
    if (!value) return value.error();
    return std::move(*value).take();
  };
  if (subject == "header") return read(expr::make_named(header, std::string(name)));
  if (subject == "property") return read(expr::make_named(property, std::string(name)));
  if (subject == "variable") return read(expr::make_named(variable, std::string(name)));
  if (subject == "headers") return read(expr::make_all_named(header));
  if (subject == "properties") return Value(exchange.properties);
  if (subject == "variables") return Value(exchange.variables);
  if (subject == "input") return input(exchange, scope);
  if (subject == "body") return exchange.message.body;
  if (subject == "now") return expr::convert(scope.env.now(), expr::TypeName::integer);
  if (subject == "random") return Value(static_cast<int64_t>(scope.env.random()));
  const auto extra = extras_.find(std::string(subject).append(name));
  if (extra != extras_.end()) return extra->second->evaluate(exchange, scope);
  return Error(ErrorKind::data, std::string(subject) + "() takes only a quoted text",
               "a message cannot supply an expression or the name of a property");
}

Value one_or_all(Value results) {
  if (!results.is_list() || results.list().size() > 1) return results;
  return results.list().empty() ? Value() : std::move(results.list().front());
}

}  // namespace drom
