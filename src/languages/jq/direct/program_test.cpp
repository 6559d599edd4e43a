#include "languages/jq/direct/program.hpp"

#include <gtest/gtest.h>

#include "drom/base/json.hpp"

namespace drom::jq::direct {
namespace {

// The outputs as JSON, "declined" for the program, or "gave up" for the input.
std::string verdict(std::string_view text, const Value& input, int64_t steps_max = 2'000'000) {
  const std::optional<Program> program = Program::compile(text);
  if (!program) return "declined";
  const auto ask = [](std::string_view subject, std::string_view) {
    return subject == "header" ? Value(7) : Value();
  };
  const std::optional<List> out = program->outputs(input, ask, steps_max);
  return out ? to_json(*out) : "gave up";
}

Value parcel() {
  return *read_json(R"({"id":9007199254740993,"to":"Zoë","tags":["b","a"],"lines":[
      {"sku":"x","n":2,"kg":1.50},{"sku":"y","n":1,"kg":2.0},{"sku":"x","n":4,"kg":0.25}]})");
}

TEST(JqDirect, RunsEverydayPrograms) {
  for (
      const auto& [text, outputs] : std::initializer_list<std::pair<const char*, const char*>>{
          {"{id, kg: (.lines | map(.n * .kg) | add)}", R"([{"id":9007199254740993,"kg":6}])"},
          {R"~("\(.id) to \(.to[:3] | ascii_upcase)")~", R"(["9007199254740993 to ZOë"])"},
          {".lines[] | select(.n > 1 and .sku != null) | .kg", "[1.50,0.25]"},
          {".lines | map(.n / 2 | . / 2)", "[[0.5,0.25,1]]"},
          {".lines | group_by(.sku) | map({(.[0].sku): length}) | add", R"([{"x":2,"y":1}])"},
          {"reduce .lines[] as {$sku, $n} ({}; .[$sku] += $n)", R"([{"x":6,"y":1}])"},
          {"del(.lines, .id) | .tags |= sort | .a.b //= 1",
           R"([{"to":"Zoë","tags":["a","b"],"a":{"b":1}}])"},
          {R"(.to | tonumber? // "none")", R"(["none"])"},
          {R"(if .nope then 1 elif .tags | index("a") then .tags | join("+") else 3 end)",
           R"(["b+a"])"},
          {R"(header("a"), property("b"), property("b"; 1))", R"(["7",null,"1"])"},
          {R"~(.to | test("^Z.+$"), gsub("[a-z]"; "$"), (.[:1] | test("z"; "i")))~",
           R"([true,"Z$ë",true])"},
          {"def total(f): map(f) | add; def twice($n): 2 * $n; .lines | twice(total(.n))", "[14]"},
          {"def wrap(f): .[0] as $v | f | [., $v]; .tags | wrap(reverse | wrap(1))",
           R"([[[1,"a"],"b"]])"},
          {R"~("AB-12 x" | capture("(?<a>\\w+)-(?<n>\\d+)(?<b>y)?"), [scan("\\d")], [splits("[- ]")])~",
           R"([{"a":"AB","n":"12","b":null},["1","2"],["AB","12","x"]])"},
          {R"~(" \(.to)  x " | gsub("^\\s+|\\s+$"; "") | gsub("(?<w>\\w+)"; "<\(.w)>"))~",
           R"(["<Zoë>  <x>"])"},
          {R"~("2024-02-29T13:05:09Z" | fromdate | ., strftime("%d.%m.%Y %H:%M"))~",
           R"([1709211909,"29.02.2024 13:05"])"},
          {R"(.to | try fromdate catch null)", "[null]"},
          {"{a: 1 + 2, b: .tags.[0] | if . == 1 then 2 end}", R"([{"a":3,"b":"b"}])"},
          {"(.tags[] |= try 2).tags, first(.tags[] | length?)", "[[2,2],1]"},
          {"decimalSum(.lines | map(decimalMultiply(.kg; 0.1))), decimalAdd(.id; 1)",
           "[0.375,9007199254740994]"},
          {".to[]?", "[]"}})
    EXPECT_EQ(verdict(text, parcel()), outputs) << text;
}

