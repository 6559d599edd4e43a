// The engine's side of a language that runs in a Sandbox: the common options, the input, and the
// answers to questions about the exchange. A call is tried in this process first; one to the child is
// awaited where a step allows it (spi/attachments/postponed.hpp). Immutable after prepare(); any thread.
#pragma once

#include "drom/config/language.hpp"
#include "expr/convert.hpp"
#include "rt/sandbox.hpp"

namespace drom {

class StepAttempt;
struct PostponedCall;

// A request is [text, settings, input]. Without the input, the child only checks the text.
class SandboxedExpression : public Expression {
 public:
  // Adds source, resultType, suppressExceptions and the budgets.
  static void add_options(ConfigSpec& spec);

  SandboxedExpression(std::shared_ptr<Sandbox> sandbox, std::string_view text, ExpressionUse use);

  // Reads the common options, loads the library and checks the text. False after filling `error`.
  bool prepare(std::string_view language, const Config& options, ExpressionError& error);

  Result<Value> evaluate(const Exchange& exchange, const EvalScope& scope) const final;
  ExpressionTraits traits() const final { return {.sandboxed = true}; }

 protected:
  virtual Result<Value> compute(const Exchange& exchange, const EvalScope& scope) const = 0;
  // What the child would reply, at a bounded cost and without effects. nullopt: ask the child.
  virtual std::optional<Result<Value>> reply_in_process(const Value& input,
                                                        const Exchange& exchange,
                                                        const Sandbox::Ask& ask) const;
  // Answers the subject "guess". False if that guess does not count here.
  virtual Result<bool> report_guess(std::string_view, const Exchange&, const EvalScope&) const {
    return false;
  }
  // Subjects with a name: header, property, variable. Without: input, body, headers, properties,
  // variables, now (in milliseconds), random. Others are those of `extras_`. `settings` replaces `settings_`.
  Result<Value> call(Value input, const Exchange& exchange, const EvalScope& scope,
                     const Value* settings = nullptr) const;
  Result<Value> input(const Exchange& exchange, const EvalScope& scope) const;
  bool suppresses(const Error& error) const {
    return suppress_ && error.type.empty() && !error.retryable();
  }

  std::string text_;
  ExpressionUse use_;
  Value settings_;
  std::map<std::string, ExpressionPtr, std::less<>> extras_;
  // For headers, properties and variables: all that the text can use, if that is known.
  std::map<std::string, std::vector<std::string>, std::less<>> used_names_;
  std::optional<expr::TypeName> type_;
  bool reads_input_ = true;   // prepare() then adds the source to `reads_`
  bool known_valid_ = false;  // prepare() need not start the child to check the text
  std::string source_name_;

 private:
  class Habits;

  std::optional<Result<Value>> earlier_reply(StepAttempt& attempt, const Value& input,
                                             const Exchange& exchange,
                                             const EvalScope& scope) const;
  std::unique_ptr<PostponedCall> prepare_call(const Value& settings, Value input,
                                              const Exchange& exchange,
                                              const EvalScope& scope) const;
  Result<Value> answer(std::string_view subject, std::string_view name, const Exchange& exchange,
                       const EvalScope& scope) const;

  Value used_part(std::string_view subject, const Object& all) const;

  std::shared_ptr<Sandbox> sandbox_;
  std::shared_ptr<Habits> habits_;
  Sandbox::Limits limits_{};
  ExpressionPtr source_;
  bool suppress_ = false;
};

// Null for no result, the result itself for one, else the list.
Value one_or_all(Value results);

// The entry of a language whose expressions share child processes. `T` derives from
// SandboxedExpression and has `bool configure(const Config&, ExpressionError&)`.
template <class T>
LanguageInfo sandboxed_language(const std::string& name, ConfigSpec (*spec)(),
                                Sandbox::MakeServe make_serve) {
  const auto sandbox = std::make_shared<Sandbox>(name, make_serve);
  const auto compile = [=](std::string_view text, ExpressionUse use, const Config& options,
                           ExpressionError& error) -> ExpressionPtr {
    auto out = std::make_shared<T>(sandbox, text, use);
    return out->configure(options, error) && out->prepare(name, options, error) ? out : nullptr;
  };
  return {.name = name, .spec = spec, .compile = compile};
}

// How many scripts that can need a child process this thread has compiled.
inline size_t& scripts_loaded() {
  thread_local size_t count = 0;
  return count;
}

}  // namespace drom
