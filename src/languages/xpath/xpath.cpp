// The language `xpath`: its options, and what runs in the engine.
#include "base/text.hpp"
#include "codec/xml/document.hpp"
#include "config/language_specs.hpp"
#include "drom/spi/registry.hpp"
#include "expr/abilities.hpp"
#include "languages/xpath/evaluator.hpp"
#include "languages/xpath/path_checks.hpp"
#include "spi/sandboxed_expression.hpp"

namespace drom {
namespace {

ConfigSpec xpath_spec() {
  ConfigSpec spec;
  spec.name = "xpath";
  spec.title = "XPath";
  spec.doc =
      "Selects from an XML document with XPath 1.0. An element is returned as XML and any other node as its text. No node is null, and several nodes are a list. No DTD is loaded, and entity declarations are refused.";
  spec.scalar = "expression";
  spec.options = {
      expression_text_option("The path; $name reads a header, property or variable."),
      {.name = "namespace",
       .type = OptionType::list,
       .doc = "The prefixes of the path: a list of {key, value}, a map, or PREFIX=URI."},
      {.name = "resultQName",
       .type = OptionType::enumeration,
       .doc = "The XPath type of the result; NODE is the first node.",
       .fallback = "NODESET",
       .values = {"NODESET", "NODE", "STRING", "NUMBER", "BOOLEAN"}}};
  SandboxedExpression::add_options(spec);
  const char* const kIgnored = "Tunes Java's XML library; it has no effect here.";
  spec.options.push_back({.name = "documentType", .doc = kIgnored});
  for (const char* const name : {"logNamespaces", "preCompile", "threadSafety"})
    spec.options.push_back({.name = name, .type = OptionType::boolean, .doc = kIgnored});
  spec.options.push_back({.name = "saxon",
                          .type = OptionType::boolean,
                          .doc = "Must be false: only XPath 1.0 is available.",
                          .fallback = "false"});
  spec.example =
      "- setHeader:\n    name: id\n    xpath: { expression: /order/@id, resultType: int }\n";
  return spec;
}

std::string form_of(const Config& options) {
  using enum expr::TypeName;
  const std::string& name = options.text("resultType");
  if (name.starts_with("org.w3c.dom.") && !name.ends_with("List")) return "NODE";
  if (options.text("resultQName") != "NODESET") return options.text("resultQName");
  const expr::TypeName type = expr::type_named(name).value_or(any);
  if (type == text || type == time) return "STRING";
  if (type == boolean) return "BOOLEAN";
  return type == integer || type == real || type == decimal || type == number ? "NUMBER"
                                                                              : "NODESET";
}

// "<city>London</city>"
bool is_leaf_element(std::string_view xml) {
  return xml.starts_with('<') && xml.ends_with('>') && xml.rfind("</") != kNone &&
         xml.find('<', 1) == xml.rfind("</");
}

class XPath final : public SandboxedExpression, public Selection {
 public:
  using SandboxedExpression::SandboxedExpression;

  bool configure(const Config& options, ExpressionError& error) {
    Object namespaces;
    for (const std::string& pair : options.list("namespace")) {
      const size_t sign = pair.find('=');
      if (sign == 0 || sign >= pair.size() - 1)
        error = {"the namespace '" + pair + "' needs a prefix and a URI",
                 "write {key: p, value: URI}, also for a default namespace"};
      namespaces.set(pair.substr(0, sign), pair.substr(sign + 1));
    }
    settings_ = List{use_ == ExpressionUse::predicate ? "BOOLEAN" : form_of(options),
                     std::move(namespaces)};
    names_form_ =
        options.given("resultQName") || options.given("resultType") || text_.ends_with("text()");
    in_process_ = std::make_shared<xpath::InProcess>(text_, settings_);
    if (options.text("resultType").starts_with("org.w3c.dom.")) type_ = expr::TypeName::any;
    if (options.flag("saxon"))
      error = {"Saxon is not supported",
               "remove `saxon` and use XPath 1.0",
               0,
               {},
               LoadCause::unsupported};
    if (const Result<void> loaded = xml::prepare(); !loaded)
      error = {loaded.error().what, loaded.error().hint};
    compile_arguments(":simple", error);
    compile_arguments(":properties", error);
    if (!error.what.empty()) return false;
    // `$name` is a header, the body, a property or a variable of the exchange.
    const bool has_names = text_.contains('$');
    reads_ = {.body = text_.contains("body"),
              .headers = {.any = has_names || text_.contains("header")},
              .properties = {.any = has_names},
              .variables = {.any = has_names}};
    for (const auto& [name, argument] : extras_)
      if (argument) reads_ |= argument->reads();
    const xpath::PathChecks checks(text_);
    std::ranges::copy(checks.warnings(), std::back_inserter(error.warnings));
    return true;
  }

  ExpressionPtr always_list() const override {
    auto out = std::make_shared<XPath>(*this);
    out->lists_ = true;
    return out;
  }

 private:
  // Only quoted arguments are compiled, so that a document cannot supply one.
  void compile_arguments(const std::string& function, ExpressionError& error) {
    for (size_t at = text_.find(function); at != kNone; at = text_.find(function, at + 1)) {
      const size_t quote = text_.find_first_not_of("( ", at + function.size());
      if (quote == kNone || (text_[quote] != '\'' && text_[quote] != '"')) continue;
      const std::string argument =
          text_.substr(quote + 1, text_.find(text_[quote], quote + 1) - quote - 1);
      extras_["function" + function + argument] = compile_expression(
          "simple", function == ":simple" ? argument : "${properties:" + argument + "}",
          ExpressionUse::value, error);
    }
  }

  Result<Value> compute(const Exchange& exchange, const EvalScope& scope) const override {
    Result<Value> out = input(exchange, scope);
    if (out) out = call(std::move(*out), exchange, scope);
    if (out && out->is_object()) out = result_of_guess(*out->as_object(), scope);
    if (!out || lists_ || type_ == expr::TypeName::list) return out;
    const List* const nodes = out->as_list();
    if (!names_form_ && nodes && nodes->size() == 1 && is_leaf_element(nodes->front().raw()))
      if (Result<void> fine = guessed(
              scope, Guess::mixed_kinds,
              "the path gives an element with its tags, not the text in it",
              "end the path with /text(), or write `resultQName: NODESET` for the element", this);
          !fine)
        return std::move(fine.error());
    return one_or_all(std::move(*out));
  }

  Result<Value> result_of_guess(const Object& reply, const EvalScope& scope) const {
    const Result<void> fine = guessed(scope, static_cast<Guess>(*reply.find("rule")->as_int()),
                                      reply.find("what")->raw(), reply.find("cure")->raw(), this);
    if (!fine) return fine.error();
    return *reply.find("value");
  }

  std::optional<Result<Value>> reply_in_process(const Value& input, const Exchange& exchange,
                                                const Sandbox::Ask& ask) const override {
    return in_process_->run(input, exchange, ask);
  }

  std::shared_ptr<xpath::InProcess> in_process_;
  bool names_form_ = false;
  bool lists_ = false;
};

}  // namespace

void register_xpath_language(Registry& registry) {
  registry.add_language(sandboxed_language<XPath>("xpath", xpath_spec, xpath::make_evaluator));
  registry.allow_copies(PartKind::language, "xpath");
}

}  // namespace drom
