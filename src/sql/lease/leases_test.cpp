#include "sql/lease/leases.hpp"

#include "rt/process_stats.hpp"
#include "support/sql_fixture.hpp"

namespace drom::sql {
namespace {

class SqlLeases : public testing::SqlTest {
 protected:
  void SetUp() override {
    SqlTest::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    ASSERT_TRUE(harness.run(database->script(Syntax::of(GetParam()).stores.lease_table())).ok());
  }
  LeaseAnswer update(const char* owner, LeaseRequest request,
                     Leases::Takeover takeover = Leases::Takeover::expired) {
    Leases leases(*database, "sagas", owner);
    const Result<LeaseAnswer> answer =
        harness.run(leases.update(std::move(request), std::chrono::hours(1), takeover));
    EXPECT_TRUE(answer.ok()) << answer.error().message();
    return answer ? *answer : LeaseAnswer();
  }
  bool passes_fence(const char* owner, const Holding& holding) {
    const Syntax& syntax = Syntax::of(GetParam());
    return !run("SELECT 1 FROM drom_lease WHERE " + is_leased(syntax, syntax.cast("$1", "integer")),
                List{holding.bucket, "sagas", owner, holding.token})
                .rows.empty();
  }
};

TEST_P(SqlLeases, ASecondOwnerGetsOnlyWhatTheFirstReleases) {
  EXPECT_EQ(update("a", {{}, 64}).held.size(), 64U);
  EXPECT_EQ(update("a", {{7}, 0}).held.size(), 63U);
  const LeaseAnswer shared = update("b", {{}, 64});
  ASSERT_EQ(shared.held.size(), 1U);
  EXPECT_EQ(shared.held[0].bucket, 7);
  EXPECT_EQ(shared.relays, 2);

  Leases first(*database, "sagas", "a");
  ASSERT_TRUE(harness.run(first.leave()).ok());
  const LeaseAnswer alone = update("b", {{}, 64});
  EXPECT_EQ(alone.held.size(), 64U);
  EXPECT_EQ(alone.relays, 1);
}

TEST_P(SqlLeases, ATakeoverFencesTheFormerOwner) {
  const Holding before = update("a", {{}, 1}).held.at(0);
  EXPECT_TRUE(passes_fence("a", before));
  const LeaseAnswer after = update("b", {{}, 1}, Leases::Takeover::any);
  EXPECT_EQ(after.relays, 1);
  EXPECT_GT(after.held.at(0).token, before.token);
  EXPECT_TRUE(passes_fence("b", after.held.at(0)));
  EXPECT_FALSE(passes_fence("a", before));
}

TEST_P(SqlLeases, ExpiredOwnersAreForgottenWithoutWaitingForOneThatReturns) {
  for (const char* const owner : {"a", "b", "gone"}) update(owner, {});
  run("UPDATE drom_lease SET expires_at = '2000-01-01'");
  if (GetParam() == Dialect::postgres) {
    auto other = harness.run(database->begin());
    ASSERT_TRUE(harness.run(
        (*other)->execute("UPDATE drom_lease SET token = 0 WHERE resource = 'sagas@b'", {})));
    EXPECT_EQ(update("a", {}).relays, 1);
    ASSERT_TRUE(harness.run((*other)->commit()));
  }
  update("a", {});
  EXPECT_EQ(run("SELECT owner FROM drom_lease WHERE bucket = -1").rows.size(), 1U);
}

TEST_P(SqlLeases, AClaimDoesNotWaitForAnOwnerThatRenewsItsExpiredBuckets) {
  for (const char* const owner : {"a", "b", "gone"}) update(owner, {{}, 2});
  run("UPDATE drom_lease SET expires_at = '2000-01-01'");
  auto other = harness.run(database->begin());
  ASSERT_TRUE(harness.run(
      (*other)->execute("UPDATE drom_lease SET expires_at = '2999-01-01' WHERE owner = 'b'", {})));
  // Elsewhere a renewal commits before its owner claims.
  const bool postgres = GetParam() == Dialect::postgres;
  if (!postgres) ASSERT_TRUE(harness.run((*other)->commit()));
  std::set<int> buckets;
  for (const Holding& one : update("a", {{}, 3}).held) buckets.insert(one.bucket);
  EXPECT_EQ(buckets, (std::set<int>{0, 1, 4, 5, 6}));
  if (postgres) ASSERT_TRUE(harness.run((*other)->commit()));
}

TEST_P(SqlLeases, AStepBackIsReportedOnceAndFencesAllEarlierWork) {
  Leases leases(*database, "sagas", "a");
  const auto renew = [&] {
    return harness.run(leases.update({{}, 1}, std::chrono::hours(1), Leases::Takeover::expired))
        .value();
  };
  const Holding before = renew().held.at(0);
  run("CREATE TABLE saved AS SELECT * FROM drom_lease");
  const LeaseAnswer lost = renew();
  EXPECT_FALSE(lost.went_back);
  run("DELETE FROM drom_lease");
  run("INSERT INTO drom_lease SELECT * FROM saved");
  const LeaseAnswer after = renew();
  EXPECT_TRUE(after.went_back);
  EXPECT_EQ(after.kept, 1);
  EXPECT_FALSE(passes_fence("a", before));
  EXPECT_FALSE(passes_fence("a", lost.held.at(1)));
  EXPECT_TRUE(passes_fence("a", after.held.at(0)));
  EXPECT_FALSE(renew().went_back);
  ASSERT_TRUE(harness.run(leases.leave()).ok());
  EXPECT_EQ(number("SELECT count(*) FROM drom_lease WHERE bucket < 0"), 0);
  EXPECT_FALSE(renew().went_back);
}

TEST_P(SqlLeases, ALongTermSparesWritesAndEndsWithTheHeartbeat) {
  if (!Syntax::of(GetParam()).stores.keep_buckets) return;
  for (const char* const death :
       {"UPDATE drom_lease SET expires_at = now()", "DELETE FROM drom_lease"}) {
    run("DELETE FROM drom_lease");
    Leases leases(*database, "sagas", "a");
    const auto renew = [&](int claim) {
      return harness
          .run(leases.update({{}, claim}, std::chrono::hours(1), Leases::Takeover::expired))
          ->held.size();
    };
    const auto writer = [&] {
      return number("SELECT max(xmin::text::bigint) FROM drom_lease WHERE bucket >= 0");
    };
    renew(64);
    renew(0);
    const int64_t before = writer();
    EXPECT_EQ(renew(0), 64U);
    EXPECT_EQ(update("b", {{}, 4}).held.size(), 0U);
    EXPECT_EQ(writer(), before);

    run(std::string(death) + " WHERE resource = 'sagas@a'");
    EXPECT_EQ(update("b", {{}, 4}).held.size(), 4U);
    EXPECT_EQ(renew(0), 60U);
    EXPECT_EQ(update("b", {{}, 4}).held.size(), 4U);
  }
}

TEST_P(SqlLeases, AStartIsRefusedOnlyBesideALiveOwnerOfAnOldRelease) {
  update("b", {{}, 4});
  EXPECT_GE(number("SELECT token FROM drom_lease WHERE resource = 'sagas@b'"), 6000);
  const auto beside = [&](const std::string& change, const char* resource = "sagas") {
    run("UPDATE drom_lease SET " + change + " WHERE resource = 'sagas@b'");
    Leases leases(*database, resource, "a");
    leases.set_prefix("shop.");
    const Result<void> checked = harness.run(leases.check_releases());
    return checked ? std::string() : checked.error().what;
  };
  EXPECT_EQ(beside("token = token"), "");
  EXPECT_EQ(beside("token = 1"), "");
  EXPECT_EQ(beside("token = 1002003"), "");
  EXPECT_TRUE(beside("token = 4001").contains("of release 0.4.1 works on sagas"));
  EXPECT_TRUE(beside("token = 0").contains("of release 0.3.0 or earlier"));
  EXPECT_TRUE(beside("token = 0").ends_with("[E0630]"));
  EXPECT_EQ(beside("token = 0", "saga"), "");
  EXPECT_EQ(beside("expires_at = '2000-01-01'"), "");
}

TEST_P(SqlLeases, LiveHoldersAreNamedByTheirProcess) {
  update("gone", {});
  run("UPDATE drom_lease SET expires_at = '2000-01-01'");
  run("INSERT INTO drom_lease VALUES ('log', 0, 'id 7@far', 1, '2999-01-01')");
  EXPECT_EQ(harness.run(lease_holders(*database))->size(), 1U);
  update("a", {{}, 64});
  const Result<std::vector<LeaseHolder>> holders = harness.run(lease_holders(*database));
  std::set<std::string> names;
  for (const LeaseHolder& one : *holders) names.insert(one.resource + " " + one.process);
  EXPECT_EQ(names, (std::set<std::string>{"log 7@far", "sagas " + process_name()}));
}

INSTANTIATE_TEST_SUITE_P(Dialects, SqlLeases, ::testing::ValuesIn(testing::all_dialects()),
                         testing::dialect_name);

}  // namespace
}  // namespace drom::sql
