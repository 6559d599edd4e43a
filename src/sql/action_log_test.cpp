#include "sql/action_log.hpp"

#include "support/sql_fixture.hpp"

namespace drom::sql {
namespace {

class ActionLog : public testing::SqlTest {
 protected:
  void record(const work::Order& order, const std::optional<work::StoredMessage>& original = {},
              const std::vector<std::string>& event_ids = {}) {
    const Result<bool> ready = harness.run(prepare_action_log(*database));
    ASSERT_TRUE(ready.ok()) << ready.error().message();
    ASSERT_TRUE(*ready);
    const auto done = harness.run(database->execute_all(
        record_order(GetParam(), store_, order, order.ids, original, event_ids)));
    ASSERT_TRUE(done.ok()) << done.error().message();
  }
  work::Detail recorded(work::Item item) {
    work::Detail detail{std::move(item)};
    const Result<void> added = harness.run(add_recorded_orders(*database, store_, detail));
    EXPECT_TRUE(added.ok()) << added.error().message();
    return detail;
  }

  work::Info store_{"group", "carts", "db", {}};
};

TEST_P(ActionLog, KeepsOrdersAndOriginalsForEachItem) {
  EXPECT_TRUE(recorded({"7"}).events.empty());
  const std::string bytes("\xff\0a", 3);
  Object headers;
  headers.append("rate", Decimal{"1.10"});
  record({"edit", {"7"}, "ann", "a typo"}, work::StoredMessage{bytes, headers});
  record({"edit", {"7"}, "ann"}, work::StoredMessage{""});
  record({"replay", {"7", "8"}, "bob", "", std::nullopt, "billing"});

  const work::Detail detail = recorded({"7"});
  ASSERT_EQ(detail.events.size(), 3U);
  EXPECT_EQ(detail.events[0].actor, "ann");
  EXPECT_EQ(detail.events[0].detail, "a typo");
  EXPECT_EQ(detail.events[2].what, "replay to billing");
  ASSERT_EQ(detail.originals.size(), 2U);
  EXPECT_EQ(detail.originals[0].body, bytes);
  EXPECT_EQ(detail.originals[0].headers.find("rate")->to_text(), "1.10");
  EXPECT_EQ(detail.originals[1].body, "");
  EXPECT_EQ(recorded({"8"}).events.size(), 1U);
}

TEST_P(ActionLog, TellsSimilarAndReusedIdsApart) {
  const std::string wide(5000, 'k');
  record({"retry", {wide + "1", "a ", std::string("b\0\xff", 3)}, "ann"});
  record({"retry", {"9"}, "ann"}, std::nullopt, {"first"});
  for (const std::string& id : {wide + "1", std::string("a "), std::string("b\0\xff", 3)})
    EXPECT_EQ(recorded({id}).events.size(), 1U);
  for (const std::string& id : {wide + "2", std::string("a"), std::string("b")})
    EXPECT_TRUE(recorded({id}).events.empty());
  EXPECT_EQ(recorded({.id = "9", .event_id = "first"}).events.size(), 1U);
  EXPECT_TRUE(recorded({.id = "9", .event_id = "second"}).events.empty());
}

INSTANTIATE_TEST_SUITE_P(Dialects, ActionLog, ::testing::ValuesIn(testing::all_dialects()),
                         testing::dialect_name);

}  // namespace
}  // namespace drom::sql
