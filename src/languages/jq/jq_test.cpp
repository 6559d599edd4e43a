#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>

#include "languages/jq/interpreter.hpp"
#include "support/language_fixture.hpp"

namespace drom {
namespace {

struct Jq : testing::LanguageTest {
  Jq() : LanguageTest("jq") {}
};

// The name in parentheses, and the parent.
std::pair<std::string, int> process_facts(const std::filesystem::path& folder) {
  std::string number, name, state;
  int parent = 0;
  std::ifstream(folder / "stat") >> number >> name >> state >> parent;
  return {name, parent};
}

// The processes for jq that descend from this one.
std::set<std::string> jq_processes() {
  std::set<std::string> out;
  for (const auto& entry : std::filesystem::directory_iterator("/proc")) {
    auto [name, parent] = process_facts(entry.path());
    if (name != "(drom-jq)") continue;
    while (parent > 0 && parent != getpid())
      parent = process_facts("/proc/" + std::to_string(parent)).second;
    if (parent > 0) out.insert(entry.path().string());
  }
  return out;
}

// The lookahead sends the second of each pair to libjq.
TEST_F(Jq, EncodesBytesOnce) {
  Object upload;
  upload.append("binary", Bytes("\x89PNG\xFF"));
  upload.append("marked", Bytes::received(Bytes("\xEF\xBB\xBFtea")));
  check(upload,
        {{"map(@base64)", R"(["iVBOR/8=","77u/dGVh"])"},
         {R"jq(map(@base64) | select("a" | test("(?=a)")))jq", R"(["iVBOR/8=","77u/dGVh"])"}});
  check(Bytes("\x89PNG\xFF"), {{"body | @base64", R"("iVBOR/8=")"}});
}

TEST_F(Jq, ReadsAnyBodyIfItDoesNotReadItsInput) {
  check("GET /a", {{R"({method: (body | split(" ")[0]), n: propertyValue("n")})",
                    R"({"method":"GET","n":5})"},
                   {R"jq(body | capture("(?<=T )(?<path>.*)"))jq", R"({"path":"/a"})"},
                   {"{body: body, id}", "data: "},
                   {"body as $text | .", "data: "}});
}

TEST_F(Jq, KeepsALongNumberThatItReadsFromAText) {
  check(R"({"order":"{\"id\":820982911946154509}","id":"9007199254740993"})",
        {{"(.order | fromjson) + {n: 1}", R"({"id":820982911946154509,"n":1})"},
         {"[.order | fromjson?]", R"([{"id":820982911946154509}])"},
         {".id | tonumber", "9007199254740993"},
         {".id | tonumber + 2", "data: jq would round"},
         {"123456789 * 123456789 | tostring | tonumber", "data: jq"}});
}

TEST_F(Jq, KeepsTheSpellingOfDecimals) {
  check(R"({"a":10.10,"b":0.00001})",
        {{"[.a, .b]", "[10.10,0.00001]"},
         {R"jq([.a, .b] | select("a" | test("(?=a)")))jq", "[10.10,0.00001]"}});
}

TEST_F(Jq, GivesNoNumberTheSpellingOfAnother) {
  check(R"({"n":10,"a":10.00,"b":1.5,"c":1.50})", {{"[.n, .b, pow(2; 1)]", "[10,1.5,2]"}});
}

TEST_F(Jq, YieldsNullOneValueOrAList) {
  check(R"({"a":[1,2],"s":"é","p":1.50})",
        {{".s", R"("é")"},
         {".a[]", "[1,2]"},
         {".nope", "null"},
         {"empty", "null"},
         {"{p, n: (.a | add)} # sum", R"({"p":1.50,"n":3})"},
         {".a[0]", R"("1")", {{"resultType", "String"}}},
         {".s.x", "data: jq: Cannot index string"},
         {".s.x", "null", {{"suppressExceptions", "true"}}},
         {R"("no" | halt_error)", "data: jq: no"},
         {"nope(1)", "refused: jq: nope/1 is not defined in line 1"}});
  check(Value(), {{".", "data: jq needs JSON"}});
  check("1\n2", {{".", "data: not valid JSON: something follows"}});
  check(Bytes("\xEF\xBB\xBF[1]\r\n"), {{".[0]", "1"}});
}

TEST_F(Jq, ReadsTheExchange) {
  check("[1]", {{R"([header("tenant"), property("n"), variable("v"), header("x"; 1), body])",
                 R"(["acme","5",null,"1","[1]"])"},
                {"now | todate", R"("2024-02-29T13:05:09Z")"},
                {". + 1", "6", {{"source", "property:n"}}},
                {".", "data: the source 'header:x' is not set", {{"source", "header:x"}}}});
}

TEST_F(Jq, StartsItsChildOnlyForWhatTheEngineCannotDo) {
  const std::set<std::string> earlier = jq_processes();
  const auto has_child = [&] { return !std::ranges::includes(earlier, jq_processes()); };
  check(R"({"a":[1,2]})",
        {{R"({sum: (.a | add), of: header("tenant")})", R"({"sum":3,"of":"acme"})"}});
  EXPECT_FALSE(has_child());
  check(R"({"a":[1,"x"]})",
        {{".a | add", R"(data: jq: number (1) and string ("x") cannot be added)"}});
  EXPECT_TRUE(has_child());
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
         {".a == .b", "false"},
         {R"((.a | tostring) == "9007199254740993")", "true"},
         {".a - .b", "data: jq would round"},
         {".a | length", "data: jq would round"},
         {".a == 9007199254740993", "refused: jq would round"}});
  check("4000000001", {{". * .", "data: jq would round"},
                       {R"("9007199254740993" | tonumber | tostring)", R"("9007199254740993")"}});
}

