// Logs one line per message. Plain; nothing is evaluated when the level is off. The line contains
// only the template's output: a body appears only where ${body} is written.
#include "drom/config/language.hpp"
#include "eip/batch/shared_attempt.hpp"
#include "spi/attachments/postponed.hpp"
#include "spi/step_support.hpp"
#include "spi/trace_context.hpp"

namespace drom {
namespace {

class LogLine final : public Processor {
 public:
  struct Options {
    ExpressionPtr message;
    ExpressionPtr computed_name;  // null: `name`, or the route's id when that is empty
    std::string name;
    std::string marker;
    LogLevel level = LogLevel::info;
  };
  explicit LogLine(Options options) : options_(std::move(options)) {}

  void run(Batch& batch, Scope& scope) override {
    if (!scope.log.enabled(options_.level)) return;
    const EvalScope eval = scope.eval();
    for (Exchange& exchange : batch) {
      std::string computed;
      const auto evaluate = [&] {
        Result<Value> out = options_.message->evaluate(exchange, eval);
        if (out && options_.computed_name) {
          Result<Value> name = options_.computed_name->evaluate(exchange, eval);
          if (name) computed = name->to_text();
          if (!name) out = std::move(name);
        }
        return out;
      };
      Result<Value> message = attempt(*this, exchange, eval, evaluate, StepAttempt::Order::kept);
      if (!message) {
        exchange.fail(std::move(message.error()));
        continue;
      }
      const std::string_view name = options_.computed_name  ? std::string_view(computed)
                                    : options_.name.empty() ? scope.route
                                                            : std::string_view(options_.name);
      if (!scope.attempt || !scope.attempt->holds_output()) {
        write(*log_about(exchange, scope.log), name, *message);
        continue;
      }
      scope.attempt->on_success(
          exchange, [this, &log = scope.log, trace = trace_of(exchange), name = std::string(name),
                     line = std::move(*message)] { write(*log_about(trace, log), name, line); });
    }
  }
  bool takes_streams() const override {
    return !options_.message->reads_body() && !options_.computed_name;
  }

 private:
  void write(Log& log, std::string_view name, const Value& message) const {
    const std::string* const text = message.as_text();
    if (text && options_.marker.empty()) return log.write(options_.level, name, *text);
    log.write(options_.level, name, options_.marker + message.to_text());
  }

  Options options_;
};

ConfigSpec log_spec() {
  ConfigSpec spec;
  spec.name = "log";
  spec.title = "Log";
  spec.doc =
      "Writes a line to the log. The message is a template: `${body}`, `${header.x}` and all of "
      "simple. Bodies and headers are printed only where the template names them; secrets of "
      "endpoints never appear.";
  OptionSpec message =
      required_option("message", OptionType::text, "The line, with ${...} filled in.");
  message.example = "order ${header.id} accepted";
  spec.options.push_back(std::move(message));
  spec.options.push_back(enum_option("loggingLevel",
                                     {"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "OFF"},
                                     "Level of the line.", "INFO"));
  spec.options.push_back(option("logName", OptionType::text,
                                "Logger name, may hold ${...}; by default the id of the route."));
  spec.options.push_back(option("marker", OptionType::text,
                                "A word put in brackets before the message, to find it again."));
  spec.options.push_back(
      {.name = "logLanguage", .doc = "The language of the message.", .fallback = "simple"});
  spec.scalar = "message";
  spec.example = "- log: \"order ${header.id} accepted\"\n";
  return spec;
}

LogLevel level_of(std::string_view text) {
  if (iequals(text, "TRACE")) return LogLevel::trace;
  if (iequals(text, "DEBUG")) return LogLevel::debug;
  if (iequals(text, "WARN")) return LogLevel::warn;
  if (iequals(text, "ERROR")) return LogLevel::error;
  if (iequals(text, "OFF")) return LogLevel::off;
  return LogLevel::info;
}

ExpressionPtr message_of(const Config& config, BuildContext& context) {
  const Location where = config.where("message");
  if (!config.given("logLanguage")) return compile_template(config.text("message"), where, context);
  const ExpressionSpec written{config.text("logLanguage"), config.text("message"), where, nullptr};
  ExpressionError error;
  ExpressionPtr out =
      context.registry().languages().compile(written, written.text, ExpressionUse::value,
                                             context.properties(), context.diagnostics(), error);
  if (!out) context.diagnostics().error("E0501", where, error.what, error.hint, error.cause);
  return out;
}

Step make_log(const StepSpec&, const Config& config, BuildContext& context) {
  LogLine::Options options;
  options.level = level_of(config.text("loggingLevel"));
  options.name = config.text("logName");
  if (options.name.find("${") != std::string::npos)
    options.computed_name = compile_template(options.name, config.where("logName"), context);
  if (config.has("marker")) options.marker = "[" + config.text("marker") + "] ";
  options.message = message_of(config, context);
  if (!options.message) return Step();
  options.message->written_as.is_shown = true;
  if (options.level == LogLevel::off) return Step(make_processor([](Exchange&) {}));
  return Step(std::make_unique<LogLine>(std::move(options)));
}

}  // namespace

void register_log_step(Registry& registry) {
  registry.add(StepInfo{"log",
                        log_spec,
                        make_log,
                        {.pure = true, .copies = true, .keeps_body = true, .only_shows = true}});
}

}  // namespace drom
