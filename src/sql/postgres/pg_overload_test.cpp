// What happens while callers wait for the pool: trips behind a COMMIT, and shared commits.
#include <libpq-fe.h>

#include <random>

#include "rt/real_clock.hpp"
#include "rt/run_all.hpp"
#include "sql/database_fixture.hpp"
#include "sql/driver.hpp"
#include "sql/postgres/pg_connection.hpp"

namespace drom::sql {
namespace {

enum class Ending : uint8_t { commit, with_last, last_fails, commit_fails, first_fails, rollback };

class PgOverload : public DatabaseConformance {
 protected:
  void use_pool(size_t places) {
    harness.run(database->close());
    database = connect(places, std::chrono::seconds(60));
    run("CREATE TABLE t (id int PRIMARY KEY, late int UNIQUE DEFERRABLE INITIALLY DEFERRED, n serial)");
    run("INSERT INTO t VALUES (0, 0)");
  }
  static Command add(int id, Value late = {}) {
    return {"INSERT INTO t VALUES ($1, $2) RETURNING txid_current()", values(id, std::move(late))};
  }
  std::unique_ptr<Transaction> holder(const std::string& statement = "SELECT 1") {
    std::unique_ptr<Transaction> out = begin();
    EXPECT_TRUE(in(*out, statement));
    return out;
  }

  // Notes the id in `done` if it has committed.
  async<> transact(int id, Ending ending, Command last = {}) {
    Result<std::unique_ptr<Transaction>> begun = co_await database->begin();
    auto& own = static_cast<DriverTransaction&>(**begun);
    const std::vector<Command> first(1, add(ending == Ending::first_fails ? 0 : id,
                                            ending == Ending::commit_fails ? Value(0) : Value()));
    const Result<std::vector<Rows>> rows = co_await own.execute_all(first);
    EXPECT_EQ(rows.ok(), ending != Ending::first_fails) << id;
    if (ending == Ending::rollback) co_return co_await own.rollback();
    if (last.sql.empty()) last = add(ending == Ending::last_fails ? 0 : -id);
    if (ending == Ending::with_last || ending == Ending::last_fails)
      own.postpone({last, [](Result<Rows>&) {}});
    const Result<void> committed = co_await own.commit();
    if (committed) done.insert(id);
  }
  async<> share(Command command, Result<Rows>& out) {
    out = co_await run_shared(*database, std::move(command));
  }
  async<> until(std::function<bool()> reached) {
    for (int i = 0; i < 6000 && !reached(); ++i) co_await real_clock->sleep(milliseconds(10));
    EXPECT_TRUE(reached());
  }
  std::set<int> stored() {
    std::set<int> out;
    for (const List& row : run("SELECT id FROM t WHERE id > 0").rows)
      out.insert(static_cast<int>(*row[0].as_int()));
    return out;
  }