TEST_F(Jq, SortsAndWritesLongIds) {
  check(
      R"([{"id":1000000000000000001},{"id":999999999999999999},{"id":7},{"id":1000000000000000000}])",
      {{"sort_by(.id) | map(.id)",
        "[7,999999999999999999,1000000000000000000,1000000000000000001]"},
       {"unique_by(.id) | length", "4"},
       {"max_by(.id) | tojson", R"("{\"id\":1000000000000000001}")"},
       {R"([.[0].id, "a", .[2].id] | @csv, @tsv, @sh, join("\""))",
        R"(["1000000000000000001,\"a\",7","1000000000000000001\ta\t7","1000000000000000001 'a' 7",)"
        R"("1000000000000000001\"a\"7"])"},
       {".[1].id | @base64 | @base64d", R"("999999999999999999")"}});
  check("[-9007199254740993,-9007199254740992,-9007199254740995]",
        {{"sort", "[-9007199254740995,-9007199254740993,-9007199254740992]"}});
  check(R"([9007199254740993,"\ufdd0,1\ufdd0"])", {{"tojson", "data: jq would round"}});
}

TEST_F(Jq, KeepsTheDigitsOfLongFractions) {
  check(
      R"({"a":2.718281828459045235,"b":1.000000000000000001,"c":1e-400,"n":1})",
      {{"{a, b, c, n, m: 1}",
        R"({"a":2.718281828459045235,"b":1.000000000000000001,"c":1e-400,"n":1,"m":1})"},
       {R"~("\(.a) and \(.b), \(.n)")~", R"("2.718281828459045235 and 1.000000000000000001, 1")"},
       {"[.a, .b] | @csv, tojson",
        R"(["2.718281828459045235,1.000000000000000001","[2.718281828459045235,1.000000000000000001]"])"},
       {R"~(select(.a < 3) | [.a * 2, "\(.a * 2)", (.a | floor), .a])~",
        R"([5.43656365691809,"5.43656365691809",2,2.718281828459045235])"},
       {".b > .n", "data: jq would round"},
       {".b - .n", "data: jq would round"}});
  check("0.29999999999999999", {{".", "0.29999999999999999"}, {". == 0.3", "true"}});
  check("[0.100000000000000002,0.100000000000000001]",
        {{"sort", "[0.100000000000000001,0.100000000000000002]"},
         {"unique", "data: jq would round"}});
  check(R"({"text":"0.123456789012345678","json":"[0.123456789012345678,null]"})",
        {{".text | tonumber", "0.123456789012345678"},
         {".json | fromjson", "[0.123456789012345678,null]"}});
}

TEST_F(Jq, HasPickAndAbsInEveryVersion) {
  check(R"({"a":{"b":-2,"c":1},"d":3})",
        {{"pick(.a.b)", R"({"a":{"b":-2}})"}, {".a.b | abs", "2"}});
}

TEST_F(Jq, ReadsNewerSyntaxInEveryVersion) {
  // The second start leaves the program to libjq.
  for (const std::string start : {"", "def r: r; "})
    for (const auto& [text, output] : std::initializer_list<std::pair<const char*, const char*>>{
             {"[.a[] | if . == 1 then 0 elif . == 5 then 6 end]", "[0,2]"},
             {"if .end then (if .no then 1 end).end else 2 end", "3"},
             {R"~(.a.[0], ."a".[1], "\(.a?.[0]).[0] if {a: end")~", R"([1,2,"1.[0] if {a: end"])"},
             {"{end: .end + 1, if: if .no then 1, 2 else 3 end # a, b}\n, b: .no // 5 | -.}",
              R"({"end":4,"if":3,"b":-5})"},
             {". as {a: [$x], $a} | {$x, y: {z: $x * 2}, (.a | tojson): $a[1:]}",
              R"({"x":1,"y":{"z":2},"[1,2]":[2]})"},
             {"{a: 1 + 1,\nb: }", "refused: jq: syntax error, unexpected '}' in line 2"}})
      check(R"({"a":[1,2],"end":3})", {{start + text, output}});
  if (!jq::is_old_library()) return;  // from 1.8 on, a field can follow `end`
  for (const std::string start : {"", "def r: r; "})
    check(R"({"end":3})",
          {{start + "if .end then if .no then 1 end.end else 2 end", "refused: jq: syntax error"}});
}

TEST_F(Jq, NamesItsVersionInASyntaxError) {
  ExpressionError error;
  EXPECT_FALSE(registry.languages().compile({"jq", "", {}, nullptr, {}}, "if", use,
                                            testing::MapProperties(), problems, error));
  EXPECT_TRUE(error.hint.starts_with("this is jq 1.")) << error.hint;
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
