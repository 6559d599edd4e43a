#include "drom/languages/ref.hpp"

#include "support/language_fixture.hpp"

namespace drom {
namespace {

struct Ref : testing::LanguageTest {
  Ref() : LanguageTest("ref") {}
};

TEST_F(Ref, FindsAnExpressionOfTheProgram) {
  bind_expression(registry, "twice",
                  make_expression([](const Exchange& e) { return *e.message.body.to_int() * 2; }));
  check(4, {{"twice", "8"},
            {"#twice", R"("8")", {{"resultType", "String"}}},
            {"twize", "refused: there is no expression named 'twize'"}});
  language = "simple";
  check(4, {{"${ref:twice} ${function(twice,7)}", R"("8 14")"}});
}

}  // namespace
}  // namespace drom
