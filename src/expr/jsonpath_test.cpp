#include "expr/jsonpath.hpp"

#include <gtest/gtest.h>

#include "drom/base/json.hpp"
#include "support/eval_env.hpp"

namespace drom::expr {
namespace {

constexpr std::string_view kStore = R"({
  "store": {
    "book": [
      {"category": "reference", "title": "Sayings", "price": 8.95},
      {"category": "fiction", "title": "Sword", "price": 12.99},
      {"category": "fiction", "title": "Moby Dick", "isbn": "0-553", "price": 8.99},
      {"category": "fiction", "title": "Rings", "isbn": "0-395", "price": 22.99}
    ],
    "bicycle": {"color": "red", "price": 19.95}
  },
  "expensive": 10, "tags": ["a", "b"], "a b": 1, "none": null
})";

// The result as JSON, or the error with its place.
std::string select(std::string_view path, std::string_view document = kStore) {
  JsonPathError problem;
  const std::optional<JsonPath> parsed = JsonPath::parse(path, problem);
  if (!parsed) return std::to_string(problem.offset) + ": " + problem.what;
  const Result<Value> found = parsed->evaluate(*parse_json(document));
  return found ? to_json(*found) : "failed: " + found.error().what;
}

struct Case {
  std::string_view path, expected;
};

void expect(std::initializer_list<Case> cases) {
  for (const Case& c : cases) EXPECT_EQ(select(c.path), c.expected) << c.path;
}

TEST(JsonPath, DefinitePathsGiveTheirValueOrNull) {
  expect({{"$.expensive", "10"},
          {"expensive", "10"},
          {"@.expensive", "10"},
          {"$.store.book[0].title", R"("Sayings")"},
          {"$['store']['book'][-1]['title']", R"("Rings")"},
          {"$[\"a b\"]", "1"},
          {"$.store.book[9]", "null"},
          {"$.store.absent.deeper", "null"},
          {"$.none", "null"},
          {"$.tags", R"(["a","b"])"}});
}

TEST(JsonPath, WhatIsAbsentCanBeAnError) {
  const Value document = *parse_json(kStore);
  const auto missing = [&](std::string_view path) {
    JsonPathError problem;
    const Result<Value> found =
        JsonPath::parse(path, problem)->evaluate(document, JsonPath::Missing::fails);
    return found ? to_json(*found) : found.error().what;
  };
  EXPECT_EQ(missing("$.nope"), "'$.nope' leads nowhere: there is no 'nope'");
  EXPECT_EQ(missing("$.store.nope.x"), "'$.store.nope.x' leads nowhere: there is no 'nope'");
  EXPECT_EQ(missing("$.store.nope[*]"), "'$.store.nope[*]' leads nowhere: there is no 'nope'");
  EXPECT_EQ(missing("$.tags[7]"), "'$.tags[7]' leads nowhere: there is no [7]");
  EXPECT_EQ(missing("$.store[0]"), "'$.store[0]' leads nowhere: there is no [0]");
  EXPECT_EQ(missing("$.expensive[?(@.x)]"), "'$.expensive[?(@.x)]' leads nowhere");
  EXPECT_EQ(missing("$.none"), "null");
  EXPECT_EQ(missing("$..nope"), "[]");
  EXPECT_EQ(missing("$.store.book[*].isbn"), R"(["0-553","0-395"])");
}

TEST(JsonPath, OtherPathsGiveLists) {
  expect({{"$.store.book[*].price", "[8.95,12.99,8.99,22.99]"},
          {"$..price", "[8.95,12.99,8.99,22.99,19.95]"},
          {"$.store.bicycle.*", R"(["red",19.95])"},
          {"$.store.book[1:3].title", R"(["Sword","Moby Dick"])"},
          {"$.store.book[-2:].price", "[8.99,22.99]"},
          {"$.store.book[::2].price", "[8.95,8.99]"},
          {"$.store.book[::-1].price", "[22.99,8.99,12.99,8.95]"},
          {"$.store.book[0,3].price", "[8.95,22.99]"},
          {"$.absent[*]", "[]"},
          {"$..book[0].title", R"(["Sayings"])"}});
}

