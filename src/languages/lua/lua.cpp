// The language `lua`: its options, and what runs in the engine.
#include <span>

#include "base/text.hpp"
#include "config/language_specs.hpp"
#include "config/slow_ways.hpp"
#include "drom/spi/registry.hpp"
#include "expr/abilities.hpp"
#include "expr/date_pattern.hpp"
#include "expr/guess.hpp"
#include "expr/scan.hpp"
#include "expr/variables.hpp"
#include "languages/lua/guards.hpp"
#include "languages/lua/in_process.hpp"
#include "languages/lua/interpreter.hpp"
#include "languages/lua/run.hpp"
#include "spi/sandboxed_expression.hpp"

namespace drom {
namespace {

constexpr size_t kChangesMax = 1000;  // each one searches a list of names

ConfigSpec lua_spec() {
  ConfigSpec spec;
  spec.name = "lua";
  spec.title = "Lua";
  spec.doc =
      "Lua 5.4 without files, network or modules, for logic that Camel routes write in Groovy or JavaScript. It reads body, headers, properties and variables; in the step script it can change them.";
  spec.scalar = "expression";
  spec.options = {expression_text_option("An expression, or statements with `return`.")};
  SandboxedExpression::add_options(spec);
  spec.options.push_back({.name = "maxSteps",
                          .type = OptionType::integer,
                          .doc = "The Lua instructions of one evaluation.",
                          .fallback = "20000000",
                          .minimum = 1,
                          .maximum = INT32_MAX});
  spec.example = "- setHeader:\n    name: total\n    lua: body.price * body.count\n";
  return spec;
}

// Null removes a name.
Result<void> apply_change(const List& change, Exchange& exchange, const EvalScope& scope) {
  const std::string_view place = change[0].raw(), name = change[1].raw();
  Value value = change[2];
  const auto put = [&](auto& names) {
    if (!value.is_null()) return names.set(name, std::move(value));
    names.erase(name);
  };
  if (place == "body") {
    exchange.message.body = std::move(value);
  } else if (place == "headers") {
    put(exchange.message.headers);
  } else if (is_shared_variable(name) && place == "variables") {
    return set_variable(exchange, scope, name, std::move(value));
  } else {
    put(place == "variables" ? exchange.variables : exchange.properties);
  }
  return {};
}

// The text names `table` only as `table.name`.
bool uses_only_fields(std::string_view text, std::string_view table) {
  for (size_t at = 0; (at = text.find(table, at)) != std::string_view::npos;) {
    const std::string_view rest = text.substr(at += table.size());
    if (rest.size() < 2 || rest[0] != '.' || !expr::is_name_char(rest[1])) return false;
  }
  return true;
}

// The fields that a script reads or sets as `table.name` or `table["name"]`. Nullopt if it can reach others.
std::optional<std::vector<std::string>> fields_used(std::string_view text, std::string_view table) {
  if (text.find("_G") != kNone || text.find("_ENV") != kNone) return std::nullopt;
  const auto is_of_name = [](char c) { return c != '-' && expr::is_name_char(c); };
  std::vector<std::string> out;
  for (size_t at = 0; (at = text.find(table, at)) != kNone;) {
    const std::string_view rest = text.substr(at += table.size());
    if (rest.starts_with('.')) {
      out.emplace_back(rest.begin() + 1,
                       std::find_if_not(rest.begin() + 1, rest.end(), is_of_name));
    } else if (rest.starts_with("[\"") || rest.starts_with("['")) {
      const size_t end = rest.find_first_of("\"'\\", 2);
      if (end == kNone || rest[end] != rest[1] || !rest.substr(end + 1).starts_with(']'))
        return std::nullopt;
      out.emplace_back(rest.substr(2, end - 2));
    } else {
      return std::nullopt;
    }
    if (out.back().empty()) return std::nullopt;
  }
  return out;
}

// The script asks for it, so the report also comes from a child, and pcall cannot catch its error.
class ReportedGuess final : public Expression {
 public:
  ReportedGuess(const Expression& script, Guess rule, std::string_view what, std::string_view cure)
      : script_(script), rule_(rule), what_(what), cure_(cure) {}
  Result<Value> evaluate(const Exchange&, const EvalScope& scope) const override {
    const Result<void> kept = guessed(scope, rule_, what_, cure_, &script_);
    return kept ? Result<Value>(Value()) : kept.error();
  }

 private:
  const Expression& script_;
  Guess rule_;
  std::string_view what_, cure_;
};

class Lua final : public SandboxedExpression, public Script {
 public:
  using SandboxedExpression::SandboxedExpression;

  bool configure(const Config& options, ExpressionError& error) {
    settings_ = options.integer("maxSteps");
    if (const std::string_view name = lua::unbounded_function_in(text_); !name.empty())
      SlowWays::note("lua starts again in a child process when it calls " + std::string(name));
    in_process_.emplace(text_, options.integer("maxSteps"));
    for (const auto& [name, text] : {std::pair{"exception", "${exception.message}"},
                                     {"exchangeId", "${exchangeId}"},
                                     {"routeId", "${routeId}"}})
      extras_[name] = compile_expression("simple", text, ExpressionUse::value, error);
    extras_["function:date"] = std::make_shared<ReportedGuess>(
        *this, Guess::unclear_time,
        "os.date reads a number as seconds that looks like milliseconds", "divide it with // 1000");
    extras_["function:utc"] = std::make_shared<ReportedGuess>(*this, Guess::changed_value,
                                                              expr::kFalseUtc, expr::kFalseUtcCure);
    extras_["function:json"] = std::make_shared<ReportedGuess>(
        *this, Guess::changed_value, JsonScalars::kDoubt, JsonScalars::kCure);
    for (const char* const table : {"headers", "properties", "variables"})
      if (auto names = fields_used(text_, table)) used_names_[table] = std::move(*names);
    declare_reads(options.text("source").empty());
    return true;
  }

