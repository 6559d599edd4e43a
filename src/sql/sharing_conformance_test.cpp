// How steps share the connections of every dialect: nested blocks, leases, and timeouts.
#include <list>

#include "rt/real_clock.hpp"
#include "rt/run_all.hpp"
#include "sql/database_fixture.hpp"
#include "sql/lease/leases.hpp"
#include "support/eip_fixture.hpp"

namespace drom::sql {
namespace {

using testing::call;
using testing::step;

// Routes over a data source with one connection. `database` is another process.
class Steps {
 public:
  Steps(testing::Harness& harness, std::shared_ptr<Database> source)
      : harness_(harness), source_(std::move(source)), clock_(make_real_clock(harness.io())) {
    register_steps(harness.registry());
  }
  ~Steps() { harness_.run(source_->close()); }
  Steps(const Steps&) = delete;
  Steps& operator=(const Steps&) = delete;

  Database& source() { return *source_; }
  bool sqlite() const { return source_->dialect() == Dialect::sqlite; }
  // It ends no statement, even when its client has left.
  bool babelfish() const {
    return source_->dialect() == Dialect::sqlserver &&
           !harness_.run(source_->execute("SELECT 1 WHERE @@VERSION LIKE 'Babelfish%'", {}))
                ->rows.empty();
  }
  // `$1` is the body.
  StepSpec sql(const std::string& text) {
    return call(as_process_function([this, text](Exchange& e) { return execute(e, text); }));
  }
  StepSpec insert(int offset) {
    return sql("INSERT INTO items VALUES ($1 + " + std::to_string(offset) + ", 'n')");
  }
  // Runs for longer than any test.
  std::string endless() const {
    if (source_->dialect() == Dialect::postgres) return "SELECT 1 FROM pg_sleep(900)";
    if (babelfish()) return "SELECT 1 FROM pg_sleep(8)";
    if (source_->dialect() == Dialect::sqlserver)
      return "SELECT max(checksum(a.name, b.name, c.name)) FROM sys.all_columns a, sys.all_columns b, sys.all_columns c";
    if (!sqlite()) return "SELECT SLEEP(900)";
    return "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000000000) "
           "SELECT max(i) FROM n";
  }
  // Messages with the bodies 1 to `count`, all at once.
  Batch through(const StepSpec& spec, int64_t count = 1) {
    Step& made = steps_.emplace_back(harness_.make_step(spec));
    Batch out;
    std::vector<async<>> all;
    for (int64_t i = 1; i <= count; ++i) out.emplace_back(Message{Value(i), {}}).from_route = &id_;
    for (Exchange& exchange : out) all.push_back(run(made, exchange));
    harness_.run(run_all(std::move(all)));
    return out;
  }
  void pause() { harness_.run(clock_->sleep(milliseconds(5))); }
  int ended = 0;  // statements

 private:
  async<> run(Step& made, Exchange& exchange) {
    Scope scope{*clock_, harness_.log(), harness_.rng(), harness_.env(), id_, {}};
    co_await run_one(made, exchange, scope);
  }
  async<Result<void>> execute(Exchange& exchange, std::string text) {
    Command command{std::move(text), {}, true};
    if (command.sql.contains("$1")) command.params.push_back(exchange.message.body);
    const Result<Rows> rows = co_await sql::run(exchange, *source_, std::move(command));
    ++ended;
    if (!rows) co_return rows.error();
    co_return Result<void>();
  }