TEST(JsonPath, SeveralNamesAtTheEndMakeOneObject) {
  expect(
      {{"$.store.bicycle['color','price']", R"({"color":"red","price":19.95})"},
       {"$.store.bicycle['color','none']", R"({"color":"red"})"},
       {"$.store.book[2,3]['isbn','price']",
        R"([{"isbn":"0-553","price":8.99},{"isbn":"0-395","price":22.99}])"},
       {"$..['isbn','price']", R"([{"isbn":"0-553","price":8.99},{"isbn":"0-395","price":22.99}])"},
       {"$.store['book','bicycle'].color", R"(["red"])"}});
}

TEST(JsonPath, Filters) {
  expect({{"$.store.book[?(@.price < 10)].title", R"(["Sayings","Moby Dick"])"},
          {"$.store.book[?@.price < 10 && @.category == 'fiction'].title", R"(["Moby Dick"])"},
          {"$.store.book[?(@.isbn)].price", "[8.99,22.99]"},
          {"$.store.book[?(!@.isbn)].price", "[8.95,12.99]"},
          {"$.store.book[?(@.price > $.expensive || @.title == \"Sayings\")].price",
           "[8.95,12.99,22.99]"},
          {"$.store.book[?((@.price < 9 || @.price > 20) && @.isbn)].price", "[8.99,22.99]"},
          {"$.store.book[?(@.title =~ /m.*k/i)].price", "[8.99]"},
          {"$.store.book[?(@.title =~ /ing/)].price", "[]"},
          {"$.store.book[?(@.category in ['reference','x'])].price", "[8.95]"},
          {"$.store.book[?(@.category NIN ['reference','x'])].price", "[12.99,8.99,22.99]"},
          {"$.store.book[?(@.isbn nin ['0-553'])].price", "[8.95,12.99,22.99]"},
          {"$.store.book[?(@.title contains 'Dick')].price", "[8.99]"},
          {"$.store.book[?(@.title size 5)].price", "[12.99,22.99]"},
          {"$.store.book[?length(@.title) > 6].price", "[8.95,8.99]"},
          {"$.store.book[?match(@.isbn, '0-5.*')].price", "[8.99]"},
          {"$.store.book[?search(@.title, 'ing')].price", "[8.95,22.99]"},
          {"$.store[?count(@.*) == 2].bicycle.color", R"(["red"])"},
          {"$.store.book[?(@.isbn == null)]", "[]"},
          {"$.store.book[?(@.isbn != '0-553')].price", "[8.95,12.99,22.99]"},
          {"$.tags[?(@ == 'a')]", R"(["a"])"}});
}

TEST(JsonPath, ValueTakesTheOnlyMatch) {
  const std::string_view items = R"([{"a":{"c":1}},{"c":1,"a":{"c":1}},{"c":[1]},{}])";
  EXPECT_EQ(select("$[?value(@..c) == 1]", items), R"([{"a":{"c":1}}])");
  EXPECT_EQ(select("$[?value(@..c) == [1]]", items), R"([{"c":[1]}])");
  EXPECT_EQ(select("$[?value(@.c) == [1]]", items), R"([{"c":[1]}])");
}

TEST(JsonPath, BlanksMayPrecedeASegment) {
  expect({{"$ .store\n\t.book [0] ['title']", R"("Sayings")"},
          {"$.store.book[?(@ .price in [8.95])] .title", R"(["Sayings"])"}});
}

TEST(JsonPath, MixedSelectorsTakeWhatFits) {
  expect({{"$[0,'expensive']", "[10]"}, {"$.tags['x',1]", R"(["b"])"}});
}

TEST(JsonPath, FunctionsOfAFilterFollowTheStandard) {
  const std::string_view rows = R"([{"n":1,"x":"a$","y":"^a"},{"n":2,"x":"7"},{"n":3}])";
  EXPECT_EQ(select("$[?count(@['x','y']) == 2].n", rows), "[1]");
  EXPECT_EQ(select("$[?value(@['x','y']) == '7'].n", rows), "[2]");
  EXPECT_EQ(select("$[?length(@.x) == length(@.y)].n", rows), "[1,3]");
  EXPECT_EQ(select("$[?@.x == @.y].n", rows), "[]");
  EXPECT_EQ(select("$[?search(@.x, @.none) || match(@.x, 7)].n", rows), "[]");
  EXPECT_EQ(select("$[?count(1) == 1]"), "10: count() and value() take a path without a function");
}

