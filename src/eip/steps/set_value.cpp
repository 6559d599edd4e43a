// Message Translator in its smallest form: setBody, setHeader, setHeaders, setProperty,
// setVariable, transform. Evaluate an expression, put the value in its place. Names may hold ${...}
// and are then evaluated per message. Plain steps.
#include <algorithm>
#include <type_traits>

#include "config/first_mistakes.hpp"
#include "config/identifiers.hpp"
#include "config/option_value.hpp"
#include "eip/send/written_targets.hpp"
#include "expr/variables.hpp"
#include "model/body_text.hpp"
#include "spi/attachments/call_headers.hpp"
#include "spi/attachments/postponed.hpp"
#include "spi/steering.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

// Where a value goes. `name` is unused by the body.
struct ToBody {
  static void put(Exchange& exchange, std::string_view, Value&& value, const EvalScope&) {
    exchange.message.body = std::move(value);
    exchange.message.stream.reset();
  }
};
struct ToHeader {
  static void put(Exchange& exchange, std::string_view name, Value&& value, const EvalScope&) {
    exchange.message.headers.set(name, std::move(value));
  }
};
struct ToProperty {
  static void put(Exchange& exchange, std::string_view name, Value&& value, const EvalScope&) {
    exchange.properties.set(name, std::move(value));
  }
};
struct ToVariable {
  static void put(Exchange& exchange, std::string_view name, Value&& value,
                  const EvalScope& scope) {
    Result<void> set = set_variable(exchange, scope, name, std::move(value));
    if (!set) exchange.fail(std::move(set.error()));
  }
};

// A name, fixed or computed.
class Name {
 public:
  Name() = default;
  Name(std::string fixed, const Location& where, BuildContext& context) : fixed_(std::move(fixed)) {
    if (fixed_.contains("${"))
      computed_ = identifying(compile_template(fixed_, where, context), "the name");
  }
  bool fixed() const { return !computed_; }
  const std::string& text() const { return fixed_; }
  Result<std::string> compute(const Exchange& exchange, const EvalScope& scope) const {
    Result<Value> value = computed_->evaluate(exchange, scope);
    if (!value) return std::move(value.error());
    return value->to_text();
  }

 private:
  std::string fixed_;
  ExpressionPtr computed_;
};

struct Assignment {
  Name name;
  ExpressionPtr value;
  std::shared_ptr<WrittenTargets> targets;
  bool for_call = false;  // a credential, or a header that steers a call
  bool reads_body() const { return value->reads_body() || !name.fixed(); }
};

// A target would write a text that cannot be decoded in base64, if it were part of the body's
// document. Another place can keep such a document, as for the attachments of a mail.
bool may_hold_undecoded_text(const Exchange& exchange) {
  const auto has_one = [](const auto& all) {
    return std::ranges::any_of(all, [](const auto& entry) {
      return entry.second.is_bytes() || entry.second.is_list() || entry.second.is_object();
    });
  };
  const Value& body = exchange.message.body;
  return (body.is_bytes() && !check_labelled(body)) || has_one(exchange.message.headers) ||
         has_one(exchange.variables) || has_one(exchange.properties);
}

template <class Target>
void assign(const Processor& step, const Assignment& assignment, Exchange& exchange,
            const EvalScope& scope) {
  std::string computed;
  Result<Value> value = attempt(step, exchange, scope, [&] {
    Result<Value> out = assignment.value->evaluate(exchange, scope);
    if (std::is_same_v<Target, ToBody> && out && (out->is_object() || out->is_list()) &&
        may_hold_undecoded_text(exchange))
      if (Result<void> fine = check_labelled(*out); !fine) out = std::move(fine.error());
    if (out && !assignment.name.fixed()) {
      Result<std::string> name = assignment.name.compute(exchange, scope);
      if (name) computed = std::move(*name);
      if (!name) out = std::move(name.error());
    }
    return out;
  });
  if (!value) return exchange.fail(std::move(value.error()));
  if (assignment.targets) WrittenTargets::note(exchange, assignment.targets);
  Target::put(exchange, assignment.name.fixed() ? assignment.name.text() : computed,
              std::move(*value), scope);
  if (assignment.for_call) note_call_header(exchange, assignment.name.text());
}

template <class Target>
class SetValue final : public Processor {
 public:
  explicit SetValue(Assignment assignment) : assignment_(std::move(assignment)) {}
  void run(Batch& batch, Scope& scope) override {
    const EvalScope eval = scope.eval();
    for (Exchange& exchange : batch) assign<Target>(*this, assignment_, exchange, eval);
  }
  bool takes_streams() const override { return !assignment_.reads_body(); }

 private:
  Assignment assignment_;
};