TEST(JqDirect, FlattensAnOrder) {
  const Value order = *read_json(
      R"({"id":9007199254740993,"note":null,"paid":false,"tags":[],"lines":[{"sku":"x","kg":1.50}]})");
  const Value large = List(500, parcel().as_object()->find("lines")->as_list()->front());
  for (
      const std::string text :
      {R"([paths(scalars) as $p | {key: ($p | map(tostring) | join(".")), value: getpath($p)}] | from_entries)",
       R"(. as $in | reduce leaf_paths as $p ({}; . + {($p | map(tostring) | join(".")): ($in | getpath($p))}))",
       R"(. as $in | reduce paths(scalars) as $p ({}; .[$p | join(".")] = ($in | getpath($p))))",
       R"([leaf_paths as $p | {($p | join(".")): getpath($p)}] | add)"}) {
    EXPECT_EQ(verdict(text, order),
              R"([{"id":9007199254740993,"lines.0.sku":"x","lines.0.kg":1.50}])")
        << text;
    EXPECT_EQ(verdict(text + " | length", large), "[1500]") << text;
  }
}

TEST(JqDirect, FindsAndDeletesPaths) {
  const Value input = *read_json(R"([1,{"a":null},3])");
  for (const auto& [text, outputs] : std::initializer_list<std::pair<const char*, const char*>>{
           {"paths(numbers, . == 3)", "[[0],[2],[2]]"},
           {"paths(arrays), (1 | leaf_paths)", "[]"},
           {"paths(.a)", "gave up"},
           {"delpaths([paths(. == null)])", "[[1,{},3]]"},
           {R"(delpaths([[0], [1, "a"], [2], [0], [7, 1]]))", "[[{}]]"},
           {"delpaths([[-2]], [[0], []])", "[[1,3],null]"},
           {"delpaths([[-1], [0]])", "gave up"},
           {"delpaths([[{start: 0, end: 1}]])", "gave up"},
           {"delpaths([[0, 0]])", "gave up"},
           {"delpaths([[], 0])", "gave up"},
           {"delpaths(0)", "gave up"}})
    EXPECT_EQ(verdict(text, input), outputs) << text;
}

TEST(JqDirect, DeclinesWhatSomeLibjqRefusesOrReadsDifferently) {
  for (const char* const text : {"",
                                 ".e1",
                                 ".a?//1",
                                 "1 / 0",
                                 "{(1): 2}",
                                 "$ENV",
                                 "$x",
                                 "(1 as $x | 2), $x",
                                 "reduce . as $x ($x; 1)",
                                 "1 + 2 as $x | 3",
                                 "8 / -2 / 2",
                                 "1 < 2 < 3",
                                 "9007199254740993",
                                 "def f: f; 1",
                                 "(def f: 1; 2), f",
                                 "def format(f): 1; \"\\(2)\"",
                                 "length(1)",
                                 "\"\\ud83d\"",
                                 "\"a",
                                 "1 # a \\\n + 1",
                                 "@nope \"a\"",
                                 "env",
                                 R"~(test("(a*)+"))~",
                                 R"~(test("[[:punct:]]"))~",
                                 R"~(test("a"; "x"))~",
                                 "(.a)?.b"})
    EXPECT_EQ(verdict(text, parcel()), "declined") << text;
  EXPECT_EQ(verdict(std::string(5000, '[') + std::string(5000, ']'), 1), "declined");
}

