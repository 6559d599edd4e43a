#include <CLI/CLI.hpp>
#include <boost/asio/io_context.hpp>
#include <cstdio>

#include "app/cli/common.hpp"
#include "config/guesses.hpp"
#include "config/resource.hpp"
#include "drom/base/json.hpp"
#include "drom/config/language.hpp"
#include "expr/operators.hpp"
#include "expr/scan.hpp"
#include "rt/real_clock.hpp"

namespace drom::cli {
namespace {

struct EvalOptions {
  std::string language = "simple";
  bool predicate = false;
  std::string body, body_json;
  bool has_body = false;
  std::vector<std::string> headers, properties, defines, language_options;
  std::string expression;
};

// The impure functions of expressions, from the real world.
class CommandEnv final : public EvalEnv {
 public:
  CommandEnv(const PropertySource& properties, Guesses& guesses)
      : properties_(properties),
        guesses_(guesses),
        clock_(make_real_clock(io_)),
        rng_(entropy_seed()) {}
  WallTime now() const override { return clock_->wall(); }
  uint64_t random() const override { return rng_.next(); }
  std::optional<std::string> environment(std::string_view name) const override {
    return properties_.environment(name);
  }
  std::optional<std::string> property(std::string_view key) const override {
    return resolved_property(properties_, key);
  }
  std::string_view instance() const override { return "eval"; }
  GuessSink* guess_sink() const override { return &guesses_; }

