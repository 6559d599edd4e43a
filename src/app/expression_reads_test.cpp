// The law of Expression::reads(): a result does not depend on what its expression does not declare.
// The expressions are made from every function of `simple`, and from samples of every language.
#include <map>

#include "expr/functions.hpp"
#include "support/language_fixture.hpp"

namespace drom::testing {
namespace {

// What a message can differ in.
enum class Input : uint8_t { none, body, header, property, variable, shared };

bool declares(const Reads& reads, Input input) {
  const auto has = [](const Reads::Names& names) { return names.any || names.known.contains("a"); };
  switch (input) {
    case Input::body: return reads.body;
    case Input::header: return has(reads.headers);
    case Input::property: return has(reads.properties);
    case Input::variable: return has(reads.variables);
    default: return reads.shared_variables;
  }
}

class DeclaredReadsTest : public LanguageTest {
 protected:
  DeclaredReadsTest() : LanguageTest("simple") {}

  ExpressionPtr compile(const Case& one) {
    ExpressionError error;
    Diagnostics ignored;
    return registry.languages().compile({language, "", {}, nullptr, one.options}, one.text, use,
                                        MapProperties(), ignored, error);
  }

  static std::string result(const Expression& expression, Input changed, const Value& other) {
    const auto value = [&](Input input) { return input == changed ? other : Value(2); };
    FixedEnv fixed;
    fixed.properties["camel.variable.a"] = value(Input::shared).to_text();
    Exchange message;
    message.message.body = value(Input::body);
    message.message.headers.set("a", value(Input::header));
    message.message.headers.set("name", "a");
    message.message.headers.set("xml", "<a>2</a>");
    message.properties.set("a", value(Input::property));
    message.variables.set("a", value(Input::variable));
    const Result<Value> out = expression.evaluate(message, {fixed, "orders", "step"});
    return out ? to_json(*out) : "error: " + out.error().what;
  }

