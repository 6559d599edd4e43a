#include "support/language_fixture.hpp"

namespace drom {
namespace {

struct Jq : testing::LanguageTest {
  Jq() : LanguageTest("jq") {}
};

TEST_F(Jq, YieldsNullOneValueOrAList) {
  check(R"({"a":[1,2],"s":"é","p":1.50})",
        {{".s", R"("é")"},
         {".a[]", "[1,2]"},
         {".nope", "null"},
         {"empty", "null"},
         {"{p, n: (.a | add)} # sum", R"({"p":1.5,"n":3})"},
         {".a[0]", R"("1")", {{"resultType", "String"}}},
         {".s.x", "data: jq: Cannot index string"},
         {".s.x", "null", {{"suppressExceptions", "true"}}},
         {R"("no" | halt_error)", "data: jq: no"},
         {"nope(1)", "refused: jq: nope/1 is not defined in line 1"}});
  check(Value(), {{".", "data: jq needs JSON"}});
  check(Bytes("\xEF\xBB\xBF[1]\r\n"), {{".[0]", "1"}});
}

TEST_F(Jq, ReadsTheExchange) {
  check("[1]", {{R"([header("tenant"), property("n"), variable("v"), header("x"; 1), body])",
                 R"(["acme","5",null,"1","[1]"])"},
                {"now | todate", R"("2024-02-29T13:05:09Z")"},
                {". + 1", "6", {{"source", "property:n"}}},
                {".", "data: the source 'header:x' is not set", {{"source", "header:x"}}}});
}

TEST_F(Jq, IsAPredicate) {
  use = ExpressionUse::predicate;
  check("[1,2]",
        {{".[0] == 1", "true"}, {".[0]", "false"}, {".[] > 1", "true"}, {".[] > 2", "false"}});
}

TEST_F(Jq, IsAFunctionOfSimple) {
  language = "simple";
  check(R"({"a":[1,2],"n":3})", {{"${jq(.a | length)}", "2"},
                                 {"${jq(.n-1)} ${jq(.n+1)}", R"("2 4")"},
                                 {"${jq('{n}')}", R"({"n":3})"},
                                 {R"(${jq({n\})})", R"({"n":3})"},
                                 {"${body[a]} ~> ${jq(add)}", "3"},
                                 {"${jq(property:n, . * 2)}", "10"}});
}

TEST_F(Jq, KeepsOrRefusesLargeIntegers) {
  check(R"({"a":9007199254740993,"b":9007199254740992,"c":123456789012345678901234,"n":2})",
        {{"{a, c, n: (.n + 1)}", R"({"a":9007199254740993,"c":123456789012345678901234,"n":3})"},
         {R"~({"\(.a)": (.c | tostring)})~", R"({"9007199254740993":"123456789012345678901234"})"},
         {".a + 1", "data: jq would round"},
         {".a + .b", "data: jq would round"},
         {".a % 10", "data: jq would round"},
         {".a == .b", "data: jq would round"},
         {".a == 9007199254740993", "refused: jq would round"}});
  check("4000000001",
        {{". * .", "data: jq would round"},
         {R"("9007199254740993" | tonumber | tostring)", "data: jq: a number of 2^53"}});
}

TEST_F(Jq, ReachesNothingOutside) {
  check("1", {{"env", "data: jq: the environment"},
              {R"~("\($ENV.HOME)")~", "refused: jq cannot read the environment"},
              {R"("$ENV")", R"("$ENV")"},
              {"input", "data: jq: the environment"},
              {R"(include "a"; .)", "refused: jq: syntax error"}});
}

TEST_F(Jq, EndsRunawayProgramsAndContinues) {
  check(R"({"n":1e15,"m":1000000000})",
        {{"last(range(.n))", "data: jq needs more than 100 ms", little_time},
         {"def f: f; try f",
          "data: jq needs more than 100 ms",
          {{"maxCpuTime", "100ms"}, {"suppressExceptions", "true"}}},
         {R"("x" * .m)", "data: jq needs more than 16 MiB", little_memory},
         {"range(.n)", "data: jq needs more than 16 MiB", little_memory},
         {"reduce range(99) as $i (0; [.])", "data: jq: the result nests deeper"},
         {"1 + 1", "2"}});
}

}  // namespace
}  // namespace drom