 private:
  const PropertySource& properties_;
  Guesses& guesses_;
  boost::asio::io_context io_;
  std::unique_ptr<Clock> clock_;
  mutable Rng rng_;
};

bool refuse_input(const std::string& what) {
  std::fprintf(stderr, "error: %s\n", what.c_str());
  return false;
}

// "NAME=JSON"; a value that is no JSON is taken as text, which is what people type.
bool read_pairs(const std::vector<std::string>& texts, const char* option,
                const std::function<void(std::string, Value)>& set) {
  for (const std::string& text : texts) {
    const size_t equals = text.find('=');
    if (equals == std::string::npos || equals == 0)
      return refuse_input(std::string(option) + " " + text + ": expected NAME=JSON");
    const std::string value = text.substr(equals + 1);
    Result<Value> parsed = parse_json(value);
    set(text.substr(0, equals), parsed ? std::move(*parsed) : Value(value));
  }
  return true;
}

bool read_options(const std::vector<std::string>& texts, ExpressionOptions& out) {
  for (const std::string& text : texts) {
    const size_t equals = text.find('=');
    if (equals == std::string::npos)
      return refuse_input("--option " + text + ": expected NAME=VALUE");
    out.emplace_back(text.substr(0, equals), text.substr(equals + 1));
  }
  return true;
}

int refuse(const std::string& text, const ExpressionError& error, const Diagnostics& problems) {
  if (error.what.empty()) {
    std::fputs(problems.render().c_str(), stderr);
    return kConfig;
  }
  std::fprintf(stderr, "error: %s\n  %s\n  %*s^\n", error.what.c_str(), text.c_str(),
               static_cast<int>(error.offset), "");
  if (!error.hint.empty()) std::fprintf(stderr, "hint: %s\n", error.hint.c_str());
  return kConfig;
}

bool make_exchange(const EvalOptions& options, Exchange& exchange) {
  if (options.has_body) exchange.message.body = Value(options.body);
  if (!options.body_json.empty()) {
    Result<Value> parsed = parse_json(options.body_json);
    if (!parsed) return refuse_input("--body-json: " + parsed.error().message());
    exchange.message.body = std::move(*parsed);
  }
  return read_pairs(options.headers, "--header",
                    [&](std::string name, Value value) {
                      exchange.message.headers.set(name, std::move(value));
                    }) &&
         read_pairs(options.properties, "--property", [&](std::string name, Value value) {
           exchange.properties.set(name, std::move(value));
         });
}

// As a value, `${body} > 5` is a text, as in Camel. A user who tries it expects a boolean.
bool is_condition(std::string_view language, std::string_view text) {
  size_t found = 0;
  ExpressionError ignored;
  return language == "simple" && text.starts_with("${") &&
         expr::find_word(text, expr::operator_words(), found) != std::string_view::npos &&
         compile_expression(language, text, ExpressionUse::predicate, ignored);
}

int eval(const EvalOptions& options) {
  std::vector<std::pair<std::string, std::string>> defines;
  if (!split_defines(options.defines, defines)) return kUsage;
  Registry registry;
  register_builtin(registry);
  const Languages& languages = registry.languages();
  if (!languages.has(options.language)) {
    const std::string hint = languages.suggest(options.language);
    refuse_input("unknown language '" + options.language +
                 (hint.empty() ? "'" : "' (" + hint + ")"));
    return kUsage;
  }
  ExpressionSpec written;
  written.language = options.language;
  if (!read_options(options.language_options, written.options)) return kUsage;
  Exchange exchange;
  if (!make_exchange(options, exchange)) return kUsage;
  Diagnostics problems;
  const std::optional<std::string> text = read_resource(options.expression, Location(), problems);
  if (!text) {
    refuse_input(problems.items().front().what);
    return kConfig;
  }
  ExpressionError error;
  const auto properties = load_properties(defines, {}, problems);
  const ExpressionUse use = options.predicate ? ExpressionUse::predicate : ExpressionUse::value;
  const ExpressionPtr expression =
      languages.compile(written, *text, use, *properties, problems, error);
  if (!expression) return refuse(*text, error, problems);
  Guesses guesses([](const Guesses::Occurrence& one) {
    if (!one.refused) std::fputs(one.render().c_str(), stderr);
  });
  const bool wrong_before = problems.has_errors();
  guesses.judge(problems);
  std::fputs(problems.render().c_str(), stderr);
  if (problems.has_errors() && !wrong_before) return kConfig;
  if (!options.predicate && is_condition(options.language, *text))
    std::fprintf(stderr,
                 "note: outside of ${...} an operator is text; --predicate asks for its truth\n");
  const CommandEnv env(*properties, guesses);
  const EvalScope scope{env, "eval", "eval"};
  exchange.created = env.now();
  if (options.predicate) {
    const Result<bool> result = expression->matches(exchange, scope);
    if (result) {
      std::printf("%s\n", *result ? "true" : "false");
      return kOk;
    }
    refuse_input(result.error().message());
    return kFailed;
  }
  const Result<Value> result = expression->evaluate(exchange, scope);
  if (!result) {
    refuse_input(result.error().message());
    return kFailed;
  }
  // Bytes that are text are shown as text: the result is for people and for jq.
  const Value shown = result->is_bytes() ? Value(result->raw()) : *result;
  std::printf("%s\n", to_json(shown).c_str());
  return kOk;
}

}  // namespace

void add_eval(CLI::App& app, int& exit_code) {
  auto* verb = app.add_subcommand("eval", "Evaluates one expression and prints the result as JSON");
  auto options = std::make_shared<EvalOptions>();
  verb->add_option("--language", options->language, "simple, jsonpath, jq, xpath, lua ...")
      ->capture_default_str();
  verb->add_option("--option", options->language_options,
                   "An option of the language; may be repeated")
      ->type_name("NAME=VALUE");
  verb->add_flag("--predicate", options->predicate,
                 "Evaluate as a condition: prints true or false");
  auto* body = verb->add_option("--body", options->body, "The body, as text");
  verb->add_option("--body-json", options->body_json, "The body, as JSON")->excludes(body);
  verb->add_option("--header", options->headers, "A header; may be repeated")
      ->type_name("NAME=JSON");
  verb->add_option("--property", options->properties, "An exchange property; may be repeated")
      ->type_name("NAME=JSON");
  verb->add_option("-D,--define", options->defines, "A property for ${properties:name}")
      ->type_name("NAME=VALUE");
  verb->add_option("expression", options->expression, "The expression")->required();
  verb->footer(
      "Examples:\n"
      "  drom eval --body-json '{\"total\": 12}' -- '${body[total] > 10}'\n"
      "  drom eval --predicate --header type=gold -- \"${header.type} == 'gold'\"\n"
      "  drom eval --language jsonpath --body-json '{\"a\":[1,2]}' -- '$.a[0]'\n\n"
      "Exit codes: 0, 1 the evaluation failed, 64 wrong call, 78 the expression is wrong.");
  verb->callback([options, body, &exit_code] {
    options->has_body = body->count() > 0;
    exit_code = eval(*options);
  });
}

}  // namespace drom::cli
