#include "spi/sandboxed_expression.hpp"

#include <algorithm>

#include "base/lazy_library.hpp"
#include "config/guesses.hpp"
#include "config/language_specs.hpp"
#include "expr/host.hpp"
#include "expr/references.hpp"
#include "expr/suggest.hpp"
#include "expr/variables.hpp"
#include "rt/sandbox_parent.hpp"
#include "spi/attachments/postponed.hpp"
#include "spi/attachments/postponed_call.hpp"

namespace drom {
namespace {

bool asks_for_shared(std::string_view subject, std::string_view name) {
  if (subject == "function:simple") return name.contains("ariable");
  return subject == "variable" && is_shared_variable(name);
}

}  // namespace

// What the child has asked for this expression. Later calls bring these answers along.
class SandboxedExpression::Habits {
 public:
  using Questions = std::vector<std::pair<std::string, std::string>>;

  void note(std::string_view subject, std::string_view name) {
    constexpr size_t kQuestionsMax = 8, kNameBytesMax = 256;
    const std::lock_guard lock(mutex_);
    if (asks_for_shared(subject, name)) {
      shares_ = true;
    } else if (subject != "random" && !subject.starts_with("function:") &&
               questions_.size() < kQuestionsMax && name.size() <= kNameBytesMax) {
      const Questions::value_type question(subject, name);
      if (std::ranges::count(questions_, question) == 0) questions_.push_back(question);
    }
  }
  Questions questions() const {
    const std::lock_guard lock(mutex_);
    return questions_;
  }
  bool shares() const {
    const std::lock_guard lock(mutex_);
    return shares_;
  }

 private:
  mutable std::mutex mutex_;
  Questions questions_;
  bool shares_ = false;
};

SandboxedExpression::SandboxedExpression(std::shared_ptr<Sandbox> sandbox, std::string_view text,
                                         ExpressionUse use)
    : text_(text), use_(use), sandbox_(std::move(sandbox)), habits_(std::make_shared<Habits>()) {}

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
        .doc = "The processor time of one evaluation.",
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
  ++scripts_loaded();
  source_name_ = options.text("source");
  source_ = expr::compile_source(source_name_);
  reads_ |= reads_input_ ? source_->reads() : expr::without_body(source_->reads());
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
  if (loaded && known_valid_) {
    sandbox::start_parent();
    return true;
  }
  const Result<Value> checked =
      loaded ? sandbox_->call({text_, settings_}, kToCompile, nothing) : loaded.error();
  if (!checked) error = {checked.error().what, checked.error().hint};
  return checked.ok();
}

Result<Value> SandboxedExpression::evaluate(const Exchange& exchange,
                                            const EvalScope& scope) const {
  StepAttempt* const attempt = StepAttempt::of(scope);
  Result<Value> out =
      attempt && attempt->gives_way() ? StepAttempt::placeholder() : compute(exchange, scope);
  if (out && type_ && use_ == ExpressionUse::value) {
    out = expr::convert(*out, *type_);
    if (!out) out.error().what.insert(0, "resultType: ");
  }
  if (!out && suppresses(out.error())) return Value();
  return out;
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
                                        const EvalScope& scope, const Value* settings) const {
  StepAttempt* const attempt = StepAttempt::of(scope);
  if (attempt && (attempt->postponed() || attempt->gives_way())) return StepAttempt::placeholder();
  if (attempt && attempt->earlier_call())
    if (auto reply = earlier_reply(*attempt, input, exchange, scope)) return std::move(*reply);
  std::optional<Error> failed;
  const auto ask = [&](std::string_view subject, std::string_view name) {
    Result<Value> value = answer(subject, name, exchange, scope);
    if (!value) failed = value.error();
    return value ? std::move(*value) : Value();
  };
  std::optional<Result<Value>> out = reply_in_process(input, exchange, std::cref(ask));
  if (!out) {
    if (failed && Guesses::is_code(failed->type)) return *failed;
    failed.reset();
    if (!settings) settings = &settings_;
    if (attempt && attempt->earlier_call()) attempt->discard_earlier_call();
    if (attempt && attempt->may_postpone()) {
      attempt->postpone(prepare_call(*settings, std::move(input), exchange, scope));
      return StepAttempt::placeholder();
    }
    out = sandbox_->call({text_, *settings, std::move(input)}, limits_, ask);
  }
  if (failed) return *failed;
  return std::move(*out);
}

