#include "sql/pool.hpp"

#include <gtest/gtest.h>

#include <deque>

#include "sql/route_call.hpp"
#include "support/harness.hpp"

namespace drom::sql {
namespace {

using Kind = Caller::Kind;
using Use = Pool::Use;

class PoolTest : public ::testing::Test {
 protected:
  void TearDown() override { pass(std::chrono::seconds(11)); }

  // The permit is filled when the pool grants it.
  Pool::Permit& ask(Kind kind, Use use, size_t depth = 0, Cancellation* cancellation = nullptr) {
    Pool::Permit& permit = permits.emplace_back();
    Caller caller{kind, std::vector<const TransactionResource*>(depth)};
    harness.spawn(enter(std::move(caller), use, cancellation, permit));
    harness.settle();
    return permit;
  }
  async<> enter(Caller caller, Use use, Cancellation* cancellation, Pool::Permit& out) {
    out = co_await pool.enter(caller, use, cancellation, harness.clock(), std::chrono::seconds(10),
                              std::exchange(heir, nullptr));
    ++answered;
  }
  void release(Pool::Permit& permit) {
    permit.release();
    harness.settle();
  }
  void pass(milliseconds time) { harness.advance(time); }

  testing::Harness harness;
  Pool pool{2, Pool::Spares::allowed};
  std::deque<Pool::Permit> permits;
  std::shared_ptr<Pool::Heir> heir;  // of the next caller
  int answered = 0;
};

TEST_F(PoolTest, KeepsRoutesWithinItsSizeButNotLeases) {
  Pool::Permit& first = ask(Kind::route, Use::statement);
  ASSERT_TRUE(ask(Kind::route, Use::statement));
  const Pool::Permit& transaction = ask(Kind::route, Use::transaction);
  const Pool::Permit& statement = ask(Kind::route, Use::statement);
  EXPECT_TRUE(ask(Kind::lease, Use::statement));
  pass(std::chrono::seconds(5));
  EXPECT_FALSE(transaction);
  EXPECT_FALSE(statement);
  release(first);
  EXPECT_TRUE(transaction);
  EXPECT_FALSE(statement);
}

TEST_F(PoolTest, WorkAsideTakesNoPlaceFromOthers) {
  Pool::Permit& aside = ask(Kind::aside, Use::statement);
  EXPECT_TRUE(aside);
  EXPECT_TRUE(ask(Kind::route, Use::transaction));
  EXPECT_TRUE(ask(Kind::route, Use::transaction));
  const Pool::Permit& third = ask(Kind::route, Use::transaction);
  release(aside);
  EXPECT_FALSE(third);
  EXPECT_TRUE(ask(Kind::aside, Use::statement));
}

TEST_F(PoolTest, HasAPlaceForEveryDepthOfNesting) {
  ask(Kind::route, Use::transaction);
  ask(Kind::route, Use::transaction);
  for (size_t depth = 1; depth <= 5; ++depth)
    EXPECT_TRUE(ask(Kind::route, Use::transaction, depth));
  EXPECT_TRUE(ask(Kind::engine, Use::statement));
  EXPECT_TRUE(ask(Kind::route, Use::statement));
  EXPECT_FALSE(ask(Kind::route, Use::transaction));
}

TEST_F(PoolTest, AddsSparePlacesUpToItsSizeWhileANestedQueueStandsStill) {
  ask(Kind::route, Use::transaction);
  ask(Kind::route, Use::transaction);
  ASSERT_TRUE(ask(Kind::route, Use::statement, 1));
  const Pool::Permit& second = ask(Kind::route, Use::statement, 1);
  const Pool::Permit& third = ask(Kind::route, Use::statement, 1);
  EXPECT_FALSE(second);
  pass(std::chrono::seconds(5));
  EXPECT_TRUE(second);
  EXPECT_FALSE(third);
}

TEST_F(PoolTest, ServesALeaseFirstWhereThereIsOneWriter) {
  pool = Pool(1, Pool::Spares::none);
  Pool::Permit& writer = ask(Kind::route, Use::transaction);
  const Pool::Permit& route = ask(Kind::route, Use::transaction);
  const Pool::Permit& lease = ask(Kind::lease, Use::statement);
  pass(std::chrono::seconds(1));
  EXPECT_FALSE(lease);
  release(writer);
  EXPECT_TRUE(lease);
  EXPECT_FALSE(route);
}

TEST_F(PoolTest, ForgetsACancelledWaiter) {
  Pool::Permit& first = ask(Kind::route, Use::statement);
  ask(Kind::route, Use::statement);
  Cancellation cancellation;
  const Pool::Permit& cancelled = ask(Kind::route, Use::statement, 0, &cancellation);
  const Pool::Permit& next = ask(Kind::route, Use::statement);
  cancellation.request();
  harness.settle();
  EXPECT_EQ(answered, 3);
  release(first);
  EXPECT_FALSE(cancelled);
  EXPECT_TRUE(next);
}

TEST_F(PoolTest, AnHeirWaitsForItsPromisedPlaceButNotForLong) {
  Pool::Permit& slow = ask(Kind::route, Use::transaction);
  Pool::Permit& other = ask(Kind::route, Use::transaction);
  const auto own = heir = std::make_shared<Pool::Heir>();
  const Pool::Permit& promised = ask(Kind::route, Use::transaction);
  Pool::Permit& later = ask(Kind::route, Use::transaction);
  EXPECT_EQ(slow.promise(), own);
  EXPECT_FALSE(other.promise());
  release(other);
  EXPECT_TRUE(later);
  release(later);
  EXPECT_FALSE(promised);
  pass(milliseconds(500));
  EXPECT_TRUE(promised);
}

TEST_F(PoolTest, APromisedPlaceGoesToItsHeirBeforeOthers) {
  Pool::Permit& first = ask(Kind::route, Use::transaction);
  ask(Kind::route, Use::transaction);
  heir = std::make_shared<Pool::Heir>();
  const Pool::Permit& promised = ask(Kind::route, Use::transaction);
  ASSERT_TRUE(first.promise());
  ask(Kind::route, Use::transaction, 1);
  const Pool::Permit& nested = ask(Kind::route, Use::transaction, 1);
  release(first);
  EXPECT_TRUE(promised);
  EXPECT_FALSE(nested);
}

TEST(OnlyReads, TellsQueriesFromChanges) {
  for (const char* query : {"SELECT updated FROM t", "/* insert */ (select 1)", "-- x\nVALUES (1)",
                            "WITH a AS (SELECT 1) SELECT * FROM a FOR NO KEY UPDATE"})
    EXPECT_TRUE(only_reads(query)) << query;
  for (const char* change : {"UPDATE t SET a = 1", "CALL p()", "SELECT 1 INTO t", "/* select",
                             "WITH a AS (DELETE FROM t RETURNING 1) SELECT * FROM a",
                             "WITH a AS (SELECT 1) UPDATE t SET b = 1"})
    EXPECT_FALSE(only_reads(change)) << change;
}

}  // namespace
}  // namespace drom::sql
