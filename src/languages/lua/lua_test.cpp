#include "support/language_fixture.hpp"

namespace drom {
namespace {

struct Lua : testing::LanguageTest {
  Lua() : LanguageTest("lua") {}
};

TEST_F(Lua, EvaluatesExpressionsAndStatements) {
  check(R"({"n":2})",
        {{"json.decode(body).n * properties.n", "10"},
         {"if headers.TENANT then return routeId end", R"("orders")"},
         {"json.encode({b = {}, a = {1, json.null}})", R"("{\"a\":[1,null],\"b\":[]}")"},
         {"os.date('%F %T')", R"("2024-02-29 13:05:09")"},
         {"body + 1", R"("6")", {{"source", "property:n"}, {"resultType", "String"}}},
         {"body.n", "data: lua:1: a string has no field 'n'"},
         {"error('no')", "data: lua:1: no"},
         {"(pcall(json.decode, '{'))", "false"},
         {"if then", "refused: lua:1:"},
         {"headers.a = 1", "data: lua cannot change headers here"}});
}

TEST_F(Lua, ReturnsUntouchedDataAsItWas) {
  check(
      *parse_json(
          R"({"z":1.10,"n":null,"o":{},"l":[null,1],"big":123456789012345678901,"i":9007199254740993})"),
      {{"body.i = body.i + 2 return body",
        R"({"z":1.10,"n":null,"o":{},"l":[null,1],"big":123456789012345678901,"i":9007199254740995})"}});
}

TEST_F(Lua, KeepsTheSpellingOfAMovedDecimalIfAsked) {
  check(*parse_json(R"({"a":10.10})"), {{"{body.a}", "[10.10]"}});
}

TEST_F(Lua, GivesNoValueTheTypeOfAnother) {
  Object row = *parse_json(R"({"a":1.50,"b":1.5})")->as_object();
  row.append("raw", Bytes("hi"));
  row.append("name", "hi");
  check(row, {{"{body.name, body.b}", R"(["hi",1.5])"}});
}

TEST_F(Lua, FindsEachNameHoweverItIsWritten) {
  check("", {{"properties.n + properties['n']", "10"},
             {"properties[('n'):lower()]", "5"},
             {"properties['' .. 'n']", "5"},
             {"properties['\\110']", "5"},
             {"_ENV['prop' .. 'erties'].n", "5"},
             {"headers.TENANT == headers['tenant'] and headers.tenant ~= nil", "true"}});
}

TEST_F(Lua, KeepsOrRefusesTheDigitsOfAMovedFraction) {
  check(*parse_json(R"({"a":2.718281828459045235,"b":1.000000000000000001,"c":0.10000000000000001,
                        "d":0.123456789012345678,"e":0.123456789012345679})"),
        {{"{body.a, body.a * 2, body.c}", "[2.718281828459045235,5.43656365691809,0.1]"},
         {"body.b", "data: lua would round"},
         {"body.d", "data: lua would round"}});
}

TEST_F(Lua, ComparesAndReturnsExactDecimals) {
  check(
      *parse_json(R"({"e":2.718281828459045235})"),
      {{"{decimalAdd(0.1, 0.2) == 0.3, decimalRound(100000, 2, 'up')}", "[true,100000.00]"},
       {"{decimalRound(body.e, 15, 'down'), body.e}", "[2.718281828459045,2.718281828459045235]"},
       {"local x = decimalAdd(9, '1e-20') return {x > 9, x <= 10, x == 9, x == decimalAdd(x, 0), tostring(x)}",
        R"([true,true,false,true,"9.00000000000000000001"])"},
       {"decimalAdd(9, '1e-20') + 1",
        "data: lua:1: attempt to perform arithmetic on a long decimal"},
       {"decimalRound(1, 2)", "data: lua: decimalRound() takes 3 arguments"},
       {"function decimalAdd() return 7 end return decimalAdd()", "7"}});
}

TEST_F(Lua, ReturnsAParsedTimeAsATime) {
  check(Value(), {{"parseTime(2, 'seconds')", "2000", {{"resultType", "long"}}}});
}

TEST_F(Lua, RefusesWhatIsNoValue) {
  check(Value(), {{"{1, a = 2}", "data: lua: a message cannot hold a table whose keys"},
                  {"{1, nil, 3}", "data: lua: a message cannot hold a table whose keys"},
                  {"local t = {} t.t = t return t",
                   "data: lua: a message cannot hold a table that contains itself"},
                  {"1 / 0", "data: lua: a message cannot hold an infinite"},
                  {"pairs", "data: lua: a message cannot hold a function"}});
}

TEST_F(Lua, ReachesNothingOutsideAndKeepsNothing) {
  check(
      Value(),
      {{"io or require or package or debug or load or dofile or loadfile or os.execute or os.getenv or os.exit",
        "null"},
       {"kept = 1 string.kept = 1", "null"},
       {"kept or string.kept", "null"}});
}

TEST_F(Lua, EndsRunawayScriptsAndContinues) {
  check(Value(),
        {{"while true do pcall(function() while true do end end) end",
          "data: lua needs too many steps",
          {{"maxSteps", "1000"}}},
         {"('a'):rep(50):find(('a-'):rep(50) .. 'b')", "data: lua needs more than 100 ms",
          little_time},
         {"table.move({}, 1, 1 << 60, 1)", "data: lua needs more than 100 ms", little_time},
         {"setmetatable({}, {__gc = function() while true do end end})", "data: lua needs",
          little_time},
         {"pcall(string.rep, 'x', 1 << 30)", "data: lua needs more than 16 MiB", little_memory},
         {"1 + 1", "2"}});
}

}  // namespace
}  // namespace drom
