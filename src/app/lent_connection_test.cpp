// Handlers and steps of sagas that call a blocking client, also on the connection of their transaction.
#include <sqlite3.h>
#ifdef DROM_POSTGRES
#include <libpq-fe.h>
#endif

#include "app/program_fixture.hpp"
#include "drom/dsl/saga.hpp"
#include "drom/embedded.hpp"
#include "drom/sql/own_connection.hpp"
#include "rt/worker_pool.hpp"
#include "testing/test_file.hpp"

namespace drom::testing {
namespace {

// Writes a row on the connection, which then fails for 3, and begins another transaction for 4.
template <class Connection>
void expect_effects_with_the_transaction(const char* type, Named options,
                                         void (*execute)(Connection*, const std::string&)) {
  Embedded engine({.log_level = LogLevel::off});
  Routes& routes = engine.app().routes().bean("db", type, options);
  const auto write = [&](const Paid& event, Exchange& exchange) {
    const auto work = [event, execute](Connection* connection) {
      execute(connection, "INSERT INTO lent VALUES (" + std::to_string(event.id) + ")");
      if (event.id == 4) execute(connection, "ROLLBACK; BEGIN");
      return event.id == 3 ? declined() : Result<void>();
    };
    return sql::with_connection(exchange, engine.app().registry().get<sql::Database>("db"), work);
  };
  routes.from("direct:in").transacted([&](Steps& steps) {
    steps.to("sql:INSERT INTO lent VALUES (-1)").process(write);
    steps.to("sql:INSERT INTO lent VALUES (-2)").validate(simple("${body[id]} != 5"));
  });
  routes.from("direct:outside").process(write);
  engine.start().value();
  const auto ask = [&](const std::string& uri, int id = 0) {
    return outcome_of(engine.send(uri, Paid{id}).get());
  };
  ask("sql:DROP TABLE IF EXISTS lent");
  ask("sql:CREATE TABLE lent (id integer)");
  std::vector<std::future<Exchange>> all;
  for (int id = 1; id <= 40; ++id) all.push_back(engine.send("direct:in", Paid{id}));
  for (size_t id = 1; id <= all.size(); ++id)
    EXPECT_EQ(all[id - 1].get().failed(), id >= 3 && id <= 5) << id;
  EXPECT_EQ(ask("direct:outside"), "bug: the message is in no transaction");
  EXPECT_EQ(ask("sql:SELECT sum(id) FROM lent?outputType=SelectOne"),
            std::to_string(820 - 12 - (37 * 3)));
  ask("sql:DROP TABLE lent");
}

TEST(LentConnection, OfSqlite) {
  const TestFolder folder;
  expect_effects_with_the_transaction<sqlite3>(
      "drom.sqlite", {{"file", folder.path() + "/db"}}, [](sqlite3* db, const std::string& text) {
        EXPECT_EQ(sqlite3_exec(db, text.c_str(), nullptr, nullptr, nullptr), SQLITE_OK);
      });
}

#ifdef DROM_POSTGRES
TEST(LentConnection, OfPostgres) {
  const char* const url = std::getenv("DROM_TEST_POSTGRES");
  if (!url) GTEST_SKIP() << "DROM_TEST_POSTGRES is not set";
  expect_effects_with_the_transaction<PGconn>(
      "drom.postgres", {{"url", url}}, [](PGconn* db, const std::string& text) {
        PGresult* const result = PQexec(db, text.c_str());
        EXPECT_EQ(PQresultStatus(result), PGRES_COMMAND_OK) << PQerrorMessage(db);
        PQclear(result);
      });
}
#endif

TEST(LentConnection, InAHandlerASplitAndATransactedStepOfASaga) {
  const TestFolder folder;
  std::promise<void> handled;
  Embedded engine({.log_level = LogLevel::off});
  Routes& routes = engine.app().routes().bean(
      "db", "drom.sqlite", {{"file", folder.path() + "/db"}, {"init", "CREATE TABLE lent (id)"}});
  routes.bean("inbox", "drom.sqlIdempotentRepository").bean("sagas", "drom.sqlSagaService");
  const auto write = [&](const Paid& event, Exchange& exchange) {
    const auto work = [event](sqlite3* db) {
      const std::string text = "INSERT INTO lent VALUES (" + std::to_string(event.id) + ")";
      EXPECT_EQ(sqlite3_exec(db, text.c_str(), nullptr, nullptr, nullptr), SQLITE_OK);
    };
    return sql::with_connection(exchange, engine.app().registry().get<sql::Database>("db"), work);
  };
  routes.from("direct:parts").transacted([&](Steps& steps) {
    steps.split(body(), [&](Steps& part) { part.process(write); }).parallel();
  });
  named_saga(routes.from("direct:saga"), "a", constant("a"),
             [&](SagaSteps& saga) { saga.step("write", write).transacted(); });
  routes.from("outbox:e").handle("inbox", write).process([&](Exchange&) { handled.set_value(); });
  engine.start().value();
  EXPECT_FALSE(engine.send("direct:parts", std::vector{Paid{1}, Paid{2}}).get().failed());
  EXPECT_EQ(engine.send("direct:saga", Paid{10}).get().header<std::string>("SagaStatus"),
            "completed");
  EXPECT_FALSE(engine.send("outbox:e", Paid{100}).get().failed());
  ASSERT_EQ(handled.get_future().wait_for(60s), std::future_status::ready);
  EXPECT_EQ(engine.send("sql:SELECT sum(id) FROM lent?outputType=SelectOne", 0).get().reply<int>(),
            113);
}

TEST(BlockingFunctions, AreHandlersAndStepsOfSagas) {
  std::promise<ThreadRole> handled;
  Embedded engine({.log_level = LogLevel::off});
  Routes& routes = engine.app().routes().bean("db", "drom.sqlite", {{"file", ":memory:"}});
  routes.bean("inbox", "drom.sqlIdempotentRepository").bean("sagas", "drom.sqlSagaService");
  named_saga(routes.from("direct:in"), "a", constant("a"), [](SagaSteps& saga) {
    saga.step("pay", blocking([](const Placed& order) {
                return Paid{thread_role() == ThreadRole::worker ? order.id : 0};
              }));
  }).publish("outbox:e", [](const Paid& event) { return event; });
  routes.from("outbox:e").handle("inbox", blocking([&](const Paid&) {
                                   handled.set_value(thread_role());
                                 }));
  engine.start().value();
  EXPECT_EQ(engine.send("direct:in", Placed{3}).get().reply<Paid>().id, 3);
  EXPECT_EQ(handled.get_future().get(), ThreadRole::worker);
}

}  // namespace
}  // namespace drom::testing
