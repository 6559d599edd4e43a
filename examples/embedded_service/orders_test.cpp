// DATABASE_URL names a PostgreSQL database for tests, whose user can create databases.
#include "orders.hpp"

#include <gtest/gtest.h>

#include <drom/embedded.hpp>
#include <drom/proof.hpp>
#include <drom/sql/own_connection.hpp>
#include <thread>

#include "events.hpp"

namespace {

std::string database_url() {
  const char* const url = std::getenv("DATABASE_URL");  // NOLINT(concurrency-mt-unsafe)
  return url ? url : "postgresql:///shop";
}

TEST(Shipping, HappensOnceThroughCrashesAndOutages) {
  const drom::ProofResult proof =
      drom::prove_routes(shop::add_routes, {"proof", "--scratch-url", database_url()});
  EXPECT_TRUE(proof.ok()) << proof.report;
}

class Orders : public testing::Test {
 protected:
  void SetUp() override {
    shop::add_routes(engine.app());
    engine.start().value();
  }
  void TearDown() override { PQfinish(connection); }

  drom::Embedded engine{{.properties = {{"database", database_url()}}}};
  PGconn* connection = PQconnectdb(database_url().c_str());
};

TEST_F(Orders, APianoGoesByFreight) {
  const int64_t id = shop::place_order(connection, "piano").value();
  std::optional<std::string> carrier;
  for (int tries = 0; !carrier && tries < 600; ++tries) {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    carrier = engine.send("direct:carrier", id).get().reply<std::optional<std::string>>();
  }
  EXPECT_EQ(carrier, "freight");
}

TEST_F(Orders, AnEventSharesTheFateOfItsTransaction) {
  const shop::OrderPlaced event{-1, "tea"};
  EXPECT_FALSE(drom::sql::publish(connection, "outbox_orders", event).ok());
  PQclear(PQexec(connection, "BEGIN"));
  EXPECT_TRUE(drom::sql::publish(connection, "outbox_orders", event).ok());
  PQclear(PQexec(connection, "ROLLBACK"));
  EXPECT_EQ(engine.send("sql:SELECT id FROM outbox_orders WHERE key = '-1'", "")
                .get()
                .reply<drom::List>()
                .size(),
            0U);
}

}  // namespace
