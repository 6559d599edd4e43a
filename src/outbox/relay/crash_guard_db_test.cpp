// An event that kills the process. A crash is a stop after which drom_lease is put back as it was.
#include <thread>

#include "outbox/relay/places_fixture.hpp"

namespace drom::outbox {
namespace {

class CrashGuardDb : public PlacesDb {
 protected:
  void SetUp() override {
    PlacesDb::SetUp();
    options.policy.lease = seconds(60);  // a lapse would change the order of the keys
  }

  // Runs a relay until it hands out `killer` (true), or `last` has been delivered (false).
  bool dies_of(const std::string& killer, const std::string& last) {
    const std::unique_ptr<Consumer> relay = make_consumer(services(), options);
    EXPECT_TRUE(harness.run(relay->open()).ok());
    bool dies = false;
    while (!dies && !delivered.contains(last)) {
      Result<Batch> batch = harness.run(relay->poll(32));
      dies = std::ranges::any_of(
          *batch, [&](const Exchange& one) { return one.message.body.to_text() == killer; });
      if (dies) break;
      std::vector<Receipt> receipts;
      for (Exchange& exchange : *batch) {
        delivered.insert(exchange.message.body.to_text());
        receipts.push_back({std::move(exchange), Outcome::done});
      }
      EXPECT_TRUE(harness.run(relay->settle(std::move(receipts))).ok());
    }
    const sql::Rows notes = run(std::string("SELECT resource, bucket, token") + kNotes);
    relay->stop();
    harness.run(relay->close());
    if (dies) undo_stop(notes);
    return dies;
  }
  void undo_stop(const sql::Rows& notes) {
    run("UPDATE drom_lease SET owner = 'killed' WHERE bucket >= 0");
    run(std::string("DELETE") + kNotes);
    for (const List& note : notes.rows)
      run("INSERT INTO drom_lease VALUES ('" + note[0].to_text() + "', " + note[1].to_text() +
          ", '', " + note[2].to_text() + ", " + Syntax::of(database->dialect()).never() + ")");
  }
  async<> freeze(milliseconds after, milliseconds length) {
    co_await clock->sleep(after);
    std::this_thread::sleep_for(length);  // lint: allow(sleep) a frozen process
  }
  int64_t notes() { return number(std::string("SELECT count(*)") + kNotes); }

  static constexpr const char* kNotes = " FROM drom_lease WHERE resource LIKE '%:started'";
  std::set<std::string> delivered;
};

TEST_P(CrashGuardDb, TheKillerIsSetAsideWithTheReasonAndItsNeighboursAreDelivered) {
  send(1, 9);
  int crashes = 0;
  while (crashes < 20 && dies_of("3", "9")) ++crashes;
  EXPECT_EQ(crashes, 7);
  EXPECT_FALSE(dies_of("3", "8")) << "it has the key of the killer";
  EXPECT_EQ(delivered, (std::set<std::string>{"1", "2", "4", "5", "6", "7", "8", "9"}));
  const sql::Rows dead = run("SELECT payload, last_error FROM outbox_x WHERE status = 'dead'");
  ASSERT_EQ(dead.rows.size(), 1u);
  EXPECT_EQ(dead.rows[0][0].to_text(), "3");
  EXPECT_EQ(dead.rows[0][1].to_text(), crash_reason(6));
  EXPECT_EQ(number(std::string("SELECT count(*)") + kNotes + " AND bucket = 3"), 0)
      << "a retry starts it anew";
}

TEST_P(CrashGuardDb, ASuspectStartsOnlyWhenTheProcessHasLivedForAWhile) {
  send(1, 2);
  for (int crashes = 0; crashes < 4; ++crashes) ASSERT_TRUE(dies_of("1", "2"));
  const SteadyTime started = services().clock.steady();
  ASSERT_TRUE(dies_of("1", "2"));
  EXPECT_GE(services().clock.steady() - started, milliseconds(500));
}

TEST_P(CrashGuardDb, ALeaseThatLapsesWhileASuspectWaitsLeavesItsCount) {
  send(1, 1);
  for (int crashes = 0; crashes < 5; ++crashes) ASSERT_TRUE(dies_of("1", "none"));
  options.policy.lease = milliseconds(300);
  harness.spawn(freeze(milliseconds(700), milliseconds(700)));  // in its wait of one second
  ASSERT_TRUE(dies_of("1", "none"));
  EXPECT_EQ(number(std::string("SELECT token") + kNotes), 5);
}

TEST_P(CrashGuardDb, UnderFailurePolicyBlockTheKillerIsParked) {
  options.policy.on_exhausted = OnExhausted::block;
  send(1, 2);
  for (int crashes = 0; crashes < 7; ++crashes) ASSERT_TRUE(dies_of("1", "2"));
  EXPECT_FALSE(dies_of("1", "2"));
  EXPECT_EQ(number("SELECT count(*) FROM outbox_x WHERE status = 'parked'"), 1);
}

TEST_P(CrashGuardDb, CrashesAtOneEventAfterTheOtherSetNoneAside) {
  send(1, 12);
  for (int event = 1; event <= 10; ++event) ASSERT_TRUE(dies_of(std::to_string(event), "12"));
  EXPECT_FALSE(dies_of("none", "12"));
  EXPECT_EQ(delivered.size(), 12u);
  EXPECT_EQ(number("SELECT count(*) FROM outbox_x WHERE status IN ('dead', 'parked')"), 0);
}

TEST_P(CrashGuardDb, NothingIsWrittenBeforeASendUnlessTheLastRelayHasCrashed) {
  send(1, 3);
  ASSERT_TRUE(dies_of("1", "3"));
  EXPECT_EQ(notes(), 0);
  ASSERT_TRUE(dies_of("1", "3"));
  EXPECT_EQ(notes(), 3);
}

INSTANTIATE_TEST_SUITE_P(Places, CrashGuardDb, ::testing::ValuesIn(places()), place_name);

class CrashGuardLogDb : public LogModeDb {
 protected:
  CrashGate turns;
};

// The held row gets the turn first, and reaches the route only through the relay of the log.
TEST_P(CrashGuardLogDb, ASuspectOfTheLogDoesNotKeepAHeldSuspectFromItsTurn) {
  start();
  send("0", "a");
  ASSERT_TRUE(wait_for(1));
  ASSERT_TRUE(drained());
  stop_all();
  run("INSERT INTO outbox_x (key, payload) VALUES ('held', '1')");
  send("2", "logged");
  run("UPDATE drom_lease SET owner = 'killed' WHERE bucket >= 0");
  run("INSERT INTO drom_lease SELECT 'outbox_x:started', id, '', 2, 'infinity' FROM outbox_x");
  run("INSERT INTO drom_lease SELECT 'outbox_x_log:started', id, '', 4, 'infinity' FROM "
      "outbox_x_log WHERE payload = '2'");
  OutboxServices sharing = services(*database);
  sharing.turns = &turns;
  Pump& pump = *pumps.emplace_back(std::make_unique<Pump>());
  pump.seen = &seen;
  pump.start(harness, make_consumer(sharing, options));
  ASSERT_TRUE(wait_for(3));
  EXPECT_TRUE(drained());
  EXPECT_EQ(seen.size(), 3u);
  EXPECT_EQ(distinct(), (std::set<std::string>{"0", "1", "2"}));
}

INSTANTIATE_TEST_SUITE_P(Modes, CrashGuardLogDb, ::testing::Values(Mode::log, Mode::cdc),
                         mode_name);

}  // namespace
}  // namespace drom::outbox