TEST(JsonPath, MatchAndSearchRefuseAnchors) {
  const std::string_view rows = R"([{"x":"a$","y":"^a"}])";
  EXPECT_EQ(select("$[?match(@.x, '[^b][$^]')].x", rows), R"(["a$"])");
  EXPECT_EQ(select(R"($[?search(@.y, '\\^')].x)", rows), R"(["a$"])");
  EXPECT_EQ(select("$[?search(@.x, 'a$')]"), "19: ^ and $ are no anchors in match() and search()");
  EXPECT_EQ(select("$[?search(@.x, @.y)]", rows),
            "failed: ^ and $ are no anchors in match() and search()");
}

TEST(JsonPath, ReadsUnicodeEscapes) {
  EXPECT_EQ(select(R"($['\u00E9t\ud83d\ude00'])", "{\"\u00e9t\U0001F600\":1}"), "1");
  for (const char* path : {R"($['\ud83d'])", R"($['\ude00\ude00'])", R"($['\u12'])", R"($['\u)"})
    EXPECT_EQ(select(path), "4: the escape names no character");
}

TEST(JsonPath, AFilterAsksAnObjectForItsOwnMembers) {
  const std::string_view order = R"({"total":150,"name":"Ada","o":{"total":50},"p":{"total":500}})";
  const auto found = [&](std::string_view path) { return select(path, order); };
  EXPECT_EQ(found("$[?(@.total > 100)].name"), R"(["Ada"])");
  EXPECT_EQ(found("$[?(@.total > 200)]"), "[]");
  EXPECT_EQ(found("$.o[?(@.total > 10)]"), R"([{"total":50}])");
  EXPECT_EQ(found("$.*[?(@.total > 100)]"), R"([{"total":500}])");
  EXPECT_EQ(found("$..[?(@.total > 100)].total"), "[150,500]");
}

TEST(JsonPath, NumbersEqualQuotedNumbers) {
  const std::string_view rows = R"([{"a":1,"b":"1.50"},{"a":"1","b":1.5},{"a":2},{"a":null},{}])";
  const auto found = [&](std::string_view filter) {
    return select("$[?(" + std::string(filter) + ")].a", rows);
  };
  EXPECT_EQ(found("@.a == 1"), R"([1,"1"])");
  EXPECT_EQ(found("@.a == '1'"), R"([1,"1"])");
  EXPECT_EQ(found("@.a === 1"), "[1]");
  EXPECT_EQ(found("@.a !== 1"), R"(["1",2,null])");
  EXPECT_EQ(found("@.a == '1.0'"), "[1]");
  EXPECT_EQ(found("@.b == 1.5"), R"(["1"])");
  EXPECT_EQ(found("1.5 == @.b"), R"([1,"1"])");
  EXPECT_EQ(found("@.a in ['1']"), R"([1,"1"])");
  EXPECT_EQ(found("@.a >= 1"), "[1,2]");
  EXPECT_EQ(found("@.a > '0'"), R"(["1"])");
  EXPECT_EQ(found("@.a == null"), "[null]");
  EXPECT_EQ(found("@.a != 1"), "[2,null]");
}

TEST(JsonPath, FunctionsAtTheEnd) {
  expect({{"$.store.book.length()", "4"},
          {"$..book.length()", "4"},
          {"$.store.book[*].length()", "[3,3,4,4]"},
          {"$.store.bicycle.keys()", R"(["color","price"])"},
          {"$.store.bicycle.color.length()", "null"},
          {"$..price.min()", "8.95"},
          {"$..price.max()", "22.99"},
          {"$.store.book[*].price.max()", "22.99"},
          {"$.sum($..price)", "73.87"},
          {"$.sum(1,2)", "3.0"},
          {"$.avg(1, $.expensive)", "5.5"},
          {"$.max($.expensive,7)", "10"},
          {"$.tags.concat('c')", R"("abc")"},
          {"$.tags.append('c')", R"(["a","b","c"])"},
          {"$.tags.index(-1)", R"("b")"},
          {"$.tags.first()", R"("a")"},
          {"$.expensive.length()", "null"}});
}

TEST(JsonPath, NumbersKeepTheirDigits) {
  const std::string_view document =
      R"([{"id":9007199254740993},{"id":12345678901234567890},{"id":1.10}])";
  EXPECT_EQ(select("$[*].id", document), "[9007199254740993,12345678901234567890,1.10]");
  EXPECT_EQ(select("$[?(@.id == 9007199254740992)]", document), "[]");
  EXPECT_EQ(select("$[?(@.id > 12345678901234567889)].id", document), "[12345678901234567890]");
  EXPECT_EQ(select("$[?(@.id == 1.1)].id", document), "[1.10]");
}

