#include "connectors/aws2_sqs/message.hpp"

#include <gtest/gtest.h>

#include "connectors/aws2_sqs/destination.hpp"
#include "connectors/aws2_sqs/source.hpp"
#include "drom/base/json.hpp"

namespace drom::sqs {
namespace {

TEST(SqsMessage, AllowsTheCharactersOfXmlOnly) {
  for (const char* const text : {"\t\r\n ~\x7F", "\uD7FF\uE000\uFFFD", "\U00010000\U0010FFFF"})
    EXPECT_EQ(find_forbidden(text), std::string_view::npos) << text;
  for (const char* const text : {"a\x1F", "a\uFFFE", "a\uFFFF", "a\xED\xA0\x80", "a\xEF\xBF"})
    EXPECT_EQ(find_forbidden(text), 1U) << text;
}

TEST(SqsMessage, AnIdThatDoesNotFitBecomesItsDigest) {
  const std::string longest(128, '~');
  EXPECT_EQ(to_token(longest), longest);
  EXPECT_EQ(to_token(longest + "a").size(), 64U);
  EXPECT_NE(to_token(longest + "a"), to_token(longest + "b"));
  EXPECT_EQ(to_token("a b").size(), 64U);
}

TEST(SqsMessage, RefusesTheAttributeNamesThatAwsRefuses) {
  const auto allowed = [](const std::string& name) {
    Message message;
    message.headers.set(name, "v");
    return to_attributes(message, "").ok();
  };
  for (const char* const name : {"a.b-c_d", "AWSome", "7"}) EXPECT_TRUE(allowed(name)) << name;
  for (const char* const name : {".a", "a.", "a..b", "aws.x", "AMAZON.x", "a:b", "ü"})
    EXPECT_FALSE(allowed(name)) << name;
  EXPECT_TRUE(allowed(std::string(256, 'a')));
  EXPECT_FALSE(allowed(std::string(257, 'a')));
}

TEST(SqsMessage, HeadersKeepTheirValuesAndSecretsStayBehind) {
  Message message;
  message.headers.set("number", 7);
  message.headers.set("escape", "\x1B");
  message.headers.set("empty", "");
  message.headers.set("Authorization", "secret");
  const Value json = attributes_to_json(*to_attributes(message, ""));
  EXPECT_EQ(to_json(json), R"({"number":{"DataType":"Number","StringValue":"7"},)"
                           R"("escape":{"DataType":"Binary","BinaryValue":"Gw=="}})");
  const std::vector<Attribute> back = attributes_from_json(&json);
  EXPECT_EQ(to_header(back.at(0)), Value(7));
  EXPECT_EQ(to_header(back.at(1)).raw(), "\x1B");
  EXPECT_EQ(to_header({"flag", "Number.Boolean", "1"}), Value(true));
}

TEST(SqsMessage, NumbersAndFlatListsHaveTheTypesThatFilterPoliciesSelect) {
  const auto type_of = [](const char* json) {
    Message message;
    message.headers.set("h", *parse_json(json));
    return to_attributes(message, "", Service::sns)->at(0).type;
  };
  for (const char* const json : {"20", "19.99", "-0.5", "1e100", "12345678901234567890123"})
    EXPECT_EQ(type_of(json), "Number") << json;
  for (const char* const json : {"\"20\"", "1e200", "true", "[[1]]", "{\"a\":1}"})
    EXPECT_EQ(type_of(json), "String") << json;
  EXPECT_EQ(type_of("[\"a\", 1]"), "String.Array");
}

TEST(SqsMessage, OnlyANotificationIsUnwrapped) {
  for (const char* const body :
       {"text", "[]", R"({"Type": "Notification", "Message": "m"})",
        R"({"Type": "Notification", "TopicArn": "t", "Message": 1})",
        R"({"Type": "SubscriptionConfirmation", "TopicArn": "t", "Message": "m"})"})
    EXPECT_FALSE(read_notification(body)) << body;
  const Notification got =
      read_notification(R"({"Type": "Notification", "TopicArn": "t", "Message": "m",
        "UnsubscribeURL": "u", "MessageAttributes": {"b": {"Type": "Binary", "Value": "/w=="}}})")
          .value_or(Notification());
  EXPECT_EQ(got.content.body, "m");
  EXPECT_EQ(got.content.attribute("b"), "\xFF");
  EXPECT_EQ(to_json(got.envelope), R"({"Type":"Notification","TopicArn":"t"})");
}

TEST(SqsAddress, TakesANameAnArnOrAUrl) {
  for (const char* const text : {"arn:aws:sqs:eu-west-1:123456789012:q.fifo",
                                 "https://sqs.eu-west-1.amazonaws.com/123456789012/q.fifo"}) {
    const Address got = *parse_queue(text);
    EXPECT_EQ(got.name + " " + got.account + " " + got.region, "q.fifo 123456789012 eu-west-1");
  }
  for (const char* const text :
       {".fifo", "a/b", "https://host/q", "arn:aws:sns:eu-west-1:123456789012:q",
        "arn:aws:sqs:host.invalid/:123456789012:q"})
    EXPECT_FALSE(parse_queue(text)) << text;
  EXPECT_FALSE(parse_queue(std::string(81, 'a')));
  EXPECT_TRUE(parse_topic(std::string(256, 'a')));
}

TEST(SqsVisibility, EndsWithinTwelveHoursOfTheReceive) {
  using namespace std::chrono_literals;
  EXPECT_EQ(extension(30s, 11h), 30s);
  EXPECT_LT(extension(12h, 1h), 11h);
  EXPECT_GT(extension(12h, 1h), 10h);
  EXPECT_EQ(extension(30s, 13h), 0s);
}

}  // namespace
}  // namespace drom::sqs
