// Statements of routes run in the server's time zone, our own statements in UTC, on one session.
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>

#include "sql/mysql/mysql_database.hpp"
#include "support/harness.hpp"

namespace drom::sql {
namespace {

WallTime moment(std::string_view text) { return parse_iso8601(text).value(); }

// Berlin: an hour ahead of UTC in winter, two in summer. Its tables are temporary.
class MysqlZone : public ::testing::Test {
 protected:
  void SetUp() override {
    const char* const url = std::getenv("DROM_TEST_MARIADB");
    if (!url && std::getenv("DROM_CI")) FAIL() << "DROM_TEST_MARIADB is not set, but DROM_CI is";
    if (!url) GTEST_SKIP() << "DROM_TEST_MARIADB (a mysql:// url) is not set";
    database = open("Europe/Berlin");
    ASSERT_TRUE(database);
    ours(
        "CREATE TEMPORARY TABLE t (id INT, dt DATETIME(3), ts TIMESTAMP(3) NULL, d DATE, ti TIME)");
  }
  void TearDown() override {
    if (database) harness.run(database->close());
  }
  std::shared_ptr<Database> open(std::string zone) {
    MysqlOptions options;
    options.name = "test";
    EXPECT_TRUE(read_mysql_url(std::getenv("DROM_TEST_MARIADB"), options));
    options.database = "mysql";
    options.pool_size = 1;
    options.time_zone = std::move(zone);
    auto made = make_mysql(std::move(options), harness.io(), harness.clock(), harness.log());
    const Result<void> opened = harness.run(made->open());
    if (opened) return made;
    refused = opened.error();
    return nullptr;
  }
  Rows run(std::string sql, List params, bool server_zone) {
    Result<Rows> rows =
        harness.run(database->run(Command{std::move(sql), std::move(params), server_zone}));
    if (rows) return std::move(*rows);
    ADD_FAILURE() << rows.error().message();
    return {};
  }
  Rows ours(std::string sql, List params = {}) {
    return run(std::move(sql), std::move(params), false);
  }
  Rows route(std::string sql, List params = {}) {
    return run(std::move(sql), std::move(params), true);
  }

  testing::Harness harness;
  std::shared_ptr<Database> database;
  Error refused;
};

TEST_F(MysqlZone, AStatementOfARouteSeesTheClocksOfTheServer) {
  const std::string difference =
      "SELECT timestampdiff(MINUTE, utc_timestamp(), now()) IN (60, 120)";
  EXPECT_EQ(route(difference).rows.at(0).at(0), Value(1));
  EXPECT_EQ(ours(difference).rows.at(0).at(0), Value(0));
  EXPECT_EQ(route(difference).rows.at(0).at(0), Value(1));
  route("SET time_zone = '+09:00'");
  EXPECT_EQ(ours("SELECT utc_timestamp() = now()").rows.at(0).at(0), Value(1));
  EXPECT_EQ(route(difference).rows.at(0).at(0), Value(1));
}

TEST_F(MysqlZone, MomentsStayTheSameInEitherZone) {
  const Value summer = moment("2026-07-01T22:30:00.250Z");
  route("INSERT INTO t VALUES (1, $1, $1, $1, $1)", {summer});
  ours("INSERT INTO t (id, ts) VALUES (2, $1)", {summer});
  EXPECT_EQ(route("SELECT date_format(dt, '%Y-%m-%d %H:%i'), d, ti FROM t WHERE id = 1").rows.at(0),
            (List{"2026-07-02 00:30", "2026-07-02", "00:30:00"}));
  EXPECT_EQ(route("SELECT dt, ts FROM t WHERE id = 1").rows.at(0), (List{summer, summer}));
  EXPECT_EQ(route("SELECT ts FROM t WHERE id = 2").rows.at(0), List{summer});
  EXPECT_EQ(ours("SELECT ts FROM t WHERE id = 1").rows.at(0), List{summer});
  EXPECT_EQ(route("SELECT count(*) FROM t WHERE dt = $1 OR ts = $1", {summer}).rows.at(0), List{2});
  EXPECT_EQ(ours("SELECT count(*) FROM t WHERE ts = $1", {summer}).rows.at(0), List{2});
}

TEST_F(MysqlZone, AZoneThatTheServerDoesNotKnowIsToldAtTheStart) {
  EXPECT_FALSE(open("Europe/Nowhere"));
  EXPECT_NE(refused.message().find("Europe/Nowhere"), std::string::npos) << refused.message();
}

}  // namespace
}  // namespace drom::sql