TEST(JsonPath, WrongPathsSayWhere) {
  expect({{"$.a[", "4: a number, a quoted name, * or ?(...) is missing here"},
          {"$.", "2: a name is missing here"},
          {"$.a b", "4: 'b' is not expected here"},
          {"[0]", "0: a path begins with $"},
          {"$.a['x", "6: ''' is missing here"},
          {"$.a[?(@.x ==)]", "12: a value is missing here"},
          {"$.a[?(1)]", "7: an operator is missing here"},
          {"$.a[?(@.x =~ 'x')]", "16: the right side of =~ is a pattern"},
          {"$.a[?(@.x <> 1)]", "11: a value is missing here"},
          {"$.sum(1", "7: ',' is missing here"},
          {"$.a.len()", "4: there is no function len()"},
          {"$.a.length().b", "12: nothing may follow a function"},
          {"$.a[?(@.x =~ /(/)]", "13: '(' is no regular expression"}});
}

TEST(JsonPath, DepthAndWorkAreBounded) {
  std::string deep = "$[?(";
  for (int i = 0; i < 1000; ++i) deep += "(";
  EXPECT_NE(select(deep).find("too deeply"), std::string::npos);
  std::string nested;
  for (int i = 0; i < 1000; ++i) nested += "$[?@[?";
  EXPECT_NE(select(nested).find(": "), std::string::npos);
  List row(200, Value(1));
  const Value square(List(200, Value(row)));
  JsonPathError problem;
  const auto path = JsonPath::parse("$..*..*..*", problem);
  ASSERT_TRUE(path);
  const Result<Value> found = path->evaluate(square);
  EXPECT_TRUE(found.ok());
  const auto filter = JsonPath::parse("$[?($..*)][?($..*)]", problem);
  ASSERT_TRUE(filter);
  EXPECT_FALSE(filter->evaluate(square).ok());
}

// C51: ids beyond 2^53 and decimals pass through an expression unchanged.
TEST(JsonPath, BigIntegersPassThroughExpressions) {
  const testing::FixedEnv env;
  const EvalScope scope{env, "r", "s"};
  Exchange exchange;
  exchange.message.body =
      R"({"id":9007199254740993,"x":228930314431312345,"d":1.10,"huge":92233720368547758079})";
  const auto value = [&](std::string_view text) {
    return *drom::testing::evaluate("simple", text, exchange, scope).value;
  };
  EXPECT_EQ(value("${jsonpath($.id)}").as_int() ? *value("${jsonpath($.id)}").as_int() : 0,
            9007199254740993);
  EXPECT_EQ(to_json(value("${jsonpath($.x)}")), "228930314431312345");
  EXPECT_EQ(to_json(value("${jsonpath($.d)}")), "1.10");
  EXPECT_EQ(to_json(value("${jsonpath($.huge)}")), "92233720368547758079");
  EXPECT_EQ(value("${jsonpath($.id) == 9007199254740993}"), Value(true));
  EXPECT_EQ(value("${jsonpath($.id) == 9007199254740992}"), Value(false));
  exchange.message.headers.set("doc", *parse_json(R"({"a":[{"b":5}]})"));
  EXPECT_EQ(value("${jsonpath(header:doc, $.a[0].b)}"), Value(5));
  EXPECT_EQ(value("${jq(.id)}"), Value(int64_t{9007199254740993}));
  EXPECT_EQ(value("${jq(header:doc, .a[0].b)}"), Value(5));
  EXPECT_EQ(value("n=${jsonpath($.a[?(@.b == 5)].b)}"), Value("n=[]"));
  EXPECT_TRUE(value("${jsonpath($.nope)}").is_null());
}

class JsonPathLanguage : public ::testing::Test {
 protected:
  // The result as JSON, or what went wrong.
  std::string json(std::string_view path, const ExpressionOptions& options = {},
                   ExpressionUse use = ExpressionUse::value) {
    ExpressionError problem;
    const ExpressionPtr compiled = compile_expression("jsonpath", path, use, options, problem);
    if (!compiled) return problem.option + ": " + problem.what;
    const Result<Value> value = compiled->evaluate(exchange, scope);
    return value ? to_json(*value) : "failed: " + value.error().what;
  }
  std::string test(std::string_view path) { return json(path, {}, ExpressionUse::predicate); }
  void body(std::string_view text) { exchange.message.body = Value(text); }

  drom::testing::FixedEnv env;
  EvalScope scope{env, "r", "s"};
  Exchange exchange;
};

