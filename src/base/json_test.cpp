#include "drom/base/json.hpp"

#include <gtest/gtest.h>

#include "base/json_rules.hpp"

namespace drom {
namespace {

std::string round_trip(std::string_view text) {
  const Result<Value> parsed = parse_json(text);
  return parsed ? to_json(*parsed) : "error: " + parsed.error().what;
}

TEST(Json, KeepsNumbersDigitByDigit) {
  for (const char* text :
       {"0", "-1", "9223372036854775807", "-9223372036854775808", "9223372036854775808",
        "12345678901234567890123", "1.10", "1e5", "-0.000000000000000000001"})
    EXPECT_EQ(round_trip(text), text);
  EXPECT_TRUE(parse_json("12")->is_int());
  EXPECT_EQ(parse_json("1.10")->as_decimal()->digits, "1.10");
}

TEST(Json, KeepsOrderAndEscapes) {
  EXPECT_EQ(round_trip(R"({"b":1,"a":[true,null,"x\ny\u0001\"\\"]})"),
            R"({"b":1,"a":[true,null,"x\ny\u0001\"\\"]})");
  EXPECT_EQ(round_trip(R"("\ud83d\ude00")"), "\"\xF0\x9F\x98\x80\"");
}

TEST(Json, RefusesWhatRfc8259Refuses) {
  for (const char* text :
       {"", " ", "{", "[1,]", "{\"a\":1,}", "NaN", "Infinity", "01", "1.", "+1", "'a'", "{a:1}",
        "\"\x01\"", "\"\\x\"", "1 2", "/*c*/1", "\"\xff\"", "\"\\ud80\"", "tru"}) {
    const Result<Value> parsed = parse_json(text);
    ASSERT_FALSE(parsed.ok()) << text;
    EXPECT_EQ(parsed.error().kind, ErrorKind::data) << text;
  }
}

TEST(Json, RefusesDuplicateKeysAlsoInLargeObjects) {
  EXPECT_NE(parse_json(R"({"a":1,"a":2})").error().what.find("'a'"), std::string::npos);
  EXPECT_FALSE(parse_json(R"({"":1,"":2})").ok());
  std::string large = "{";
  for (int i = 0; i < 100; ++i) large += "\"k" + std::to_string(i) + "\":0,";
  EXPECT_TRUE(parse_json(large + "\"last\":1}").ok());
  EXPECT_NE(parse_json(large + "\"k7\":1}").error().what.find("'k7'"), std::string::npos);
}

TEST(Json, BoundsTheDepth) {
  const std::string deep(kJsonDepthMax + 1, '[');
  EXPECT_NE(parse_json(deep).error().what.find("nested deeper"), std::string::npos);
  EXPECT_TRUE(parse_json("[[[]]]", 3).ok());
  EXPECT_FALSE(parse_json("[[[]]]", 2).ok());
}

TEST(Json, NamesTheByteOfTheMistake) {
  EXPECT_NE(parse_json("[1,x]").error().what.find("at byte 3"), std::string::npos);
}

TEST(Json, NamesTheLineInATextOfSeveral) {
  EXPECT_EQ(parse_json("[1,\r\n\"\u00e9\",x]").error().what,
            "not valid JSON: syntax error at byte 10, in line 2, column 5");
}

TEST(Json, RefusesTextAfterTheValueButNotWhiteSpace) {
  for (const char* text : {"{}\n{}", "[1][2]", "1 2", "\"a\"b", "{}}", "null,", "12x"}) {
    const Result<Value> read = read_json(text);
    ASSERT_FALSE(read.ok()) << text;
    EXPECT_NE(read.error().hint.find("JSON Lines"), std::string::npos) << text;
    EXPECT_TRUE(read_json(text, {.ignores_rest = true}).ok()) << text;
  }
  EXPECT_EQ(*read_json(" 7 \t\r\n\n"), Value(7));
}

