#include "model/parsed_body.hpp"

#include <gtest/gtest.h>

namespace drom {
namespace {

class ParsedOnce : public ::testing::Test {
 protected:
  static Exchange with_body(Value body) {
    Exchange out;
    out.message.body = std::move(body);
    return out;
  }
  std::shared_ptr<const std::string> read(const Exchange& exchange, const Value& text) {
    return *parsed_once<std::string>(exchange, text, [&]() -> Result<std::string> {
      ++parses;
      return std::string(text.letters());
    });
  }
  std::shared_ptr<const std::string> read(const Exchange& exchange) {
    return read(exchange, Value(exchange.message.body));
  }

  int parses = 0;
};

TEST_F(ParsedOnce, IsSharedByCopiesButNotByOtherMessages) {
  const Value body = std::string(300, 'a');
  const Exchange exchange = with_body(body);
  read(exchange);
  EXPECT_EQ(*read(exchange, "a header"), "a header");
  read(exchange);
  read(exchange.copy());
  EXPECT_EQ(parses, 2);
  read(exchange.detached());
  read(with_body(body));
  EXPECT_EQ(parses, 4);
}

TEST_F(ParsedOnce, SeesEveryChangeOfTheBody) {
  for (const size_t size : {3U, 100U, 300U}) {
    Exchange exchange = with_body(std::string(size, 'a'));
    read(exchange);
    std::string& text = exchange.message.body.text();
    for (const char first : {'b', 'c'}) {
      text[0] = first;
      EXPECT_EQ(read(exchange, exchange.message.body)->front(), first);
    }
  }
  const Bytes bytes(std::string("\xA4"));
  Exchange exchange = with_body(Bytes::received(bytes, "ISO-8859-1", "¤"));
  EXPECT_EQ(*read(exchange), "¤");
  exchange.message.body = Bytes::received(bytes, "ISO-8859-15", "€");
  EXPECT_EQ(*read(exchange), "€");
}

TEST_F(ParsedOnce, TellsKindsOfDocumentsApart) {
  const Exchange exchange = with_body("[1]");
  read(exchange);
  EXPECT_EQ(*json_once(exchange, exchange.message.body), Value(List{1}));
  EXPECT_EQ(*read(exchange), "[1]");
}

TEST_F(ParsedOnce, EndsWithItsBodyOrItsExchange) {
  Exchange exchange = with_body("one");
  std::weak_ptr<const std::string> document = read(exchange);
  forget_replaced_body(exchange);
  EXPECT_FALSE(document.expired());
  exchange.message.body = "two";
  forget_replaced_body(exchange);
  EXPECT_TRUE(document.expired());
  document = read(exchange);
  exchange = Exchange();
  EXPECT_TRUE(document.expired());
}

TEST_F(ParsedOnce, KeepsFewOfTheLargeDocumentsOfABatch) {
  const Value large = std::string(size_t{3} << 20, 'a');
  const Exchange first = with_body(large);
  const Exchange second = with_body(large);
  const Exchange small = with_body("a part");
  const std::weak_ptr<const std::string> of_first = read(first);
  const std::weak_ptr<const std::string> of_second = read(second);
  const std::weak_ptr<const std::string> of_small = read(small);
  EXPECT_FALSE(of_first.expired());
  EXPECT_TRUE(of_second.expired());
  EXPECT_FALSE(of_small.expired());
}

}  // namespace
}  // namespace drom
