// Log mode on a real PostgreSQL: how a backlog is read. log_db_test.cpp instantiates the suite.
#include "outbox/relay/log_mode_fixture.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"

namespace drom::outbox {
namespace {

TEST_P(LogModeDb, LargeRowsAmongTheSmallOnesOfABacklogArriveWhole) {
  const auto size_of = [](size_t i) { return i == 65 || i % 3000 == 0 ? 300'000U : 6U; };
  run("INSERT INTO outbox_x_log (key, payload) SELECT i, rpad('', CASE WHEN i = 65 OR i % 3000 = 0 "
      "THEN 300000 ELSE 6 END, 'x') FROM generate_series(1, 9000) AS i");
  start();
  ASSERT_TRUE(wait_for(9000));
  EXPECT_TRUE(drained());
  std::set<std::string> keys;
  for (const Seen& one : seen) {
    keys.insert(one.key);
    ASSERT_EQ(one.body.size(), size_of(std::stoul(one.key))) << one.key;
  }
  EXPECT_EQ(keys.size(), 9000U);
}

TEST_P(LogModeDb, ALargeBacklogIsReadInPagesAndCheckpointedWithin) {
  insert_many(1, 20'000, 100);
  start();
  ASSERT_TRUE(wait_for(20'000));
  EXPECT_TRUE(drained());
  EXPECT_EQ(seen.size(), 20'000u);
  EXPECT_EQ(distinct().size(), 20'000u);
  expect_key_order();
}

TEST_P(LogModeDb, NeitherAPageNorTheStatusReadsTheWholeBacklog) {
  insert_many(1, 100, 10);
  run("ANALYZE outbox_x_log");
  const auto plan_of = [&](const std::string& settings, const std::string& statement, List params) {
    std::vector<sql::Command> commands;
    commands.push_back({settings, {}});
    commands.push_back({"EXPLAIN " + statement, std::move(params)});
    const Result<std::vector<sql::Rows>> done = harness.run(database->execute_all(commands));
    std::string plan = done ? "" : done.error().message();
    if (done)
      for (const List& row : done->back().rows) plan += row[0].to_text() + "\n";
    return plan;
  };
  const LogStatements statements = make_log_statements(options.table);
  for (const std::string& page : {statements.read_page, statements.read_small_page}) {
    const std::string plan = plan_of(statements.planner, page, {0, "3:3:", "4:4:", 2000});
    EXPECT_NE(plan.find("Merge Append"), std::string::npos) << plan;
    EXPECT_EQ(plan.find("Sort  ("), std::string::npos) << plan;
  }
  const std::string plan = plan_of(kPostgresOutbox.follow_indexes(), statements.pending,
                                   {"9", "{3}", "3:9:3", 0, Value(), 100});
  EXPECT_NE(plan.find("Index Cond"), std::string::npos) << plan;
  EXPECT_EQ(plan.find("Seq Scan"), std::string::npos) << plan;
}

}  // namespace
}  // namespace drom::outbox