TEST(Json, IgnoresTheEndMarksOfCAndOfOldExports) {
  using namespace std::string_view_literals;
  for (const std::string_view text : {"[7]\0"sv, "[7]\r\n\x1A"sv, "[7]\0\0\n"sv})
    EXPECT_EQ(*read_json(text), Value(List{Value(7)}));
  for (const std::string_view text : {"[7]\0[8]"sv, "[7\0"sv, "\0"sv})
    EXPECT_FALSE(read_json(text).ok());
}

TEST(Json, RefusesHalfASurrogatePair) {
  for (const char* const text :
       {R"("cut \ud83d")", R"("\uDE00")", R"({"\ud83d\n":1})", R"("\ud83d\ud83d")"})
    EXPECT_TRUE(read_json(text).error().what.contains("half of a surrogate pair")) << text;
  EXPECT_EQ(*read_json(R"("\ud83d\ude00\\ud83d")"), Value("\U0001F600\\ud83d"));
}

TEST(Json, RefusesAResultAboveTheLimit) {
  const JsonRules small{.bytes_max = 20'000};
  for (const std::string item : {"0", "[]", "{}", R"({"":0})"}) {
    std::string text = "[";
    for (int i = 0; i < 100; ++i) text += item + ",";
    EXPECT_TRUE(read_json(text + "0]", small).ok()) << item;
    for (int i = 0; i < 500; ++i) text += item + ",";
    EXPECT_EQ(read_json(text + "0]", small).error().what,
              "the JSON needs more than 20000 bytes of memory");
  }
  EXPECT_TRUE(read_json(R"("\")" + std::string(10'000, '[') + '"', small).ok());
}

TEST(Json, WritesBytesAsBase64AndTimesAsIso) {
  EXPECT_EQ(to_json(Value(Bytes(std::string("a")))), "\"YQ==\"");
  EXPECT_EQ(to_json(Value(Bytes(std::string("abcd")))), "\"YWJjZA==\"");
  EXPECT_EQ(to_json(Value(WallTime{})), "\"1970-01-01T00:00:00.000Z\"");
}

TEST(Json, IndentsForPeople) {
  EXPECT_EQ(to_json_pretty(*parse_json(R"({"a":[1,2],"b":{},"c":[]})")),
            "{\n  \"a\": [\n    1,\n    2\n  ],\n  \"b\": {},\n  \"c\": []\n}");
}

TEST(Json, PassesOverAByteOrderMark) {
  EXPECT_EQ(to_json(*parse_json("\xEF\xBB\xBF{\"a\":1}")), R"({"a":1})");
  EXPECT_EQ(parse_json("\xEF\xBB\xBF{").error().what,
            "not valid JSON: the text ends too early at byte 4");
}

TEST(Json, ReadsMessagesAsJacksonDoes) {
  EXPECT_EQ(to_json(*read_json(R"({"a":1,"b":2,"a":{"c":3}})")), R"({"a":{"c":3},"b":2})");
  std::string large = "{";
  for (int i = 0; i < 100; ++i) large += "\"k" + std::to_string(i) + "\":0,";
  const Result<Value> read = read_json(large + R"("k70":7,"k1":8})");
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(read->as_object()->size(), 100U);
  EXPECT_EQ(*read->as_object()->find("k70"), Value(7));
  EXPECT_EQ(*read->as_object()->find("k1"), Value(8));
  EXPECT_FALSE(read_json("{\"a\":1,}").ok());
  EXPECT_FALSE(read_json("").ok());
}

TEST(Json, WritesReceivedBytesAsTheTextThatTheyAre) {
  EXPECT_EQ(to_json(Value(Bytes::received(Bytes("call ada\n")))), R"("call ada\n")");
  EXPECT_EQ(to_json(Value(Bytes::received(Bytes("\xFF\xFE")))), R"("//4=")");
}

}  // namespace
}  // namespace drom