  // False if the text does not compile.
  bool obeys(const Case& one) {
    const ExpressionPtr expression = compile(one);
    if (!expression) return false;
    const std::string usual = result(*expression, Input::none, {});
    for (const Input input :
         {Input::body, Input::header, Input::property, Input::variable, Input::shared}) {
      if (declares(expression->reads(), input)) continue;
      for (const Value& other : {Value(), Value("b, a"), Value(R"({"a":1})"), Value(List{3, 1})})
        EXPECT_EQ(result(*expression, input, other), usual)
            << language << ": " << one.text << " reads the input " << static_cast<int>(input);
    }
    return true;
  }
};

TEST_F(DeclaredReadsTest, HoldForEveryFunctionOfSimple) {
  constexpr int kArgumentsMax = 5;
  size_t without_body = 0;
  for (const std::string_view name : expr::function_names()) {
    bool compiles = obeys({"${" + std::string(name) + "}", ""});
    for (const char* const argument : {"1", "true", "String", "${body}", "${header.a}",
                                       "${exchangeProperty.a}", "${variable.global:a}"}) {
      // The value stands first or last, beside computed settings.
      for (int count = 0; count <= kArgumentsMax; ++count) {
        std::string first = count > 0 ? argument : "", last = first;
        for (int i = 1; i < count; ++i) {
          first += ",${variable.a}";
          last.insert(0, "${variable.a},");
        }
        for (const std::string& arguments : {first, last}) {
          const std::string text = "${" + std::string(name) + "(" + arguments + ")}";
          if (!obeys({text, ""})) continue;
          compiles = true;
          without_body += compile({text, ""})->reads_body() ? 0 : 1;
        }
      }
    }
    EXPECT_TRUE(compiles || !expr::function_named(name)) << name;
  }
  EXPECT_GT(without_body, 1000U);
}

TEST_F(DeclaredReadsTest, HoldForEveryOperandInEveryForm) {
  for (const std::string_view form : {"@",
                                      "x @ y",
                                      "<a>@</a>",
                                      "${@ > 1 ? 'a' : 'b'}",
                                      "${true ? @ : 1}",
                                      "${false ? 1 : @}",
                                      "${@ ?: 1}",
                                      "${null ?: @}",
                                      "@ ~> ${trim()}",
                                      "${header.name} ~> @",
                                      "@++",
                                      "${!@}",
                                      "${1 == @ || @ == null}",
                                      "${header.name.concat(@)}",
                                      "${header.xml[@]}",
                                      "${forEach(${range(1,3)},@)}",
                                      "${filter(@,${body} == 2)}",
                                      "${convertTo(@,String)}",
                                      "$init{ $x := @; }init$ $x",
                                      "$init{ $f ~:= @; }init$ ${function(f)}"})
    for (const std::string_view operand : {"${body}",
                                           "${in.body}",
                                           "${body.a}",
                                           "${body[0]}",
                                           "${exchange}",
                                           "${int:body}",
                                           "${bodyAs(String)}",
                                           "${exchange.message.body}",
                                           "${trim()}",
                                           "${header.a}",
                                           "${headers}",
                                           "${header.a.a}",
                                           "${header[${header.name}]}",
                                           "${headerAs(a,String)}",
                                           "${exchange.getProperty('a')}",
                                           "${exchangeProperty.a}",
                                           "${variables}",
                                           "${variable.a}",
                                           "${variable.global:a}",
                                           "${variable[global:${header.name}]}",
                                           "${date:header.a}",
                                           "${date:variable.a:yyyy}",
                                           "${jsonpath($.a)}",
                                           "${jsonpath(header:a,$.a)}",
                                           "${jq(.a)}",
                                           "${jq(property:a,[.])}",
                                           "${jq(header(\"a\"))}",
                                           "${xpath(header:xml,$a)}"}) {
      std::string text(form);
      for (size_t at = 0; (at = text.find('@', at)) != std::string::npos;)
        text.replace(at, 1, operand);
      EXPECT_TRUE(obeys({text, ""}) || form != "@") << text;
    }
}

TEST_F(DeclaredReadsTest, HoldForEveryLanguage) {
  const ExpressionOptions of_header = {{"source", "header:a"}}, of_xml = {{"source", "header:xml"}};
  const std::map<std::string, std::vector<Case>> samples = {
      {"constant", {{"${body}", ""}}},
      {"exchangeProperty", {{"a", ""}}},
      {"header", {{"a", ""}}},
      {"variable", {{"a", ""}, {"global:a", ""}}},
      {"simple", {{"${header.a}", "", {{"trimResult", "true"}, {"resultType", "String"}}}}},
      {"json", {{R"({"a": "${body}"})", ""}, {R"([{"a": "${header.a}"}])", ""}}},
      {"jsonpath", {{"$.a", ""}, {"$.a", "", of_header}, {"$.${variable.a}", "", of_header}}},
      {"jq",
       {{".", ""},
        {"1", ""},
        {"body | .", ""},
        {"[., body]", "", of_header},
        {R"({a: header("a")})", ""},
        {R"(propertyValue("a"))", ""},
        {R"([variable("a"), variable("global:a")])", ""},
        {R"(_ask("bo" + "dy"; 0))", "", of_header}}},
      {"lua",
       {{"body", ""},
        {"body", "", of_header},
        {"headers.a", ""},
        {"properties['a']", ""},
        {"variables.a", ""},
        {"variables['global:a']", ""},
        {"variables['global:' .. headers.name]", ""},
        {"_G['bo' .. 'dy']", ""},
        {"_ENV['hea' .. 'ders'].a", ""}}},
      {"xpath",
       {{"/a", ""},
        {"$a", "", of_xml},
        {"$body", "", of_xml},
        {"in:body()", "", of_xml},
        {"in:header('a')", "", of_xml},
        {"function:simple('${trim()} ${variable.global:a}')", "", of_xml}}},
      {"tokenize", {{",", ""}, {",", "", of_header}, {"${variable.a}", "", of_header}}},
      {"ref", {}}};  // it yields an expression of another language
  for (const std::string& name : registry.languages().names()) {
    language = name;
    ASSERT_TRUE(samples.contains(name)) << "add samples of " << name;
    for (const Case& one : samples.at(name)) EXPECT_TRUE(obeys(one)) << name << ": " << one.text;
  }
}

// An answer that is wider than needed costs a route its batches, or sends a message before a commit.
TEST_F(DeclaredReadsTest, AreExactForCommonExpressions) {
  const Reads of_header{.headers = {.known = {"a"}}};
  const Reads of_field{.body = true, .body_parts = {"a"}};
  const std::vector<std::tuple<std::string, std::string, Reads>> cases = {
      {"constant", "${body}", {}},
      {"header", "a", of_header},
      {"simple", "the body of route: ${trim(${header.a})}", of_header},
      {"simple", "${header.a} ~> ${uppercase()}", of_header},
      {"simple", "${forEach(${header.a},${body.b})}", of_header},
      {"simple", "${uuid}", {.varying = true}},
      {"simple", "${body[a].b}", of_field},
      {"json", R"({"b": "${header.a ?: 0}"})", of_header},
      {"jsonpath", "$.a.b", of_field},
      {"jq", ".a + 1", {.body = true}},
      {"lua", "headers.a", of_header},
      {"lua", "body.a * 2", of_field},
      {"xpath", "/a", {.body = true}},
      {"tokenize", ",", {.body = true}}};
  for (const auto& [name, text, expected] : cases) {
    language = name;
    const ExpressionPtr expression = compile({text, ""});
    EXPECT_TRUE(expression && expression->reads() == expected) << text;
  }
  EXPECT_TRUE(make_expression([](const Exchange&) { return 1; })->reads() == Reads::everything());
}

}  // namespace
}  // namespace drom::testing
