// Steps that end or pause processing: stop, throwException, rollback, delay. All but delay are
// plain.
#include "base/moment.hpp"
#include "config/identifiers.hpp"
#include "drom/rt/unit_of_work.hpp"
#include "eip/body_type.hpp"
#include "eip/rollback_mark.hpp"
#include "expr/time_guess.hpp"
#include "model/error_place.hpp"
#include "observe/stalls.hpp"
#include "spi/exception_match.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

class Stop final : public Processor {
 public:
  void run(Batch& batch, Scope&) override {
    for (Exchange& exchange : batch) exchange.stop();
  }
};

class ThrowException final : public Processor {
 public:
  ThrowException(std::string type, ExpressionPtr message)
      : type_(std::move(type)), kind_(kind_of_exception(type_)), message_(std::move(message)) {}
  void run(Batch& batch, Scope& scope) override {
    const EvalScope eval = scope.eval();
    for (Exchange& exchange : batch) {
      Result<Value> message = message_ ? message_->evaluate(exchange, eval) : Value(type_);
      if (!message) {
        exchange.fail(std::move(message.error()));
        continue;
      }
      Error error(kind_, message->to_text());
      error.type = type_;
      error.thrown = to_string(kind_) != type_;  // a kind says what is wrong, a class does not
      exchange.fail(std::move(error));
      place_error(exchange, scope.route, scope.step, ErrorAuthor::user);
    }
  }

 private:
  std::string type_;
  ErrorKind kind_;
  ExpressionPtr message_;  // null: the type
};

// Marks the transaction and skips its remaining steps. `transacted` then rolls back without an
// error.
class Rollback final : public Processor {
 public:
  void run(Batch& batch, Scope&) override {
    for (Exchange& exchange : batch) {
      if (!exchange.unit) {
        exchange.fail(Error(ErrorKind::rejected, "rollback: there is no transaction to roll back",
                            "put the step inside a transacted block"));
        continue;
      }
      exchange.unit->mark_rollback_only();
      exchange.properties.set(kRollbackAsked, true);
      exchange.stop();
    }
  }
};

// An exchange of a batch waits at least as long as its own delay; the batch moves on together.
class Delay final : public AsyncProcessor {
 public:
  Delay(ExpressionPtr expression, Stalls& stalls)
      : expression_(std::move(expression)), stalls_(stalls) {}
  bool takes_streams() const override { return !expression_->reads_body(); }
  async<> run(Batch& batch, Scope& scope) override {
    milliseconds longest(0);
    const EvalScope eval = scope.eval();
    for (Exchange& exchange : batch) {
      Result<milliseconds> wait = duration(exchange, eval, scope.clock.wall());
      if (!wait) {
        exchange.fail(std::move(wait.error()));
      } else {
        longest = std::max(longest, *wait);
      }
    }
    if (longest.count() <= 0) co_return;
    const Activity pause(stalls_, batch.front());
    co_await scope.clock.sleep(longest);
  }

 private:
  Result<milliseconds> duration(const Exchange& exchange, const EvalScope& eval,
                                WallTime now) const {
    Result<Value> value = expression_->evaluate(exchange, eval);
    if (!value) return std::move(value.error());
    if (value->is_number()) value = convert(*value, BodyType::int64);  // drops a fraction
    if (!value) return std::move(value.error());
    if (Result<void> kept = expr::check_due_time(*value, "delay", eval); !kept) return kept.error();
    return value->is_null() ? Result<milliseconds>(milliseconds(0)) : time_until(*value, now);
  }
  ExpressionPtr expression_;
  Stalls& stalls_;
};

ConfigSpec stop_spec() {
  ConfigSpec spec;
  spec.name = "stop";
  spec.title = "Stop";
  spec.doc =
      "Ends the route for this message, without an error: the source is acknowledged, an open "
      "transaction commits. In a part of a split or multicast it ends only that part.";
  spec.example = "- stop: {}\n";
  return spec;
}

