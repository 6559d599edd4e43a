// The language `ref`, and the beans that give an expression a name.
#include "drom/languages/ref.hpp"

#include "config/language_specs.hpp"
#include "config/resource.hpp"
#include "drom/config/language.hpp"
#include "drom/spi/build_context.hpp"
#include "expr/convert.hpp"
#include "expr/suggest.hpp"

namespace drom {
namespace {

// A text can mean one thing as a value and another as a predicate, or be no predicate at all.
struct NamedExpression {
  ExpressionPtr value;
  ExpressionPtr predicate;
  ExpressionError why_no_predicate = {};
};

class Converted final : public Expression {
 public:
  Converted(ExpressionPtr inner, expr::TypeName type)
      : Expression(inner->reads()), inner_(std::move(inner)), type_(type) {}
  Result<Value> evaluate(const Exchange& exchange, const EvalScope& scope) const override {
    const Result<Value> value = inner_->evaluate(exchange, scope);
    return value ? expr::convert(*value, type_) : value;
  }

 private:
  ExpressionPtr inner_;
  expr::TypeName type_;
};

struct Lookup {
  std::vector<std::string> names;
  std::map<std::string, NamedExpression, std::less<>> known;

  ExpressionPtr operator()(std::string_view name, ExpressionUse use, const Config& options,
                           ExpressionError& error) const {
    for (const std::string_view prefix : {"#bean:", "#"})
      if (name.starts_with(prefix)) name.remove_prefix(prefix.size());
    const auto found = known.find(name);
    if (found == known.end()) {
      error = {"there is no expression named '" + std::string(name) + "'",
               did_you_mean(name, names),
               0,
               {},
               LoadCause::absent};
      if (error.hint.empty()) error.hint = "declare a bean of the type drom.expression";
      return nullptr;
    }
    const NamedExpression& named = found->second;
    if (use == ExpressionUse::predicate) {
      error = {named.why_no_predicate.what, named.why_no_predicate.hint};
      return named.predicate;
    }
    const std::string& wanted = options.text("resultType");
    if (wanted.empty()) return named.value;
    if (const auto type = expr::type_named(wanted))
      return std::make_shared<Converted>(named.value, *type);
    error = {"there is no type '" + wanted + "'", expr::suggest(wanted, expr::type_names())};
    return nullptr;
  }
};

ConfigSpec bean_spec() {
  ConfigSpec spec;
  spec.name = "drom.expression";
  spec.title = "Named Expression";
  spec.doc = "Gives an expression a name, which routes use with the language `ref`.";
  spec.options = {expression_text_option("The text of the expression."),
                  {.name = "language", .doc = "Its language.", .fallback = "simple"}};
  spec.example =
      "- beans:\n    - name: large\n      type: drom.expression\n      properties: { expression: \"${body} > 100\" }\n";
  return spec;
}

ConfigSpec ref_spec() {
  ConfigSpec spec;
  spec.name = "ref";
  spec.title = "Ref";
  spec.doc =
      "A named expression: a bean of the type drom.expression, or one that a C++ program has registered with bind_expression().";
  spec.scalar = "expression";
  spec.options = {expression_text_option("The name."), result_type_option()};
  spec.example =
      bean_spec().example +
      "- from:\n    uri: direct:orders\n    steps:\n      - filter:\n          ref: large\n          steps:\n            - log: a large order\n";
  return spec;
}

// A language cannot see the registry, so it is registered again with each new name.
void add_language(Registry& registry) {
  Lookup lookup{registry.names<NamedExpression>(), {}};
  for (const std::string& name : lookup.names)
    lookup.known[name] = *registry.find<NamedExpression>(name);
  registry.add_language({.name = "ref", .spec = ref_spec, .compile = std::move(lookup)});
}

void add_name(Registry& registry, const std::string& name, NamedExpression named) {
  registry.bind(name, std::make_shared<NamedExpression>(std::move(named)));
  add_language(registry);
}

Result<void> make_bean(const std::string& name, const Config& config, BuildContext& context) {
  const ExpressionSpec written{config.text("language"), config.text("expression"),
                               config.where("expression"), nullptr};
  const auto text = read_resource(written.text, written.where, context.diagnostics());
  if (!text) return {};  // reported
  const auto compile = [&](ExpressionUse use, ExpressionError& error, Diagnostics& problems) {
    return context.registry().languages().compile(written, *text, use, context.properties(),
                                                  problems, error);
  };
  ExpressionError error;
  NamedExpression named{compile(ExpressionUse::value, error, context.diagnostics()), nullptr};
  if (!named.value) return Error(ErrorKind::config, error.what, error.hint, error.cause);
  Diagnostics ignored;  // it may never be used as a condition
  named.predicate = compile(ExpressionUse::predicate, named.why_no_predicate, ignored);
  add_name(context.registry(), name, std::move(named));
  return {};
}

}  // namespace

void bind_expression(Registry& registry, const std::string& name, ExpressionPtr expression) {
  DROM_ASSERT(expression);
  add_name(registry, name, {expression, expression});
}

void register_ref_language(Registry& registry) {
  add_language(registry);
  registry.add(BeanInfo{"drom.expression",
                        bean_spec,
                        make_bean,
                        {"org.apache.camel.model.language.SimpleExpression",
                         "org.apache.camel.model.language.LanguageExpression"}});
  registry.allow_copies(PartKind::language, "ref");
  registry.allow_copies(PartKind::bean_type, "drom.expression");
}

}  // namespace drom