  bool prepare(std::string_view language, const Config& options, ExpressionError& error) {
    if (!SandboxedExpression::prepare(language, options, error)) return false;
    const auto has = [&](std::string_view word) { return text_.contains(word); };
    expects_object_ = source_name_.empty() && has("body") && uses_only_fields(text_, "body");
    has_return_ = has("return");
    lacks_result_ = !has_return_ && !lua::is_expression(text_);
    if (lacks_result_ && use_ == ExpressionUse::predicate)
      error.warnings.push_back(
          {code_of(Guess::constant_condition),
           "the lua statements have no return, so the condition is always false",
           "compare with ==, or return the result"});
    return true;
  }

  Result<void> run(Exchange& exchange, const EvalScope& scope) const override {
    Result<Value> reply = checked_call(true, exchange, scope);
    if (!reply) return suppresses(reply.error()) ? Result<void>() : reply.error();
    const std::span<Value> changes = std::span(reply->list()).subspan(1);
    if (changes.size() > kChangesMax)
      return Error(ErrorKind::data, "lua changes more than 1000 names",
                   "put the data into one table");
    if (changes.empty() && has_return_ && !reply->list()[0].is_null())
      return guessed(scope, Guess::no_effect,
                     "the lua script changes nothing, and the step drops the value that it returns",
                     "assign the value to body, or use the step setBody", this);
    // Removals come first: a header can return in another case.
    for (const bool removals : {true, false})
      for (const Value& change : changes) {
        if (change.as_list()->back().is_null() != removals) continue;
        if (Result<void> done = apply_change(*change.as_list(), exchange, scope); !done)
          return done;
      }
    return {};
  }

 private:
  // A script reaches the exchange only by global names. It can set whatever it can read.
  void declare_reads(bool input_is_body) {
    const auto names_in = [&](std::string_view table) {
      const auto used = fields_used(text_, table);
      return used ? Reads::Names{.known = {used->begin(), used->end()}} : Reads::Names{.any = true};
    };
    const Reads::Names of_input = names_in("body"), variables = names_in("variables");
    const bool shares = variables.any || std::ranges::any_of(variables.known, is_shared_variable);
    const auto uses = [&](std::string_view global) { return !names_in(global).empty(); };
    reads_input_ = !of_input.empty();
    reads_ = {.body_parts = input_is_body ? of_input.known : std::set<std::string>(),
              .headers = names_in("headers"),
              .properties = names_in("properties"),
              .variables = variables,
              .shared_variables = shares,
              .sets_shared_variables = shares,
              .varying = uses("os") || uses("math") || uses("exchangeId")};
  }

  std::optional<Result<Value>> reply_in_process(const Value& script, const Exchange&,
                                                const Sandbox::Ask& ask) const override {
    return in_process_->run(*script.as_bool(), ask);
  }

  Result<Value> checked_call(bool script, const Exchange& exchange, const EvalScope& scope) const {
    Result<Value> reply = call(script, exchange, scope);
    if (reply && expects_object_ && exchange.message.body.is_list())
      if (Result<void> kept =
              guessed(scope, Guess::no_object,
                      "lua reads a field of the body, which is a list, and gets nil",
                      "choose an element, as in body[1].name, or split the list", this);
          !kept)
        reply = kept.error();
    return reply;
  }

  Result<void> check_result(const Value& result, const EvalScope& scope) const {
    if (use_ == ExpressionUse::value && lacks_result_)
      return guessed(scope, Guess::no_effect,
                     "the lua statements have no return, so their value is null",
                     "end them with a line such as `return body`, or use the step script", this);
    if (use_ == ExpressionUse::predicate && !result.is_bool() && result.to_double() == 0.0)
      return guessed(
          scope, Guess::no_boolean,
          "the lua condition gives " + kind_phrase(result) + ", which is true even if it is zero",
          "compare it, as in tonumber(body.count) ~= 0 or body.count ~= nil", this);
    return {};
  }

  Result<Value> compute(const Exchange& exchange, const EvalScope& scope) const override {
    Result<Value> reply = checked_call(false, exchange, scope);
    if (!reply) return reply;
    List& parts = reply->list();
    if (parts.size() > 1)
      return Error(ErrorKind::data, "lua cannot change " + parts[1].list()[0].to_text() + " here",
                   "use the step script");
    if (Result<void> kept = check_result(parts[0], scope); !kept) return kept.error();
    if (use_ == ExpressionUse::predicate) return Value(is_truthy(parts[0]));
    return std::move(parts[0]);
  }

  std::optional<lua::InProcess> in_process_;
  bool expects_object_ = false;
  bool has_return_ = false;
  bool lacks_result_ = false;
};

}  // namespace

void register_lua_language(Registry& registry) {
  registry.add_language(sandboxed_language<Lua>("lua", lua_spec, lua::make_interpreter));
  registry.allow_copies(PartKind::language, "lua");
}

}  // namespace drom
