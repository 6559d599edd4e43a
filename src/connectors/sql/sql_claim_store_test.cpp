#include "connectors/sql/sql_claim_store.hpp"

#include "support/sql_fixture.hpp"

namespace drom {
namespace {

using SqlClaims = testing::SqlTest;

TEST_P(SqlClaims, KeepsAnyBytesUntilTheyAreRemovedOrExpire) {
  const auto store = sqlc::make_claim_store(*database, {.name = "claims"});
  EXPECT_FALSE(harness.run(sqlc::make_claim_store(*database, {"claims", false})->open()).ok());
  ASSERT_TRUE(harness.run(store->open()).ok());
  Exchange exchange;
  std::vector<std::string> tickets;
  const auto at = [](size_t second) { return WallTime(std::chrono::seconds(second)); };
  for (const std::string& payload :
       {std::string("\0\xff", 2), std::string(), std::string("\\x41"), std::string(2 << 20, 'a')}) {
    tickets.push_back(new_ticket(at(tickets.size())));
    const Claim claim{"bytes a/b", Message{Bytes::received(Bytes(payload)), {}}};
    ASSERT_TRUE(harness.run(store->put(tickets.back(), claim, exchange)).ok());
    const Claim back = harness.run(store->get(tickets.back(), exchange)).value().value();
    EXPECT_EQ(back.label, claim.label);
    EXPECT_TRUE(back.content.body.is_bytes() && back.content.body.raw() == payload);
  }
  ASSERT_TRUE(harness.run(store->remove(tickets[3])).ok());
  ASSERT_TRUE(harness.run(store->purge(ticket_bound(at(2)))).ok());
  for (const std::string& ticket : tickets)
    EXPECT_EQ(harness.run(store->get(ticket, exchange))->has_value(), ticket == tickets[2]);
}

INSTANTIATE_TEST_SUITE_P(Dialects, SqlClaims, ::testing::ValuesIn(testing::all_dialects()),
                         testing::dialect_name);

}  // namespace
}  // namespace drom
