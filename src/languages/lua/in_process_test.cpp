// The two ways to run a script, against each other.
#include "languages/lua/in_process.hpp"

#include <gtest/gtest.h>

#include <random>

#include "base/value_wire.hpp"
#include "drom/base/json.hpp"
#include "languages/lua/interpreter.hpp"

namespace drom::lua {
namespace {

struct LuaInProcess : ::testing::Test {
  static std::string shown(const Result<Value>& reply) {
    if (!reply) return "error " + reply.error().message();
    std::string out = to_json(*reply);
    append_wire(out, *reply);  // the kinds
    return out;
  }
  Result<Value> in_child(const std::string& text, bool script, int64_t steps = kSteps) {
    return child.call({text, steps, script}, {milliseconds(60'000), 1 << 30}, ask);
  }
  // Runs twice, so that a leftover would show.
  void expect_same(const std::string& text) {
    const InProcess program(text, kSteps, milliseconds(60'000));
    for (const bool script : {false, true}) {
      const std::string expected = shown(in_child(text, script));
      EXPECT_EQ(shown(stays(program, script).value_or(Value("gave up"))), expected) << text;
      EXPECT_EQ(shown(stays(program, script).value_or(Value("gave up"))), expected) << text;
    }
  }
  // A busy machine can exhaust the time.
  std::optional<Result<Value>> stays(const InProcess& program, bool script) const {
    for (int tries = 0; tries < 20; ++tries)
      if (auto reply = program.run(script, ask)) return reply;
    return std::nullopt;
  }

  static constexpr int64_t kSteps = 20'000'000;
  Value body = *parse_json(R"({"id":7,"who":" Ada Byron ","none":null,"empty":{},"price":1.10,
      "long":2.718281828459045235,"big":123456789012345678901,"tags":["b",null,"a"],
      "items":[{"n":2,"price":5},{"n":1,"price":0.5},{"n":3,"price":4}]})");
  Sandbox::Ask ask = [this](std::string_view subject, std::string_view) -> Value {
    if (subject == "input") return body;
    if (subject == "now" || subject == "random") return int64_t{1'709'211'909'042};
    if (subject == "variable") return 4;
    return *parse_json(R"({"Tenant":"acme","n":5})");
  };
  Sandbox child{"lua", make_interpreter};
};

TEST_F(LuaInProcess, RepliesAsTheChildDoes) {
  for (
      const char* const text : {
          "body",
          "{parseTime('2026-03-05', 'iso', 'Asia/Tokyo'), decimalAdd(body.long, 1), decimalAdd(body.price, 1)}",
          "{body.long, body.big, body.empty, body.tags}",
          "local t = 0 for _, i in ipairs(body.items) do t = t + i.n * i.price end return t",
          "body.id = body.id + 1 headers.TENANT = nil properties.x = {1} variables.y = 1.0",
          "variables['global:n'] = variables['global:n'] + 1",
          "body.tags[2] = nil return #body.tags",
          "json.encode(json.decode('{\"b\":1.50,\"a\":{}}'))",
          "json.decode('{')",
          "body.who:match('^%s*(.-)%s*$')",
          "{body.who:gsub('[a-z]+', string.upper)}",
          "local t = {} for w in body.who:gmatch('%a+') do table.insert(t, 1, w) end return t",
          "{body.who:find('.', 1, true), body.who:rep(2, '-'), table.unpack(body.tags, 1, 1)}",
          "table.sort(body.items, function(a, b) return a.n < b.n end) return body.items",
          "local t = {'b', 'a'} table.sort(t) return table.concat(table.move(t, 1, 2, 2), ',')",
          "{os.date('%F %T %z'), os.date('*t').hour, os.date('!%j', 86400), os.time()}",
          "{math.random(1000), math.random()}",
          "body.who:find('[')",
          "('x'):rep({})",
          "select(2, pcall(table.insert, nil, 1))",
          "os.date('%Q')",
          "error({code = 1})",
          "local function f() return 1 + select(2, pcall(f)) end return (pcall(f))",
          "setmetatable({}, {__index = function(_, k) return k end}).x",
      })
    expect_same(text);
}

TEST_F(LuaInProcess, RepliesAsTheChildDoesToMixedStatements) {
  const std::vector<std::string> places = {
      "body.id",        "body.items[2]", "body.tags[4]", "body.empty.x", "headers.n",
      "headers.tenant", "properties.n",  "variables.v",  "kept",         "body.items[1].n"};
  const std::vector<std::string> values = {"nil",
                                           "{}",
                                           "1.0",
                                           "body.long",
                                           "body.tags",
                                           "kept",
                                           "json.null",
                                           "body.empty",
                                           "'\\xff'",
                                           "json.encode(body)",
                                           "#body.items + 1",
                                           "body",
                                           "headers.N",
                                           "body.price",
                                           "body.who:lower():gsub('%s', '')"};
  std::mt19937 random(15);
  for (int round = 0; round < 100; ++round) {
    std::string text;
    for (int i = 0; i < 3; ++i) {
      text += places[random() % places.size()] + " = ";
      text += values[random() % values.size()] + "; ";
    }
    expect_same(text + "return " + values[random() % values.size()]);
  }
}

TEST_F(LuaInProcess, KeepsNothingBetweenRuns) {
  const InProcess program(R"(
      local seen = kept or string.kept or json.kept or getmetatable('').kept or not table.pack
      kept, string.kept, json.kept, getmetatable('').kept, table.pack = 1, 1, 1, 1, nil
      if body.id == 0 then while true do end end
      return seen)",
                          kSteps);
  for (const int id : {1, 1, 0, 1}) {
    body.object().set("id", id);
    const auto reply = id == 0 ? program.run(false, ask) : stays(program, false);
    EXPECT_EQ(reply ? to_json(**reply) : "gave up", id == 0 ? "gave up" : "[false]");
  }
}

TEST_F(LuaInProcess, GivesUpWhatItCannotBound) {
  for (const char* const text : {
           "while true do pcall(function() while true do end end) end",
           "pcall(string.rep, 'xy', 1 << 30)",
           "(''):rep(1 << 60)",
           "local s = 'x' while true do s = s .. s end",
           "local function f() return 1 + f() end return f()",
           "('a'):rep(50):find(('a-'):rep(50) .. 'b')",
           "('a'):rep(50):gsub(('[]a]?'):rep(50) .. 'b', '')",
           "('a'):rep(99999):find(('a'):rep(50000) .. 'b', 1, true)",
           "table.move({}, 1, 1 << 60, 1)",
           "table.move({}, math.mininteger + 2, 0, 1)",
           "table.insert(setmetatable({}, {__len = function() return 1 << 60 end}), 1, 1)",
           "local t = {} for i = 1, 9999 do t[i] = t[1] or ('x'):rep(99999) end table.sort(t)",
           "local t = {} for i = 1, 60 do t = {t, t} end return t",
           "local t = {} t.__call = t return setmetatable(t, t)()",
           "setmetatable({}, {__gc = function() end})",
           "os.time({year = 2024, month = 1, day = 1})",
           "os.date('%Z')",
       })
    EXPECT_FALSE(InProcess(text, kSteps).run(false, ask)) << text;
  body = std::string(3'000'000, 'x');
  EXPECT_FALSE(InProcess("#body", kSteps).run(false, ask));
}

TEST_F(LuaInProcess, NeverAllowsMoreStepsThanTheChild) {
  const std::string text = "local n = body.id for i = 1, 100 do n = n + i end return n";
  size_t finished = 0;
  for (int64_t steps = 1; steps < 500; steps += 7) {
    if (!InProcess(text, steps).run(false, ask)) continue;
    ++finished;
    EXPECT_TRUE(in_child(text, false, steps).ok()) << steps;
  }
  EXPECT_GT(finished, 0U);
}

}  // namespace
}  // namespace drom::lua
