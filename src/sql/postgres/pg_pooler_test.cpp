// PostgreSQL through PgBouncer in transaction mode: the next transaction can run in another
// session.
#include <gtest/gtest.h>
#include <libpq-fe.h>
#include <unistd.h>

#include <cstdlib>

#include "sql/database_fixture.hpp"
#include "sql/postgres/postgres_database.hpp"

namespace drom::sql {
namespace {

const char* const kNoPooler =
    "DROM_TEST_POSTGRES_POOLER (a libpq conninfo) is not set: poolers are not tested";

void admin(const std::string& sql) {
  PGconn* const connection = PQconnectdb(std::getenv("DROM_TEST_POSTGRES"));
  PGresult* const result = PQexec(connection, sql.c_str());
  EXPECT_FALSE(PQresultStatus(result) == PGRES_FATAL_ERROR) << PQerrorMessage(connection);
  PQclear(result);
  PQfinish(connection);
}

// PgBouncer accepts no `search_path` from clients, so each test has a separate database.
class PooledDatabase final : public TestDatabase {
 public:
  PooledDatabase() {
    static int number = 0;
    name_ = "drom_p" + std::to_string(::getpid()) + "_" + std::to_string(++number);
    admin("CREATE DATABASE " + name_);
  }
  ~PooledDatabase() override { admin("DROP DATABASE " + name_ + " WITH (FORCE)"); }

  std::shared_ptr<Database> connect(testing::Harness& harness, size_t places,
                                    milliseconds patience) override {
    PostgresOptions options;
    options.name = "test";
    options.url = std::getenv("DROM_TEST_POSTGRES_POOLER");
    options.keywords.emplace_back("dbname", name_);
    options.pool_size = places;
    options.acquire_timeout = patience;
    options.instance = name_;
    return make_postgres(std::move(options), harness.io(), harness.clock(), harness.log());
  }

 private:
  std::string name_;
};

class PgPooler : public DatabaseConformance {};

// Keeps one session of the server busy, so that the next transaction gets another one.
std::unique_ptr<Transaction> hold(testing::Harness& harness, Database& database) {
  auto begun = harness.run(database.begin());
  const Result<Rows> held = harness.run((*begun)->execute("SELECT 1", {}));
  EXPECT_TRUE(held);
  return std::move(*begun);
}

TEST_P(PgPooler, GivesEachStatementItsOwnAnswerInWhicheverSessionItRuns) {
  const std::shared_ptr<Database> other = connect();
  const auto ask = [&](Database& from, int n) {
    const std::string text = std::to_string(n);
    const Result<Rows> rows = harness.run(from.execute("SELECT " + text, {}));
    ASSERT_TRUE(rows) << rows.error().message();
    EXPECT_EQ(rows->rows.at(0).at(0), Value(n));
  };
  for (int round = 0; round < 3; ++round) {
    for (int n = 0; n < 4; ++n) ask(*database, n);
    const auto first = hold(harness, *other);
    for (int n = 0; n < 4; ++n) ask(*database, 3 - n);
    const auto second = hold(harness, *database);
    for (int n = 0; n < 4; ++n) ask(*other, n + 4);
    harness.run(first->rollback());
    harness.run(second->rollback());
  }
  harness.run(other->close());
}

TEST_P(PgPooler, LeavesNothingInTheSessionsOfOthers) {
  harness.spawn(database->wait("orders", milliseconds::max()));
  database->signal("orders");
  for (int i = 0; i < 20; ++i) run("SELECT 1");
  const Rows rows = run(
      "SELECT current_setting('statement_timeout'), (SELECT count(*) FROM pg_prepared_statements "
      "WHERE name <> ''), (SELECT count(*) FROM pg_listening_channels())");
  EXPECT_EQ(rows.rows.at(0), (List{Value("0"), Value(0), Value(0)}));
  EXPECT_TRUE(harness.captured.contains("through a connection pooler"));
}

// PgBouncer uses one SQLSTATE for all errors of its server connections.
TEST_P(PgPooler, TellsALostSessionFromARefusedStatement) {
  const auto transaction = harness.run(database->begin());
  const Result<Rows> pid = harness.run((*transaction)->execute("SELECT pg_backend_pid()", {}));
  ASSERT_TRUE(pid);
  admin("SELECT pg_terminate_backend(" + pid->rows.at(0)[0].to_text() + ", 5000)");
  const Result<Rows> lost = harness.run((*transaction)->execute("SELECT 1", {}));
  ASSERT_FALSE(lost);
  EXPECT_EQ(lost.error().kind, ErrorKind::not_connected) << lost.error().message();
  EXPECT_EQ(run("SELECT 1").rows.size(), 1U);
}

INSTANTIATE_TEST_SUITE_P(Postgres, PgPooler, ::testing::Values(postgres_pooler_backend()),
                         [](const auto& info) { return info.param.name; });

}  // namespace

Backend postgres_pooler_backend() {
  Backend backend = postgres_backend();
  backend.name = "PostgresPooler";
  backend.missing = kNoPooler;
  backend.make = []() -> std::unique_ptr<TestDatabase> {
    if (!std::getenv("DROM_TEST_POSTGRES_POOLER")) return nullptr;
    return std::make_unique<PooledDatabase>();
  };
  return backend;
}

}  // namespace drom::sql