template <class Target>
class SetSeveral final : public Processor {
 public:
  explicit SetSeveral(std::vector<Assignment> assignments) : assignments_(std::move(assignments)) {}
  void run(Batch& batch, Scope& scope) override {
    const EvalScope eval = scope.eval();
    for (Exchange& exchange : batch)
      for (size_t i = resumed_stage(*this, exchange); i < assignments_.size(); ++i) {
        assign<Target>(*this, assignments_[i], exchange, eval);
        if (exchange.running()) continue;
        note_stage(exchange, i);
        break;
      }
  }
  bool takes_streams() const override {
    return std::ranges::none_of(assignments_, &Assignment::reads_body);
  }

 private:
  std::vector<Assignment> assignments_;
};

ConfigSpec value_spec(std::string name, std::string title, std::string doc, bool named,
                      std::string example) {
  ConfigSpec spec;
  spec.name = std::move(name);
  spec.title = std::move(title);
  spec.doc = std::move(doc);
  if (named)
    spec.options.push_back(
        required_option("name", OptionType::text,
                        "The name to set; may hold ${...} and is then evaluated per message."));
  spec.options.push_back(
      required_option("expression", OptionType::expression, "The value, evaluated per message."));
  spec.inline_expression = "expression";
  spec.example = std::move(example);
  return spec;
}

ConfigSpec set_body_spec() {
  return value_spec(
      "setBody", "Set Body",
      "Replaces the message body by the value of an expression. A lone ${...} keeps its "
      "type; text around it makes a text.",
      false, "- setBody:\n    simple: \"Hello ${header.name}\"\n");
}
ConfigSpec transform_spec() {
  ConfigSpec spec =
      value_spec("transform", "Transform",
                 "Replaces the message body by the value of an expression, as setBody does; Camel "
                 "has both names.",
                 false, "- transform:\n    jsonpath: \"$.order\"\n");
  spec.foreign = {{"fromType", "use transformDataType"}, {"toType", "use transformDataType"}};
  return spec;
}
ConfigSpec set_header_spec() {
  return value_spec(
      "setHeader", "Set Header",
      "Sets one message header. Headers are wire data: connectors send them on, apart "
      "from the engine's own.",
      true, "- setHeader:\n    name: tenant\n    constant: acme\n");
}
ConfigSpec set_property_spec() {
  return value_spec("setProperty", "Set Property",
                    "Sets an exchange property. Properties live as long as the exchange and never "
                    "leave the process.",
                    true, "- setProperty:\n    name: total\n    jsonpath: \"$.total\"\n");
}
ConfigSpec set_variable_spec() {
  return value_spec(
      "setVariable", "Set Variable",
      "Sets an exchange variable: a place to keep a value beside the message while the "
      "route goes on. With the prefix global:, route: or group:ID: the variable outlives the exchange.",
      true, "- setVariable:\n    name: original\n    simple: \"${body}\"\n");
}

ConfigSpec headers_clause() {
  ConfigSpec clause = value_spec("headers", "Header", "One header to set.", true, {});
  clause.repeat = true;
  return clause;
}

ConfigSpec variables_clause() {
  ConfigSpec clause = value_spec("variables", "Variable", "One variable to set.", true, {});
  clause.repeat = true;
  return clause;
}

ConfigSpec set_variables_spec() {
  ConfigSpec spec;
  spec.name = "setVariables";
  spec.title = "Set Variables";
  spec.doc = "Sets several variables in one step, in the order written.";
  spec.clauses.push_back(variables_clause());
  spec.example = "- setVariables:\n    variables:\n      - name: page\n        constant: 1\n";
  return spec;
}

ConfigSpec set_headers_spec() {
  ConfigSpec spec;
  spec.name = "setHeaders";
  spec.title = "Set Headers";
  spec.doc = "Sets several headers in one step, in the order written.";
  spec.clauses.push_back(headers_clause());
  spec.example =
      "- setHeaders:\n    headers:\n      - name: tenant\n        constant: acme\n"
      "      - name: size\n        simple: \"${body.length}\"\n";
  return spec;
}

// Warns of an XML or HTML text with a value that can hold markup.
void check_markup(const StepSpec& spec, const Config& config, BuildContext& context) {
  const std::string text = simple_text(spec, context).value_or("");
  const std::string_view markup = trimmed(text);
  if (!markup.starts_with('<') || !markup.ends_with('>')) return;
  if (!markup.contains("</") && !markup.ends_with("/>")) return;
  for (size_t at = 0; (at = text.find("${", at)) != std::string::npos; at += 2) {
    const std::string_view value = std::string_view(text).substr(at + 2);
    const auto begins = [&](std::string_view name) { return value.starts_with(name); };
    constexpr std::string_view kHarmless[] = {"date", "exchangeId", "id}",          "random",
                                              "uuid", "routeId",    "base64Encode", "replace"};
    if (std::ranges::any_of(kHarmless, begins)) continue;
    context.diagnostics().warning(
        "E0216", config.where("expression"),
        "a < or & in a value breaks the XML, or adds elements to it",
        "build a map with `json:` and marshal it with jacksonXml: values are escaped then");
    return;
  }
}