// Other exchanges have run since the call. It counts only if it would be the same now, so a step
// that reads and writes a shared variable stays atomic.
std::optional<Result<Value>> SandboxedExpression::earlier_reply(StepAttempt& attempt,
                                                                const Value& input,
                                                                const Exchange& exchange,
                                                                const EvalScope& scope) const {
  const PostponedCall& earlier = *attempt.earlier_call();
  const auto holds = [&](const PostponedCall::Answer& one) {
    const Result<Value> now = answer(one.subject, one.name, exchange, scope);
    return now && now->kind() == one.value.kind() && *now == one.value;
  };
  if (earlier.expression != this || earlier.call.request.back() != input ||
      earlier.exchange.message.body != exchange.message.body ||
      !std::ranges::all_of(earlier.shared, holds))
    return std::nullopt;
  attempt.use_earlier_call();
  if (earlier.failed) return *earlier.failed;
  return earlier.call.result;
}

std::unique_ptr<PostponedCall> SandboxedExpression::prepare_call(const Value& settings, Value input,
                                                                 const Exchange& exchange,
                                                                 const EvalScope& scope) const {
  auto out =
      std::make_unique<PostponedCall>(PostponedCall{this, sandbox_.get(), exchange.copy(), scope});
  const bool shared_source = is_shared_variable(
      std::string_view(source_name_).substr(source_name_.starts_with("variable:") ? 9 : 0));
  out->shares = shared_source || habits_->shares();
  out->call.request = {text_, settings, std::move(input)};
  out->call.limits = limits_;
  out->call.answer = [this, shared_source, &call = *out](std::string_view subject,
                                                         std::string_view name) {
    Result<Value> value = answer(subject, name, call.exchange, call.scope);
    if (!value) {
      call.failed = value.error();
      return Value();
    }
    const bool of_source = shared_source && subject == "input";
    if (of_source || asks_for_shared(subject, name))
      call.shared.push_back({std::string(subject), std::string(name), *value});
    // An answer that comes along would report the guess for every message.
    const bool reported = subject == "guess" && *value == Value(true);
    if (!of_source && !reported) habits_->note(subject, name);
    return std::move(*value);
  };
  for (const auto& [subject, name] : habits_->questions())
    if (Result<Value> value = answer(subject, name, exchange, scope))
      out->call.known.emplace_back(List{subject, name, std::move(*value)});
  return out;
}

// A value that the text cannot use would only cost its conversion.
Value SandboxedExpression::used_part(std::string_view subject, const Object& all) const {
  const auto used = used_names_.find(subject);
  if (used == used_names_.end()) return all;
  Object out;
  for (const auto& [name, value] : all)
    if (std::ranges::any_of(used->second,
                            [&name](const std::string& one) { return iequals(one, name); }))
      out.append(name, value);
  return out;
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
  if (subject == "input") return input(exchange, scope);
  if (subject == "header") return read(expr::make_named(header, std::string(name)));
  if (subject == "property") return read(expr::make_named(property, std::string(name)));
  if (subject == "variable") return read(expr::make_named(variable, std::string(name)));
  if (subject == "headers") {
    const Result<Value> all = read(expr::make_all_named(header));
    return all ? used_part(subject, *all->as_object()) : all;
  }
  if (subject == "properties") return used_part(subject, exchange.properties);
  if (subject == "variables") return used_part(subject, exchange.variables);
  if (subject == "body") return exchange.message.body;
  if (subject == "now") return expr::convert(scope.env.now(), expr::TypeName::integer);
  if (subject == "random") return Value(static_cast<int64_t>(scope.env.random()));
  if (subject == "guess") {
    const Result<bool> counts = report_guess(name, exchange, scope);
    return counts ? Result<Value>(Value(*counts)) : counts.error();
  }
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
