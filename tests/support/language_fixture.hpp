// Compiles and evaluates expressions of one language through the table of a full registry.
#pragma once

#include <dlfcn.h>
#include <gtest/gtest.h>

#include "config/test_support.hpp"
#include "drom/app.hpp"
#include "drom/base/json.hpp"
#include "drom/config/language.hpp"
#include "support/eval_env.hpp"

namespace drom::testing {

class LanguageTest : public ::testing::Test {
 protected:
  // `expected` is the result as JSON, or the start of "refused: WHAT" or of "data: WHAT".
  struct Case {
    std::string_view text;
    std::string_view expected;
    ExpressionOptions options = {};
  };

  explicit LanguageTest(std::string name) : language(std::move(name)) {
    register_builtin(registry);
    exchange.message.headers.set("Tenant", "acme");
    exchange.properties.set("n", 5);
  }

  std::string outcome(const Case& one) {
    ExpressionError error;
    const ExpressionPtr expression = registry.languages().compile(
        {language, "", {}, nullptr, one.options}, one.text, use, MapProperties(), problems, error);
    if (!expression) return "refused: " + error.what;
    const Result<Value> value = expression->evaluate(exchange, {env, "orders", "step"});
    return value ? to_json(*value)
                 : std::string(to_string(value.error().kind)) + ": " + value.error().what;
  }

  void check(Value body, std::initializer_list<Case> cases) {
    exchange.message.body = std::move(body);
    for (const Case& one : cases) {
      // The allocator of a sanitizer ends the process instead of returning null.
      if (one.options == little_memory && dlsym(RTLD_DEFAULT, "__sanitizer_get_heap_size"))
        continue;
      const std::string got = outcome(one);
      const bool fails =
          one.expected.starts_with("refused: ") || one.expected.starts_with("data: ");
      if (fails && got.starts_with(one.expected)) continue;
      EXPECT_EQ(got, one.expected) << one.text;
    }
  }

  const ExpressionOptions little_time = {{"maxCpuTime", "100ms"}};
  const ExpressionOptions little_memory = {{"maxMemory", "16MB"}, {"maxCpuTime", "1m"}};
  std::string language;
  ExpressionUse use = ExpressionUse::value;
  Registry registry;
  Diagnostics problems;
  FixedEnv env;
  Exchange exchange;
};

}  // namespace drom::testing
