// Reads beside thousands of rows that wait behind a failing key.
#include "outbox/relay/blocked_rows.hpp"

#include "outbox/relay/places_fixture.hpp"
#include "outbox/relay/sql_store.hpp"

namespace drom::outbox {
namespace {

using Ids = std::vector<int64_t>;

class BlockedRowsDb : public PlacesDb {
 protected:
  void SetUp() override {
    PlacesDb::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    run(insert("bad"));
    run("UPDATE outbox_x SET next_attempt_at = " + Syntax::of(database->dialect()).never());
  }
  std::string insert(const std::string& key, int rows = 1) const {
    std::string text =
        "INSERT INTO outbox_x (" + Syntax::of(database->dialect()).quoted("key") + ") VALUES ";
    for (int i = 0; i < rows; ++i) text += (i > 0 ? ", ('" : "('") + key + "')";
    return text;
  }
  // The floor after two surveys, which is what a server needs; 0: there is no jump.
  int64_t floor(BlockedRows& blocked) {
    std::optional<BlockedRows::Jump> jump;
    for (int i = 0; i < 2; ++i) {
      harness.advance(milliseconds(1000));
      blocked.read_was_slow();
      jump = harness.run(blocked.jump_for(trip));
    }
    return jump ? jump->floor : 0;
  }
  Ids read(RelayStore& store) {
    harness.advance(milliseconds(1000));
    Error failure;
    const relay::DataAnswer answer = harness.run(store.data(trip, &failure));
    EXPECT_TRUE(answer.ok) << failure.message();
    Ids out;
    for (const RelayRow& row : answer.rows) out.push_back(row.id);
    return out;
  }

  DataTrip trip{{}, {}, ReadRequest{3, 0, false, true, {}, {}, {}, {}}, 0};
};

TEST_P(BlockedRowsDb, TheFloorLiesBelowTheFirstRowOfAnotherKeyThatIsDue) {
  run(insert("later"));
  run("UPDATE outbox_x SET available_at = '2037-01-01 00:00:00' WHERE id = 2");
  run(insert("bad", 1500));
  run(insert("good"));
  run(insert("bad", 10));
  BlockedRows blocked(*database, harness.clock(), own_shape("outbox_x"));
  EXPECT_EQ(floor(blocked), 1502);
}

TEST_P(BlockedRowsDb, TheFloorWaitsForATransactionThatHasAnEarlierRow) {
  if (sqlite()) return;  // it has one writer at a time
  Result<std::unique_ptr<sql::Transaction>> slow = harness.run(connect()->begin());
  ASSERT_TRUE(slow.ok());
  run(insert("bad", 1200));
  ASSERT_TRUE(harness.run((*slow)->execute(insert("late"), List())).ok());
  run(insert("bad", 1200));
  BlockedRows blocked(*database, harness.clock(), own_shape("outbox_x"));
  EXPECT_EQ(floor(blocked), 0);
  ASSERT_TRUE(harness.run((*slow)->commit()).ok());
  EXPECT_EQ(floor(blocked), 1201);
}

TEST_P(BlockedRowsDb, ReadsJumpOverTheBlockedRowsUntilTheirKeyIsFree) {
  run(insert("bad", 1500));
  const auto store =
      make_sql_store(*database, harness.clock(),
                     {.shape = own_shape("outbox_x"), .owner = "me", .slow_read = milliseconds(0)});
  for (int i = 0; i < 3; ++i) EXPECT_EQ(read(*store), Ids());
  // A read that looked at the rows below the floor would find this one.
  run("UPDATE outbox_x SET " + Syntax::of(database->dialect()).quoted("key") +
      " = 'seen' WHERE id = 9");
  run(insert("good"));
  Error failure;
  relay::DataAnswer answer = harness.run(store->data(trip, &failure));
  ASSERT_EQ(answer.rows.size(), 1u);
  EXPECT_EQ(answer.rows[0].key, "good");
  run("UPDATE outbox_x SET next_attempt_at = '2020-01-01 00:00:00' WHERE id = 1");
  EXPECT_EQ(read(*store), (Ids{1, 2, 3}));
}

std::vector<Place> claim_places() {
  std::vector<Place> out = places();
  std::erase_if(out, [](const Place& place) {
    return place.mode != Mode::claim || place.dialect == sql::Dialect::sqlserver;
  });
  return out;
}

INSTANTIATE_TEST_SUITE_P(Places, BlockedRowsDb, ::testing::ValuesIn(claim_places()), place_name);

}  // namespace
}  // namespace drom::outbox
