// The functions of `simple`: text, lists, numbers, dates, chance and files.
#include <gtest/gtest.h>

#include "drom/base/json.hpp"
#include "expr/date_pattern.hpp"
#include "expr/time_zone.hpp"
#include "support/eval_env.hpp"

namespace drom {
namespace {

class Functions : public ::testing::Test {
 protected:
  // The result as JSON, or what went wrong.
  std::string json(std::string_view text) {
    testing::Evaluated out = testing::evaluate("simple", text, exchange, scope);
    if (out.value) return to_json(*out.value);
    return "failed: " + (out.error ? out.error->what : out.syntax->what);
  }
  void body(Value value) { exchange.message.body = std::move(value); }
  void expect(std::initializer_list<std::pair<std::string_view, std::string_view>> cases) {
    for (const auto& [text, expected] : cases) EXPECT_EQ(json(text), expected) << text;
  }

  testing::FixedEnv env;
  EvalScope scope{env, "route1", "step1"};
  Exchange exchange;
};

TEST_F(Functions, OfText) {
  body("  Hello  big   World ");
  expect({{"${trim()}", R"("Hello  big   World")"},
          {"${normalizeWhitespace()}", R"("Hello big World")"},
          {"${uppercase('straße é')}", R"("STRASSE É")"},
          {"${uppercase('άέώς ọế')}", R"("ΆΈΏΣ ỌẾ")"},
          {"${lowercase('ΆΈΏΪ ỌẾ ẞ')}", R"("άέώϊ ọế ß")"},
          {"${uppercase('știință đường ґанок')}", R"("ȘTIINȚĂ ĐƯỜNG ҐАНОК")"},
          {"${capitalize('hello big world')}", R"("Hello Big World")"},
          {"${capitalize('știință ﬁsh')}", R"("Știință ﬁsh")"},
          {"${replace('Hello','Bye')}", R"("  Bye  big   World ")"},
          {"${replace(&apos;,&quot;,\"it's\")}", R"("it\"s")"},
          {"${substring(2)}", R"("Hello  big   World ")"},
          {"${substring(-1)}", R"("  Hello  big   World")"},
          {"${substring(2,1,'abcdef')}", R"("cde")"},
          {"${substring(9,0,'abc')}", R"("")"},
          {"${substringBefore('a:b',':')}", R"("a")"},
          {"${substringAfter('a:b',':')}", R"("b")"},
          {"${substringAfter('a:b','?')}", "null"},
          {"${substringBetween('<a>','<','>')}", R"("a")"},
          {"${concat('a','b','-')}", R"("a-b")"},
          {"${pad('a',3)}", R"("a  ")"},
          {"${pad('a',-3,'0')}", R"("00a")"},
          {"${contains('WORLD')}", "true"},
          {"${length('añb')}", "4"},
          {"${quote('a')}", R"("\"a\"")"},
          {"${unquote('\"a\"')}", R"("a")"},
          {"${isNumeric('12')}", "true"},
          {"${isAlpha('1a')}", "false"},
          {"${val(5)}", "5"}});
}

TEST_F(Functions, OfLists) {
  body(*parse_json(R"(["b","a","c","a",10,9])"));
  expect({{"${collate(4)}", R"([["b","a","c","a"],[10,9]])"},
          {"${skip(4)}", "[10,9]"},
          {"${join()}", R"("b,a,c,a,10,9")"},
          {"${join('&','id=')}", R"("id=b&id=a&id=c&id=a&id=10&id=9")"},
          {"${distinct()}", R"(["b","a","c",10,9])"},
          {"${reverse(1,2,3)}", "[3,2,1]"},
          {"${sort()}", R"([9,10,"a","a","b","c"])"},
          {"${sort(true)}", R"(["c","b","a","a",10,9])"},
          {"${sort('true')}", R"(["c","b","a","a",10,9])"},
          {"${sort('b,a')}", R"(["a","b"])"},
          {"${skip(-1)}", "failed: skip() needs a number that is not negative"},
          {"${body.subList(1,3)}", R"(["a","c"])"},
          {"${body.subList(1,9)}", "failed: subList is outside of a list of 6 values"},
          {"${size()}", "6"},
          {"${list(1,'x',${null})}", R"([1,"x",null])"},
          {"${map('a',1,'b',2)}", R"({"a":1,"b":2})"},
          {"${split('a;b',';')}", R"(["a","b"])"},
          {"${filter('Camel,Dog,Cheese',${length() > 4})}", R"(["Camel","Cheese"])"},
          {"${forEach('a,b','<${body}>')}", R"(["<a>","<b>"])"},
          {"${createEmpty(list)}", "[]"},
          {"${isEmpty()}", "false"},
          {"${kindOfType()}", R"("array")"},
          {"${kindOfType(123)}", R"("number")"},
          {"${collate(0)}", "failed: collate() needs a group size of at least 1"}});
}

TEST_F(Functions, OfNothing) {
  body(Value());
  expect({{"${split(',')}", "null"},
          {"${length()}", "null"},
          {"${size()}", "0"},
          {"${isEmpty()}", "true"},
          {"${isEmpty(' ')}", "true"}});
}

TEST_F(Functions, LinesLoseTheCarriageReturnOfTheirEnd) {
  body("a\r\nb\rc\nd\r\n");
  expect({{"${split('\\n')}", R"(["a","b\rc","d"])"},
          {"${body.split('\\n')}", R"(["a","b\rc","d"])"},
          {"${body.split('[\\n]')}", R"(["a\r","b\rc","d\r"])"}});
}

TEST_F(Functions, SplitTakesPlainTextAndDropsEmptyEnds) {
  body("a.b|c,,d,,");
  expect({{"${split('.')}", R"(["a","b|c,,d,,"])"},
          {"${split('|')}", R"(["a.b","c,,d,,"])"},
          {"${split()}", R"(["a.b|c","","d"])"},
          {"${split(',',',')}", "[]"},
          {"${split('',',')}", R"([""])"},
          {"${split('äb','')}", R"(["ä","b"])"},
          {"${body.split(',',2)}", R"(["a.b|c",",d,,"])"},
          {"${body.split('[.|]')}", R"(["a","b","c,,d,,"])"}});
}

TEST_F(Functions, ArgumentsKnowEscapes) {
  body("a\tb\nc");
  expect({{"${split('\\n')}", R"(["a\tb","c"])"},
          {"${split(\"\\t\")}", R"(["a","b\nc"])"},
          {"${body.split('\\n')}", R"(["a\tb","c"])"},
          {"${replace('\\n','\\t')}", R"("a\tb\tc")"},
          {"${body.replaceAll('\\s','-')}", R"("a-b-c")"},
          {"${replace('a','\\d')}", R"("\\d\tb\nc")"},
          {"${join('\\n',${null},${list(1,2)})}", R"("1\n2")"},
          {"${body.replaceAll('\\p{L\\}','x')}", R"("x\tx\nx")"}});
}

TEST_F(Functions, OfNumbers) {
  body(*parse_json("[10,20,30]"));
  expect({{"${sum()}", "60"},
          {"${sum(${body},-2)}", "58"},
          {"${average()}", "20"},
          {"${min(5,3)}", "3"},
          {"${max()}", "30"},
          {"${abs(-5)}", "5"},
          {"${floor(5.7)}", "5"},
          {"${ceil(5.1)}", "6"},
          {"${range(3)}", "[0,1,2]"},
          {"${range(0,9223372036854775807)}",
           "failed: the expression needs too many steps or too much memory for this message"},
          {"${sum(9223372036854775807,1)}", "failed: the sum is too large"},
          {"${sum('x')}", "failed: 'x' is no whole number"}});
}

TEST_F(Functions, ChanceComesFromTheEnv) {
  env.next_random = 3;
  EXPECT_EQ(json("${random(10)}"), "3");
  EXPECT_EQ(json("${random(100,102)}"), "100");
  EXPECT_EQ(json("${random(5,5)}"), "failed: random() needs a range with at least one number");
  for (int i = 0; i < 50; ++i) {
    const int64_t chosen =
        *testing::evaluate("simple", "${random(-3,4)}", exchange, scope).value->as_int();
    EXPECT_GE(chosen, -3);
    EXPECT_LT(chosen, 4);
  }
  env.next_random = 1;
  EXPECT_EQ(json("${uuid}"), R"("00000000-0000-4001-8000-000000000002")");
  EXPECT_EQ(json("${uuid(short)}"), R"("0000000000000003")");
  EXPECT_EQ(json("${uuid(simple)}").size(), 34u);
}

TEST_F(Functions, ConditionsAndKinds) {
  exchange.message.headers.set("n", 5);
  expect({{"${iif(${header.n} > 3,'many','few')}", R"("many")"},
          {"${not(${header.n} == 5)}", "false"},
          {"${null}", "null"},
          {"${messageTimestamp}", "0"},
          {"${exchangePattern}", R"("InOnly")"}});
  body("{\"a\":1}\n");
  expect({{"${prettyBody}", R"("{\n  \"a\": 1\n}")"}, {"${bodyOneLine}", R"("{\"a\":1}")"}});
}

TEST_F(Functions, ToJsonWritesValuesAndLeavesTexts) {
  body("a\"b");
  expect({{"${toJson(${map(to,${body})})}", R"("{\"to\":\"a\\\"b\"}")"},
          {"${toJson(${list(a,b)})}", R"("[\"a\",\"b\"]")"},
          {"${toJsonBody}", R"("a\"b")"},
          {"${toJson(${header.absent})}", "null"}});
}

TEST_F(Functions, DatesWithPatternsAndOffsets) {
  exchange.created = WallTime(std::chrono::sys_days(std::chrono::year(1999) / 12 / 31));
  exchange.message.headers.set("due", "2024-03-10T08:00:00Z");
  exchange.message.headers.set("ms", 0);
  expect({{"${date:now:yyyy-MM-dd'T'HH:mm:ss.SSSXXX}", R"("2024-02-29T13:05:09.042Z")"},
          {"${date:now:yyyyMMdd-HHmmss}", R"("20240229-130509")"},
          {"${date:now+1h30m:HH:mm}", R"("14:35")"},
          {"${date:now-24h:yyyyMMdd}", R"("20240228")"},
          {"${date:now + 1h - 5m:HH:mm}", R"("14:00")"},
          {"${date:now+1d-1h+100:ddHHmmssSSS}", R"("01120509142")"},
          {"${date:now:EEE, d MMM yyyy h:mm a}", R"("Thu, 29 Feb 2024 1:05 PM")"},
          {"${date:now:EEEE MMMM yy D w u}", R"("Thursday February 24 60 9 4")"},
          {"${date:now:hh 'o''clock' z Z}", R"("01 o'clock UTC +0000")"},
          {"${date:millis}", "1709211909042"},
          {"${date:exchangeCreated:yyyy Y ww}", R"("1999 2000 01")"},
          {"${date:header.due:yyyy-MM-dd HH}", R"("2024-03-10 08")"},
          {"${date:header.due+24h:yyyyMMdd}", R"("20240311")"},
          {"${date:header.ms:yyyy}", R"("1970")"},
          {"${date:header.none:yyyy}", "failed: there is no date in 'none'"},
          {"${date-with-timezone:now:GMT+8:yyyy-MM-dd HH:mm}", R"("2024-02-29 21:05")"},
          {"${date-with-timezone:now:+05:30:HH:mm}", R"("18:35")"},
          {"${date-with-timezone:now:GMT-02:00:HH:mm}", R"("11:05")"},
          {"${date-with-timezone:now:+02:HH:mm}", R"("15:05")"},
          {"${date-with-timezone:header.due:UTC:HH:mm}", R"("08:00")"}});
  EXPECT_EQ(testing::evaluate("simple", "${date:now}", exchange, scope).value->kind(),
            Value::Kind::time);
  exchange.message.headers.set("ms", INT64_MAX);
  EXPECT_EQ(json("${date:header.ms:yyyy}").substr(0, 7), "failed:");
}

TEST_F(Functions, TimeZonesFollowTheirRules) {
  const auto zone = expr::TimeZone::named("Europe/Paris");
  ASSERT_TRUE(zone.ok());
  const auto offset = [&](std::string_view time) {
    return (*zone)->at(*parse_iso8601(time)).seconds;
  };
  EXPECT_EQ(offset("1975-07-01T00:00:00Z"), 3600);
  EXPECT_EQ(offset("2024-01-15T00:00:00Z"), 3600);
  EXPECT_EQ(offset("2024-03-31T00:59:59Z"), 3600);
  EXPECT_EQ(offset("2024-03-31T01:00:00Z"), 7200);
  EXPECT_EQ(offset("2024-10-27T00:59:59Z"), 7200);
  EXPECT_EQ(offset("2024-10-27T01:00:00Z"), 3600);
  EXPECT_EQ((*zone)->at(*parse_iso8601("2090-07-01")).name, "CEST");
  EXPECT_EQ(offset("9999-03-28T00:59:59Z"), 3600);
  EXPECT_EQ(offset("9999-03-28T01:00:00Z"), 7200);
  for (const char* const name : {"+19:00", "+1:60", "GMT+", "+1:2:3:4", "+-1", "+01:"})
    EXPECT_FALSE(expr::TimeZone::named(name).ok()) << name;
  EXPECT_FALSE(expr::TimeZone::named("../../etc/passwd").ok());
  EXPECT_FALSE(expr::TimeZone::named("/etc/passwd").ok());
  EXPECT_FALSE(expr::TimeZone::named("Mars/Olympus").ok());
}

TEST_F(Functions, FilePartsComeFromTheHeadersOfTheFileConsumer) {
  exchange.message.headers.set("CamelFileName", "in/data.tar.gz");
  exchange.message.headers.set("CamelFileLength", 12);
  expect({{"${file:name}", R"("in/data.tar.gz")"},
          {"${file:onlyname}", R"("data.tar.gz")"},
          {"${file:onlyname.noext}", R"("data")"},
          {"${file:name.noext.single}", R"("in/data.tar")"},
          {"${file:ext}", R"("tar.gz")"},
          {"${file:name.ext.single}", R"("gz")"},
          {"${file:size}", "12"},
          {"${file:onlynam}", "failed: there is no file:onlynam"}});
}

TEST_F(Functions, BuiltResultsAreBounded) {
  body(std::string(100'000, 'a'));
  EXPECT_EQ(json("${body.replace('a','"
                 "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
                 "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
                 "bbbbbbbbbbb"
                 "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb')}"),
            "failed: the text would be larger than 16 MiB plus 16 times its source");
  EXPECT_EQ(json("${body.repeat(1000000)}"),
            "failed: the text would be larger than 16 MiB plus 16 times its source");
  EXPECT_EQ(json("${body.substring(0,0).repeat(9000000000000000000)}"), R"("")");
  EXPECT_EQ(json("${body.substring(0,2).repeat(0)}"), R"("")");
  EXPECT_EQ(json("${body.substring(0,2).repeat(5)}"), R"("aaaaaaaaaa")");
  EXPECT_EQ(json("${pad('a',999999999)}").substr(0, 7), "failed:");
}

TEST_F(Functions, TakeInputsOfAnySize) {
  body(std::string(size_t{3} << 20, 'a') + "  b");
  EXPECT_EQ(json("${length(${body.replaceAll(' +','')})}"), std::to_string((3 << 20) + 1));
  EXPECT_EQ(json("${size(${distinct(${range(20000)},${range(30000)})})}"), "30000");
}

TEST_F(Functions, DistinctComparesAsEqualityDoes) {
  body(*parse_json(R"([1, 1.0, 10e-1, "1", {"a": 1, "b": [2]}, {"b": [2.0], "a": 1}, null, null,
                       9007199254740992, 9007199254740993])"));
  EXPECT_EQ(json("${distinct()}"),
            R"([1,"1",{"a":1,"b":[2]},null,9007199254740992,9007199254740993])");
}

TEST_F(Functions, JsonTextQuotesEveryText) {
  body(*parse_json(R"({"a": "1234", "b": null, "c": [1.10]})"));
  expect({{"${jsonText(${body[a]})} ${jsonText(${body[b]})} ${jsonText(${body[c]})}",
           R"("\"1234\" null [1.10]")"}});
}

TEST_F(Functions, OfTimesAgreeWithJava) {
  body("2026-03-05T13:30:05Z");
  expect({{"${formatTime(${body},'EEE dd MMM yyyy HH:mm:ss z',GMT)}",
           R"("Thu 05 Mar 2026 13:30:05 GMT")"},
          {"${formatTime(${body},z,UTC)}", R"("UTC")"},
          {"${formatTime(${body},uuuu-MM-dd,UTC)}", R"("2026-03-05")"},
          {"${formatTime(${body},u,UTC)}", R"("4")"},
          {"${parseTime(2026-03-05,uuuu-MM-dd)}", R"("2026-03-05")"},
          {"${parseTime(20260305T143000Z,iso)}", R"("2026-03-05T14:30:00.000Z")"},
          {"${parseTime(20260305T1430+0100,iso)}", R"("2026-03-05T13:30:00.000Z")"},
          {"${parseTime('2026-03-05T14:30:00+01:00[Europe/Berlin]',iso)}",
           R"("2026-03-05T13:30:00.000Z")"}});
  for (const char* bad :
       {"20260305T", "20260305T1", "20260305T143Z", "2026-03-05T14:30[Europe/Berlin]"})
    EXPECT_TRUE(json("${parseTime('" + std::string(bad) + "',iso,UTC)}").starts_with("failed"))
        << bad;
}

TEST(WeekYear, IsFoundWhereItStandsAlone) {
  using expr::find_week_year;
  constexpr size_t kNone = std::string_view::npos;
  EXPECT_EQ(find_week_year("a ${date:now:YYYY-MM-dd}"), 13U);
  EXPECT_EQ(find_week_year("${date:now:yyyy}/${date:header.Year:MM-YY}"), 39U);
  EXPECT_EQ(find_week_year("${date-with-timezone:now:America/New_York:YYYY}"), 42U);
  for (const char* fine : {"${date:now:yyyy}", "${date:now:YYYY-'W'ww}", "${date:now:'Year' yyyy}",
                           "${date:header.Year:yyyy}", "${date-with-timezone:now:Asia/Yerevan:HH}",
                           "${date:now}", "YYYY", "${date", "${date:now:'YYYY"})
    EXPECT_EQ(find_week_year(fine), kNone) << fine;
}

}  // namespace
}  // namespace drom
