// Subscribers without a database: their names, and routes that do not go together.
#include <gtest/gtest.h>

#include "generated/plugins.hpp"
#include "outbox/table/subscribers.hpp"
#include "sql/sqlite/sqlite_database.hpp"
#include "support/endpoints.hpp"

namespace drom::outbox {
namespace {

TEST(Subscribers, ANameIsPartOfATableName) {
  EXPECT_EQ(*checked_subscriber("Billing2"), "billing2");
  EXPECT_EQ(subscriber_table("sales.outbox", "billing"), "sales.outbox__billing");
  for (const char* wrong :
       {"", "2nd", "order-mail", "a_log", "a;b", "ä", "abcdefghijklmnopqrstu"}) {
    const Result<std::string> name = checked_subscriber(wrong);
    ASSERT_FALSE(name.ok()) << wrong;
    EXPECT_NE(name.error().hint.find("letter"), std::string::npos);
  }
}

class SubscribingRoutes : public ::testing::Test {
 protected:
  void SetUp() override {
    sql::SqliteOptions options;
    options.name = "db";
    options.file = ":memory:";
    harness.registry().bind<sql::Database>(
        "db",
        sql::make_sqlite(std::move(options), harness.io(), harness.clock(), harness.captured));
    register_outbox_connector(harness.registry());
  }
  Result<std::unique_ptr<Consumer>> read(testing::Options options) {
    options.emplace_back("name", "orders");
    return testing::make_endpoint(harness, "outbox", options)->make_consumer();
  }
  testing::Harness harness;
};

TEST_F(SubscribingRoutes, NamedOnesAreOtherSourcesThanTheOutbox) {
  const auto source = [&](testing::Options options) {
    options.emplace_back("name", "orders");
    return testing::make_endpoint(harness, "outbox", options)->source();
  };
  EXPECT_NE(source({{"subscriber", "a"}}), source({{"subscriber", "b"}}));
  EXPECT_EQ(source({{"subscriber", "a"}}), source({{"subscriber", "A"}}));
}

TEST_F(SubscribingRoutes, ARouteWithoutANameWouldTakeEventsAway) {
  EXPECT_TRUE(read({{"subscriber", "a"}}).ok());
  EXPECT_TRUE(read({{"subscriber", "b"}}).ok());
  const auto nameless = read({});
  ASSERT_FALSE(nameless.ok());
  EXPECT_EQ(nameless.error().kind, ErrorKind::config);
  EXPECT_NE(nameless.error().hint.find("subscriber="), std::string::npos);
}

TEST_F(SubscribingRoutes, AStreamHasNone) {
  const auto made = testing::try_endpoint(
      harness, "outbox", {{"name", "orders"}, {"subscriber", "a"}, {"mode", "cdc"}});
  ASSERT_FALSE(made.ok());
  EXPECT_NE(made.error().hint.find("mode=log"), std::string::npos);
}

TEST_F(SubscribingRoutes, ATableOfAnotherFormatHasNone) {
  const auto made = testing::try_endpoint(
      harness, "outbox", {{"name", "orders"}, {"subscriber", "a"}, {"format", "debezium"}});
  ASSERT_FALSE(made.ok());
  EXPECT_NE(made.error().what.find("another format"), std::string::npos);
}

}  // namespace
}  // namespace drom::outbox
