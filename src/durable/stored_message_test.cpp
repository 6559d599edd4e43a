#include "durable/stored_message.hpp"

#include <gtest/gtest.h>

#include "durable/bucket_owner.hpp"
#include "spi/attachments/claim_shelf.hpp"

namespace drom::durable {
namespace {

using namespace std::string_literals;

Exchange again(const Exchange& exchange) { return *restore_message(*store_message(exchange)); }

TEST(StoredMessage, FormatAndHashAreFixed) {
  Exchange exchange(Message{"hi", {}});
  exchange.key = "k";
  exchange.message.headers.set("n", 7);
  const std::string stored = "\1\5\2hi\5\1k\0\0\1\0\5\1n\2\0\2\7"s;
  EXPECT_EQ(*store_message(exchange), stored);
  EXPECT_FALSE(restore_message(stored.substr(0, stored.size() - 1)));
  EXPECT_FALSE(restore_message("\2" + stored.substr(1)));
  EXPECT_EQ(stable_hash("a"), 0x2f63dc4c296230c0);
}

TEST(StoredMessage, KeepsEveryKind) {
  Object row;
  row.append("ID", 1);
  row.ignore_case();
  const List values{row,
                    Bytes::received(Bytes("\xe4"s), "ISO-8859-1", "ä"),
                    Value(),
                    true,
                    -1,
                    0.1,
                    Decimal{"1.10"},
                    "a\0b"s,
                    Bytes("\xff"s),
                    WallTime(microseconds(5))};
  Exchange exchange(Message{values, {}});
  exchange.properties.set("p", 1);
  exchange.variables.set("v", 2);
  const Exchange back = again(exchange);
  const List& items = *back.message.body.as_list();
  ASSERT_EQ(items, values);
  for (size_t i = 0; i < items.size(); ++i) EXPECT_EQ(items[i].kind(), values[i].kind());
  EXPECT_TRUE(items[0].as_object()->find("id"));
  EXPECT_EQ(items[1].letters(), "ä");
  EXPECT_EQ(back.properties, exchange.properties);
  EXPECT_EQ(back.variables, exchange.variables);
}

TEST(StoredMessage, LeavesOutReceivedCredentialsAndKeepsOrigins) {
  Exchange exchange;
  Headers& headers = exchange.message.headers;
  headers.set("Cookie", "hush", HeaderOrigin::request);
  headers.set("password", "hush", HeaderOrigin::parameter);
  headers.set("CamelHttpQuery", "password=hush");
  headers.set("page", "2", HeaderOrigin::parameter);
  headers.set("Authorization", "own");
  EXPECT_EQ(store_message(exchange)->find("hush"), std::string::npos);
  const Exchange back = again(exchange);
  EXPECT_EQ(back.message.headers.begin()->origin, HeaderOrigin::parameter);
  EXPECT_EQ(back.message.headers.text("Authorization"), "own");
}

TEST(StoredMessage, KeepsTheCaughtErrorAndClaimChecks) {
  Exchange exchange;
  exchange.caught = std::make_unique<Error>(ErrorKind::rejected, "no", "ask again");
  exchange.caught->type = "my.Declined";
  exchange.caught->status = 402;
  Message aside{Decimal{"1.10"}, {}};
  aside.headers.set("Cookie", "hush", HeaderOrigin::request);
  aside.headers.set("page", 2, HeaderOrigin::parameter);
  set_shelf(exchange, {std::make_shared<ShelvedMessage>(ShelvedMessage{std::nullopt, aside}),
                       std::make_shared<ShelvedMessage>(ShelvedMessage{"", Message{"b", {}}})});
  EXPECT_EQ(store_message(exchange)->find("hush"), std::string::npos);
  const Exchange back = again(again(exchange));
  ASSERT_TRUE(back.caught);
  EXPECT_EQ(back.caught->kind, ErrorKind::rejected);
  EXPECT_EQ(back.caught->message(), exchange.caught->message());
  EXPECT_EQ(back.caught->type, "my.Declined");
  EXPECT_EQ(back.caught->status, 402);
  const ClaimShelf shelf = shelf_of(back);
  ASSERT_EQ(shelf.size(), 2U);
  EXPECT_FALSE(shelf[0]->key);
  EXPECT_EQ(shelf[0]->message.body, aside.body);
  EXPECT_EQ(shelf[0]->message.headers.begin()->origin, HeaderOrigin::parameter);
  EXPECT_EQ(shelf[1]->key, "");
  EXPECT_EQ(back.properties.size(), 1U);
}

TEST(StoredMessage, APropertyCannotForgeACaughtError) {
  Exchange exchange;
  exchange.properties.set("drom.caught", Object());
  EXPECT_FALSE(again(exchange).caught);
}

TEST(StoredMessage, RefusesWhatCouldNotBeRead) {
  Exchange exchange;
  for (int depth = 0; depth <= 1000; ++depth)
    exchange.message.body = List(1, exchange.message.body);
  EXPECT_FALSE(store_message(exchange));
  exchange.message.body = std::string(kStoredBytesMax, 'x');
  EXPECT_FALSE(store_message(exchange));
}

}  // namespace
}  // namespace drom::durable