  testing::Harness& harness_;
  std::shared_ptr<Database> source_;
  std::unique_ptr<Clock> clock_;
  std::string id_ = "r";
  std::list<Step> steps_;  // late branches still use them
};

StepSpec block(const char* propagation, std::vector<StepSpec> steps) {
  return step("transacted", std::move(steps)).set("ref", propagation);
}

StepSpec gather(StepSpec branch) {
  return step("multicast", {std::move(branch)})
      .set("parallelProcessing", "true")
      .set("failOnTimeout", "false")
      .set("timeout", "300ms");
}

bool eventually(Steps& steps, const std::function<bool()>& done) {
  for (int i = 0; i < 4000 && !done(); ++i) steps.pause();
  return done();
}

TEST_P(DatabaseConformance, RunsNestedBlocksOnAPoolOfOne) {
  run(kItems);
  Steps steps(harness, connect(1));
  const StepSpec third = block("requiresNew", {steps.insert(300)});
  const StepSpec second =
      block("requiresNew", {steps.insert(100), block("suppress", {steps.insert(200), third})});
  for (const Exchange& out : steps.through(block("required", {steps.insert(0), second}), 4)) {
    ASSERT_EQ(out.failed(), steps.sqlite());
    if (out.failed()) {
      EXPECT_EQ(out.error->kind, ErrorKind::config);
    }
  }
  EXPECT_EQ(count("items"), steps.sqlite() ? 0 : 16);
}

TEST_P(DatabaseConformance, RunsANestedBlockBeforeTheOuterOneHasAConnection) {
  run(kItems);
  Steps steps(harness, connect(1));
  steps.through(block("required", {block("requiresNew", {steps.insert(100)}), steps.insert(0)}), 4);
  EXPECT_EQ(count("items"), 8);
}

TEST_P(DatabaseConformance, ServesStoresAndLeasesWhileATransactionHoldsThePool) {
  if (database->dialect() == Dialect::sqlite) return;  // it has one writer
  run(kItems);
  ASSERT_TRUE(harness.run(database->script(Syntax::of(database->dialect()).stores.lease_table())));
  Steps steps(harness, connect(1, milliseconds(0)));
  auto open = harness.run(steps.source().begin());
  ASSERT_TRUE(in(**open, "INSERT INTO items VALUES (1, 'n')"));
  EXPECT_TRUE(harness.run(steps.source().execute("INSERT INTO items VALUES (2, 'n')", {})));
  Leases leases(steps.source(), "r", "me");
  LeaseRequest request;
  request.claim = 3;
  const auto answer = harness.run(leases.update(request, milliseconds(9000), {}));
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->held.size(), 3U);
  const Batch refused = steps.through(block("required", {steps.insert(10)}));
  ASSERT_TRUE(refused[0].failed());
  EXPECT_EQ(refused[0].error->blame, Blame::nobody);
}

TEST_P(DatabaseConformance, CancelsTheQueryOfALateBranch) {
  Steps steps(harness, connect(1));
  const std::string mark = "late_" + std::to_string(entropy_seed());
  EXPECT_TRUE(steps.through(gather(steps.sql(steps.endless() + " -- " + mark)))[0].running());
  ASSERT_TRUE(eventually(steps, [&] { return steps.ended == 1; }));
  for (const Exchange& next : steps.through(steps.sql("SELECT 7"), 20)) EXPECT_TRUE(next.running());
  if (steps.sqlite() || sqlserver()) return;
  const std::string running =
      database->dialect() == Dialect::postgres
          ? "pg_stat_activity WHERE state = 'active' AND query LIKE '%" + mark + "'"
          : "/*M! information_schema.processlist */ /*!80022 performance_schema.processlist */"
            " WHERE info LIKE '%" +
                mark + "'";
  EXPECT_EQ(count(running), 0);
}

TEST_P(DatabaseConformance, CancelsAndRollsBackAtTheTimeoutOfATransaction) {
  run(kItems);
  Steps steps(harness, connect(1));
  const Batch out = steps.through(
      block("required", {steps.insert(0), steps.sql(steps.endless())}).set("timeout", "300ms"));
  ASSERT_TRUE(out[0].failed());
  EXPECT_EQ(out[0].error->kind, ErrorKind::timeout);
  EXPECT_TRUE(steps.through(block("required", {steps.insert(0)}))[0].running());
  EXPECT_EQ(count("items"), 1);
}

// As after a failover: only a new session can reach the primary.
TEST_P(DatabaseConformance, LeavesASessionThatHasBecomeReadOnly) {
  if (GetParam().name == "PostgresPooler" || database->dialect() == Dialect::sqlite || sqlserver())
    return;
  run(kItems);
  run(database->dialect() == Dialect::mysql ? "SET SESSION TRANSACTION READ ONLY"
                                            : "SET default_transaction_read_only = on");
  EXPECT_EQ(fail("INSERT INTO items VALUES (1, 'n')").blame, Blame::nobody);
  run("INSERT INTO items VALUES (1, 'n')");
}

// The writes wait for a lock that is freed only after the timeout.
TEST_P(DatabaseConformance, CancelsALateWriteOnlyIfItsCallerGetsAnError) {
  run(kItems);
  Steps steps(harness, connect(1));
  if (steps.babelfish()) GTEST_SKIP() << "Babelfish lets a cancelled write wait on, and commits it";
  StepSpec breaker = step("circuitBreaker", {steps.insert(0)});
  breaker.clauses.push_back(step("resilience4jConfiguration")
                                .set("timeoutEnabled", "true")
                                .set("timeoutDuration", "300"));
  const auto lock = begin();
  ASSERT_TRUE(in(*lock, "INSERT INTO items VALUES (1, 'lock')"));
  EXPECT_TRUE(steps.through(breaker)[0].failed());
  ASSERT_TRUE(eventually(steps, [&] { return steps.ended == 1; }));
  EXPECT_TRUE(
      steps.through(gather(steps.sql("INSERT INTO items VALUES (1, 'late')")))[0].running());
  harness.run(lock->rollback());
  ASSERT_TRUE(eventually(steps, [&] { return steps.ended == 2; }));
  EXPECT_EQ(count("items WHERE name = 'late'"), 1);
}

}  // namespace
}  // namespace drom::sql