  std::unique_ptr<Clock> real_clock = make_real_clock(harness.io());
  std::set<int> done;
};

TEST_P(PgOverload, EachTransactionOfASessionHasItsOwnOutcomeAndRunsOnce) {
  use_pool(1);
  const Value session = run("SELECT pg_backend_pid()").rows[0][0];
  std::mt19937 random(63);
  std::vector<async<>> all;
  std::set<int> expected;
  int64_t inserts = 1;
  for (int id = 1; id <= 300; ++id) {
    const auto ending = static_cast<Ending>(random() % 6);
    if (ending == Ending::commit || ending == Ending::with_last) expected.insert(id);
    inserts += ending == Ending::with_last || ending == Ending::last_fails ? 2 : 1;
    all.push_back(transact(id, ending));
  }
  harness.run(run_all(std::move(all)));
  EXPECT_EQ(done, expected);
  EXPECT_EQ(stored(), expected);
  EXPECT_EQ(run("SELECT last_value FROM t_n_seq").rows[0][0], Value(inserts));
  EXPECT_EQ(run("SELECT pg_backend_pid()").rows[0][0], session);
}

TEST_P(PgOverload, ATransactionSurvivesWhatTheOneBeforeItDoesToTheSession) {
  use_pool(1);
  std::set<int> expected;
  int id = 0;
  for (const char* const harm :
       {"SELECT pg_terminate_backend(pg_backend_pid())", "DEALLOCATE ALL"}) {
    std::vector<async<>> all;
    all.push_back(transact(++id, Ending::with_last, Command{harm, {}}));
    all.push_back(transact(++id, Ending::commit));
    expected.insert(id);
    harness.run(run_all(std::move(all)));
  }
  EXPECT_EQ(done, expected);
  EXPECT_EQ(stored(), expected);
}

TEST_P(PgOverload, TheNextTransactionBeginsBeforeTheAnswerToACommitIsRead) {
  use_pool(1);
  harness.run(transact(1, Ending::commit));  // prepares the statement
  const std::string look = "SELECT 1 FROM " + run("SELECT current_schema").rows[0][0].to_text() +
                           ".t_n_seq WHERE last_value = 3";
  const std::unique_ptr<Transaction> first = holder();
  harness.spawn(transact(2, Ending::commit));
  harness.settle();
  const PgHandle other(PQconnectdb(std::getenv("DROM_TEST_POSTGRES")));
  bool begun = false;
  const auto watch = [&](Result<Rows>&) {  // blocks the event loop
    for (int i = 0; i < 100'000 && !begun; ++i)
      begun = PQntuples(PgAnswer(PQexec(other.get(), look.c_str())).get()) == 1;
  };
  static_cast<DriverTransaction&>(*first).postpone({Command{"SELECT 1", {}}, watch});
  EXPECT_TRUE(harness.run(first->commit()));
  EXPECT_TRUE(begun);
  harness.run(until([&] { return done.contains(2); }));
}

TEST_P(PgOverload, ATransactionDoesNotWaitBehindALockedOneAndHasOneEffect) {
  use_pool(3);
  const std::unique_ptr<Transaction> locker = holder("UPDATE t SET n = 0 WHERE id = 0");
  const std::unique_ptr<Transaction> idle = holder();
  const std::unique_ptr<Transaction> blocked = holder();
  ASSERT_TRUE(harness.run(blocked->execute_all({add(1)})));
  harness.spawn(transact(2, Ending::commit));
  harness.settle();
  static_cast<DriverTransaction&>(*blocked).postpone(
      {Command{"UPDATE t SET n = 9 WHERE id = 0", {}}, [this](Result<Rows>& rows) {
         if (rows) done.insert(1);
       }});
  const auto commit = [](Transaction& one) -> async<> {
    const Result<void> committed = co_await one.commit();
    EXPECT_TRUE(committed);
  };
  harness.spawn(commit(*blocked));
  harness.settle();
  harness.run(idle->rollback());
  harness.run(until([&] { return done.contains(2); }));
  EXPECT_FALSE(done.contains(1));
  harness.run(locker->rollback());
  harness.run(until([&] { return done.contains(1); }));
  EXPECT_EQ(stored(), (std::set{1, 2}));
}

TEST_P(PgOverload, OwnWritesShareACommitButNotAFailureOrALock) {
  use_pool(1);
  const auto together = [&](std::vector<Command> commands, std::vector<Result<Rows>>& results) {
    results.assign(commands.size(), Error());
    for (size_t i = 0; i < commands.size(); ++i) harness.spawn(share(commands[i], results[i]));
    harness.run(until([&] { return results.front() && results.back(); }));
  };
  const std::unique_ptr<Transaction> locker = holder("UPDATE t SET n = 0 WHERE id = 0");
  harness.spawn(transact(1, Ending::commit));
  harness.settle();
  std::vector<Result<Rows>> good, mixed, locked;
  together({add(2), add(3)}, good);
  EXPECT_EQ(good[0]->rows, good[1]->rows);
  together({add(4), add(2), add(5)}, mixed);
  together({add(6), Command{"UPDATE t SET n = 9 WHERE id = 0", {}}, add(7)}, locked);
  EXPECT_FALSE(locked[1]);
  harness.run(locker->rollback());
  harness.run(until([&] { return locked[1] && done.contains(1); }));
  EXPECT_EQ(mixed[1].error().type, "23505");
  EXPECT_EQ(stored(), (std::set{1, 2, 3, 4, 5, 6, 7}));
}

INSTANTIATE_TEST_SUITE_P(Postgres, PgOverload, ::testing::Values(postgres_backend()));

}  // namespace
}  // namespace drom::sql
