// One registration makes a language, a format or a clause known to the whole DSL.
#include <gtest/gtest.h>

#include "drom/app.hpp"
#include "drom/config/language.hpp"
#include "drom/dsl/steps.hpp"
#include "dsl/reference.hpp"
#include "dsl/yaml_reader.hpp"
#include "engine/catalog/catalog.hpp"
#include "spi/step_support.hpp"
#include "support/eval_env.hpp"
#include "support/harness.hpp"

namespace drom {
namespace {

ConfigSpec echo_spec() {
  ConfigSpec spec;
  spec.name = "echo";
  spec.scalar = "word";
  spec.options = {{.name = "word", .required = true},
                  {.name = "times", .type = OptionType::integer, .fallback = "1"}};
  return spec;
}

ExpressionPtr compile_echo(std::string_view text, ExpressionUse use, const Config& options,
                           ExpressionError& error) {
  if (text.empty()) return nullptr;
  std::string all;
  for (int64_t i = 0; i < options.integer("times"); ++i) all += text;
  return compile_expression("constant", all, use, error);
}

class Plugins : public ::testing::Test {
 protected:
  Plugins() {
    register_builtin(registry);
    registry.add_language(
        {.name = "echo", .spec = echo_spec, .compile = compile_echo, .trims = false});
  }
  std::string problem() {
    const Diagnostic first = std::exchange(harness.problems, {}).items().front();
    return first.what + " | " + first.hint;
  }
  // The value of the step's expression, or the first problem.
  std::string value(const StepSpec& step) {
    const Config config = clause_config(registry.step_spec(step.name), step, harness);
    if (harness.problems.has_errors()) return problem();
    const testing::FixedEnv env;
    return config.expression("expression")->evaluate(Exchange(), {env, {}, {}})->to_text();
  }
  std::string yaml(const std::string& step) {
    ContextSpec spec;
    const std::string text = "- from:\n    uri: direct:x\n    steps:\n      - " + step + "\n";
    if (!read_yaml(text, "r.yaml", registry, spec, harness.problems)) return problem();
    return value(spec.routes.at(0).steps.at(0));
  }
  std::string fluent(Expr expression) {
    std::vector<StepSpec> steps;
    Steps(steps).set_body(std::move(expression));
    return value(steps.at(0));
  }

  testing::Harness harness;
  Registry& registry = harness.registry();
};

TEST_F(Plugins, ALanguageIsReadInEveryForm) {
  EXPECT_EQ(yaml("setBody: {echo: ' a'}"), " a");
  EXPECT_EQ(yaml("setBody: {echo: {word: ' a', times: '{{n:2}}'}}"), " a a");
  EXPECT_EQ(yaml("setBody: {expression: {echo: {expression: ' a', trim: true}}}"), "a");
  EXPECT_EQ(yaml("setBody: {language: {language: echo, expression: a, times: 3}}"), "aaa");
  EXPECT_EQ(yaml("setBody: {echo: {word: '{{?unset}}', times: 2}}"), "");
  EXPECT_EQ(fluent(Expr("echo", "a", {{"times", "2"}})), "aa");
}

TEST_F(Plugins, MistakesInALanguageAreReported) {
  EXPECT_EQ(yaml("setBody: {ecko: a}"), "unknown option 'ecko' for setBody | did you mean 'echo'?");
  EXPECT_EQ(yaml("setBody: {echo: {word: a, time: 1}}"),
            "unknown option 'time' for echo | did you mean 'times'?");
  EXPECT_TRUE(yaml("setBody: {echo: {word: a, times: x}}").starts_with("'times' of echo must be"));
  EXPECT_EQ(yaml("setBody: {echo: {word: a, expression: b}}"),
            "echo takes one text | remove 'expression'");
  EXPECT_EQ(yaml("setBody: {echo: ''}"), "the text is no expression of echo | ");
  EXPECT_EQ(fluent(Expr("ecko", "a")),
            "there is no expression language 'ecko' | did you mean 'echo'?");
  EXPECT_EQ(fluent(Expr("simple", "a", {{"prety", "true"}})),
            "unknown option 'prety' for simple | did you mean 'pretty'?");
}

TEST_F(Plugins, ALanguageBelongsToItsRegistry) {
  EXPECT_TRUE(catalog::is_here(registry, catalog::Kind::language, "echo"));
  EXPECT_EQ(catalog::unknown(Registry(), catalog::Kind::language, "pascal").hint,
            "known: constant, exchangeProperty, header, json, jsonpath, simple, variable");
}

TEST_F(Plugins, LanguagesAndFormatsHavePages) {
  EXPECT_EQ(find_reference(registry, "echo").at(0).path(), "languages/echo.md");
  EXPECT_EQ(find_reference(registry, "json").at(0).path(), "formats/json.md");
  const auto page = [&](const char* name) {
    return reference_markdown(find_reference(registry, name).at(0));
  };
  EXPECT_NE(page("choice").find("`echo`"), std::string::npos);
  EXPECT_NE(page("marshal").find("## json"), std::string::npos);
}

TEST_F(Plugins, TheFluentDslPassesOptionsToAFormat) {
  std::vector<StepSpec> steps;
  Steps(steps).marshal("json", {{"prettyPrint", "true"}}).unmarshal("jsn");
  EXPECT_EQ(steps.at(0).clauses.at(0).find("prettyPrint")->text, "true");
  harness.make_step(steps.at(1));
  EXPECT_EQ(problem(), "unknown data format 'jsn' | did you mean 'json'?");
}

TEST_F(Plugins, AMisplacedClauseNamesItsStep) {
  registry.add(StepInfo{"canyon", [] {
                          ConfigSpec spec;
                          spec.clauses = {echo_spec()};
                          return spec;
                        }});
  EXPECT_EQ(yaml("echo: {}"),
            "'echo' is no step | it stands inside `canyon:`; check the indentation");
  EXPECT_EQ(
      yaml("doCatch: {}"),
      "'doCatch' is no step | it stands inside `doTry:`, beside its `steps:`; check the indentation");
}

}  // namespace
}  // namespace drom