TEST(JqDirect, SaysWhatItLacks) {
  std::string doubling = "def f: [.];";
  for (int i = 0; i < 40; ++i) doubling += "def f(g): g | g; def h: f; def f: f(h);";
  for (const auto& [text, reason] : std::initializer_list<std::pair<std::string, const char*>>{
           {".a | transpose", "it lacks transpose/0"},
           {R"~(test("(?=a)"))~", "it lacks test/1 for this pattern or these flags"},
           {"def f: .[] | f; f", "f calls itself"},
           {"1 + 2 as $x | 3", "it does not read what stands at 'as $x | 3'"},
           {doubling + "f", "the program is too large for it"}}) {
    std::string why;
    EXPECT_FALSE(Program::compile(text, &why)) << text;
    EXPECT_EQ(why, reason);
  }
}

TEST(JqDirect, LeavesErrorsAndDoubtsToLibjq) {
  for (const char* const text :
       {".to.x", "1, error", R"~("😀" | test("\\w"))~", R"~(.to | gsub("a*"; ""))~",
        R"~("aa" | gsub("^a"; ""))~", "try .to.x catch .", R"~(0 | strftime("%Z"))~",
        R"~("2023-02-30T00:00:00Z" | fromdate)~", "[limit(0; 1, 2)]",
        "try .nope catch 1 | ascii_downcase", ".id + 1", "(.id + 1)?", ".id | type",
        "1.50 | tostring", "0 * -1 | tostring", ".tags[] |= empty", "((1, 2)? | .a)?",
        "reduce 1 as $x (0; empty)", "94906267 * 94906267"})
    EXPECT_EQ(verdict(text, parcel()), "gave up") << text;
}

TEST(JqDirect, SeesRowsAsLibjqDoes) {
  Object row;
  row.ignore_case();
  row.append("ID", 1);
  row.append("blob", Bytes("\x01"));
  EXPECT_EQ(verdict(".id, .", row), R"([null,{"ID":1,"blob":"AQ=="}])");
  for (int i = 0; i < 50; ++i) row.append("c" + std::to_string(i), i);
  EXPECT_EQ(verdict(".id, .C7, .c7, (.id = 2 | .ID)", row), "[null,null,7,1]");
}

TEST(JqDirect, GivesUpBeforeTimeMemoryOrStackRunOut) {
  for (const char* const text :
       {"range(.) | empty", "[range(.)]", R"~([range(99) | "a"] | add + "!" | test("^(a+)+$"))~",
        "reduce range(.) as $i (0; [.]) | 1", "reduce range(.) as $i (0; {a: .}) | 1",
        "reduce range(.) as $i ({}; .a = .) | 1", "reduce range(99) as $i (\"x\"; . + .) | 1",
        "reduce range(60) as $i (0; [., .])", "reduce range(40) as $i (0; [., .]) | . == ., tojson",
        ". as $n | null | .[$n] = 1", "reduce range(.) as $i ({}; . + {a: .}) | 1",
        "reduce range(.) as $i (0; . |= [.]) | 1", "[0] | .[range(5000) * 0] |= [.] | 1",
        "null | setpath([range(5000) * 0]; 1) | 1"})
    EXPECT_EQ(verdict(text, 900'000'000), "gave up") << text;
  Value deep;
  for (int i = 0; i < 500; ++i) deep = List{deep};
  for (const char* const text :
       {".", "[..] | 1", "flatten", ". == .", "walk(.) | 1", "[paths] | 1", "[leaf_paths] | 1"})
    EXPECT_EQ(verdict(text, deep), "gave up") << text;
}

TEST(JqDirect, HasABudgetThatGrowsWithTheInput) {
  const Value many = List(30'000, 1);
  EXPECT_EQ(verdict("map(. + 1) | add", many), "[60000]");
  EXPECT_EQ(verdict("reduce .[] as $x ([]; . + [$x]) | length", many), "[30000]");
  EXPECT_EQ(verdict("map(. + 1) | add", many, 50'000), "gave up");
  EXPECT_EQ(verdict("[range(30000) | . + 1 + 1 + 1] | add", 1), "gave up");
}

}  // namespace
}  // namespace drom::jq::direct