Assignment read(const StepSpec& spec, const Config& config, bool named, BuildContext& context) {
  Assignment out;
  if (named) out.name = Name(config.text("name"), config.where("name"), context);
  out.value = config.expression("expression");
  if (const OptionText* const written = spec.find("expression"))
    check_operators_in_text(written->expression, context.diagnostics());
  if (const char* const noun = identifier_named(out.name.text())) {
    // Connectors read such names as CamelFileName, and go on without a value.
    const bool is_read = out.name.text().starts_with("Camel") || out.name.text().contains('.');
    out.value = is_read ? expecting_value(out.value, config.text("expression"), noun)
                        : identifying(out.value, noun);
  }
  out.targets = WrittenTargets::of(spec, config, context);
  return out;
}

// Empty unless the value is written in the route.
std::string constant_of(const StepSpec& spec, const Config& config) {
  const OptionText* const option = spec.find("expression");
  const std::string& text = config.text("expression");
  const std::string language = option ? option->expression.language : "";
  const bool plain = language == "simple" && !text.contains('$');
  return plain || language == "constant" ? text : "";
}

// False: reported.
template <class Target>
bool add_assignment(const StepSpec& spec, const Config& config, bool named, BuildContext& context,
                    std::vector<Assignment>& out) {
  std::string mark;
  if (const OptionText* const written = spec.find("expression"); written && named)
    check_filtered_list(written->expression, context.diagnostics());
  if constexpr (std::is_same_v<Target, ToHeader>)
    mark = check_steering(context, config.text("name"), config.where("name"),
                          constant_of(spec, config));
  const ExpressionPtr value = out.emplace_back(read(spec, config, named, context)).value;
  if constexpr (std::is_same_v<Target, ToHeader>)
    out.back().for_call =
        out.back().name.fixed() && (!mark.empty() || names_credential(out.back().name.text()));
  if (!mark.empty()) out.push_back({Name(mark, spec.where, context), value, nullptr});
  return value != nullptr;
}

template <class Target, bool kNamed>
Step make_set(const StepSpec& spec, const Config& config, BuildContext& context) {
  if constexpr (std::is_same_v<Target, ToBody>) check_markup(spec, config, context);
  std::vector<Assignment> assignments;
  if (!add_assignment<Target>(spec, config, kNamed, context, assignments)) return Step();
  if (assignments.size() > 1)
    return Step(std::make_unique<SetSeveral<Target>>(std::move(assignments)));
  return Step(std::make_unique<SetValue<Target>>(std::move(assignments.front())));
}

template <class Target>
Step make_set_several(const StepSpec& spec, const Config&, BuildContext& context) {
  constexpr bool kHeaders = std::is_same_v<Target, ToHeader>;
  const ConfigSpec clause_spec = kHeaders ? headers_clause() : variables_clause();
  if (!kHeaders && spec.clauses.empty())
    context.diagnostics().error("E0503", spec.where, "setVariables sets no variable",
                                "list at least one under `variables`");
  std::vector<Assignment> assignments;
  for (const StepSpec& clause : spec.clauses) {
    if (is_disabled(clause, context)) continue;
    const Config config = clause_config(clause_spec, clause, context);
    if (!add_assignment<Target>(clause, config, true, context, assignments)) return Step();
  }
  return Step(std::make_unique<SetSeveral<Target>>(std::move(assignments)));
}

}  // namespace

void register_set_value_step(Registry& registry) {
  const StepTraits replaces{.pure = true, .copies = true};
  registry.add(StepInfo{"setBody", set_body_spec, make_set<ToBody, false>, replaces});
  registry.add(StepInfo{"transform", transform_spec, make_set<ToBody, false>, replaces});
  const StepTraits sets{
      .pure = true, .role = StepRole::sets_value, .copies = true, .keeps_body = true};
  registry.add(StepInfo{"setHeader", set_header_spec, make_set<ToHeader, true>, sets});
  registry.add(StepInfo{"setProperty", set_property_spec, make_set<ToProperty, true>, sets});
  registry.add(StepInfo{"setVariable", set_variable_spec, make_set<ToVariable, true>, sets});
  registry.add(StepInfo{"setHeaders", set_headers_spec, make_set_several<ToHeader>, sets});
  registry.add(StepInfo{"setVariables", set_variables_spec, make_set_several<ToVariable>, sets});
}

}  // namespace drom