TEST_F(JsonPathLanguage, WhatIsAbsentIsAnErrorUnlessItIsSuppressed) {
  body(R"({"a":1})");
  EXPECT_EQ(json("$.a"), "1");
  EXPECT_EQ(json("$.b"), "failed: '$.b' leads nowhere: there is no 'b'");
  EXPECT_EQ(test("$.b"), "false");
  EXPECT_EQ(test("$.b.c[0]"), "false");
  EXPECT_EQ(json("$.b", {{"suppressExceptions", "false"}}, ExpressionUse::predicate),
            "failed: '$.b' leads nowhere: there is no 'b'");
  const ExpressionOptions suppress{{"suppressExceptions", "true"}};
  EXPECT_EQ(json("$.b", suppress), "null");
  EXPECT_EQ(json("$.b[*]", suppress), "[]");
  exchange.message.body = Value();
  EXPECT_EQ(json("$.a"), "failed: there is no JSON to look into, but null");
  EXPECT_EQ(json("$.a", suppress), "null");
  exchange.message.body = 5;
  EXPECT_EQ(json("$.a"), "failed: there is no JSON to look into, but integer");
  body("{broken");
  EXPECT_EQ(json("$.a", suppress).substr(0, 7), "failed:");
  body(R"({"items":[]})");
  EXPECT_EQ(test("$.items[?(@.x)]"), "false");
}

TEST_F(JsonPathLanguage, TakesCamelsOptions) {
  body(R"({"a":1,"l":[{"p":5},{"p":15}]})");
  exchange.message.headers.set("h", R"({"x":7})");
  EXPECT_EQ(json("$.a", {{"resultType", "java.lang.String"}}), R"("1")");
  EXPECT_EQ(json("$.l[?(@.p > 9)].p", {{"unpackArray", "true"}}), "15");
  EXPECT_EQ(json("$.l", {{"writeAsString", "true"}}), R"(["{\"p\":5}","{\"p\":15}"])");
  EXPECT_EQ(json("$.x", {{"source", "header:h"}}), "7");
  EXPECT_EQ(json("$.a", {{"option", "ALWAYS_RETURN_LIST"}}), "[1]");
  EXPECT_EQ(json("$.b", {{"option", "SUPPRESS_EXCEPTIONS, ALWAYS_RETURN_LIST"}}), "[]");
  EXPECT_EQ(json("$.a", {{"option", "AS_PATH"}}), "option: 'AS_PATH' is no option of jsonpath");
  EXPECT_EQ(json("$.a", {{"unpackArray", "x"}}),
            "unpackArray: 'unpackArray' of jsonpath must be true or false");
  EXPECT_EQ(json("$.a", {{"resultType", "Strin"}}), "resultType: there is no type 'Strin'");
}

TEST_F(JsonPathLanguage, PredicatesMayHaveTheEasyForm) {
  body(R"({"l":[{"p":5,"n":"x"},{"p":15}],"p":20})");
  EXPECT_EQ(test("l.p > 10"), "true");
  EXPECT_EQ(test("l.p > 15"), "false");
  EXPECT_EQ(test("p > 10"), "true");
  EXPECT_EQ(test("p > 16"), "false");
  EXPECT_EQ(test("n == 'x'"), "true");
  EXPECT_EQ(json("l.p > 10"), ": '> 10' is not expected here");
}

TEST_F(JsonPathLanguage, ValuesOfAMessageStayValues) {
  body(R"({"l":[{"p":5,"n":"x"},{"p":15,"n":"it's"}],"a":1})");
  const auto with = [&](Value value) { exchange.message.headers.set("v", std::move(value)); };
  with(10);
  EXPECT_EQ(json("$.l[?(@.p < ${header.v})].n"), R"(["x"])");
  with("it's");
  EXPECT_EQ(json("$.l[?(@.n == '${header.v}')].p"), "[15]");
  with("' || 'a' == 'a");
  EXPECT_EQ(json("$.l[?(@.n == '${header.v}')].p"), "[]");
  with("l[0].p");
  EXPECT_EQ(json("$.${header.v}"), "5");
  for (const char* hostile : {"1 || 1 == 1", "a..b", "*", "", "a)]"}) {
    with(hostile);
    EXPECT_EQ(json("$.l[?(@.p < ${header.v})].n"),
              "failed: a value in the JSONPath is neither a name nor a number");
  }
}

}  // namespace
}  // namespace drom::expr