ConfigSpec throw_spec() {
  ConfigSpec spec;
  spec.name = "throwException";
  spec.title = "Throw Exception";
  spec.doc =
      "Fails the message. onException and doCatch find the error by `exceptionType`; Java names "
      "of network errors and timeouts count as such, all others as rejected.";
  OptionSpec type = option("exceptionType", OptionType::text,
                           "Name of the error, by convention a Java class.", "java.lang.Exception");
  type.example = "java.lang.IllegalArgumentException";
  spec.options.push_back(std::move(type));
  spec.options.push_back(option("message", OptionType::text,
                                "What happened, with ${...} filled in; by default the type."));
  spec.foreign = {{"ref", "write exceptionType and message"}};
  spec.example =
      "- throwException:\n    exceptionType: com.acme.OutOfStock\n    message: \"no ${header.item} "
      "left\"\n";
  return spec;
}

ConfigSpec rollback_spec() {
  ConfigSpec spec;
  spec.name = "rollback";
  spec.title = "Rollback";
  spec.doc =
      "Undoes the transaction. By default the message fails with a RollbackExchangeException, "
      "which rolls back like any error; with markRollbackOnly it ends without an error, so that "
      "nothing is redelivered.";
  spec.options = {
      option("message", OptionType::text, "What the error says, with ${...} filled in."),
      option("markRollbackOnly", OptionType::boolean,
             "Rolls back without an error; the message ends here.", "false"),
      option("markRollbackOnlyLast", OptionType::boolean, "The same as markRollbackOnly.", "false"),
  };
  spec.scalar = "message";
  spec.example = "- rollback:\n    markRollbackOnly: true\n";
  return spec;
}

ConfigSpec delay_spec() {
  ConfigSpec spec;
  spec.name = "delay";
  spec.title = "Delay";
  spec.doc = "Waits before the message goes on. No thread is blocked while it waits.";
  OptionSpec expression = required_option("expression", OptionType::expression,
                                          "How long: milliseconds, or a text such as 5s. Or until "
                                          "when: a time, an ISO 8601 text, or milliseconds since "
                                          "1970.");
  expression.example = "1000";
  spec.options.push_back(std::move(expression));
  spec.options.push_back(
      option("asyncDelayed", OptionType::boolean,
             "Accepted for compatibility with Camel; waiting never blocks a thread.", "true"));
  spec.options.push_back(option("callerRunsWhenRejected", OptionType::boolean,
                                "Accepted for compatibility with Camel; nothing is rejected.",
                                "true"));
  spec.options.push_back(
      {.name = "executorService", .doc = "Has no effect: waiting needs no thread."});
  spec.inline_expression = "expression";
  spec.example = "- delay:\n    constant: 500\n";
  return spec;
}

// Null when the option is absent or wrong.
ExpressionPtr message_template(const Config& config, BuildContext& context) {
  if (!config.has("message")) return nullptr;
  return compile_template(config.text("message"), config.where("message"), context);
}

Step make_stop(const StepSpec&, const Config&, BuildContext&) {
  return Step(std::make_unique<Stop>());
}
Step make_throw(const StepSpec&, const Config& config, BuildContext& context) {
  return Step(std::make_unique<ThrowException>(config.text("exceptionType"),
                                               message_template(config, context)));
}
Step make_rollback(const StepSpec&, const Config& config, BuildContext& context) {
  if (config.flag("markRollbackOnly") || config.flag("markRollbackOnlyLast"))
    return Step(std::make_unique<Rollback>());
  return Step(std::make_unique<ThrowException>("org.apache.camel.RollbackExchangeException",
                                               message_template(config, context)));
}
Step make_delay(const StepSpec&, const Config& config, BuildContext& context) {
  ExpressionPtr expression =
      expecting_value(config.expression("expression"), config.text("expression"), "the delay");
  if (!expression) return Step();
  return Step(std::make_unique<Delay>(std::move(expression), Stalls::of(context)));
}

}  // namespace

void register_flow_control_step(Registry& registry) {
  registry.add(
      StepInfo{"stop", stop_spec, make_stop, {.pure = true, .copies = true, .ends_message = true}});
  registry.add(
      StepInfo{"throwException", throw_spec, make_throw, {.copies = true, .never_waits = true}});
  registry.add(
      StepInfo{"rollback", rollback_spec, make_rollback, {.copies = true, .never_waits = true}});
  registry.add(StepInfo{
      "delay", delay_spec, make_delay, {.has_span = true, .copies = true, .keeps_body = true}});
}

}  // namespace drom
