#include "sql/table_use.hpp"

#include <gtest/gtest.h>

#include "sql/dialect/syntax.hpp"

namespace drom::sql {
namespace {

bool meets_insert_of_orders(std::string_view statement) {
  return TableUse::of(statement, kPostgres)
      .meets(TableUse::of("INSERT INTO shop.orders (id) VALUES ($1)", kPostgres));
}

TEST(TableUse, AStatementMeetsAWriteIfItNamesItsTableOrCanHideIt) {
  for (const char* const statement :
       {"SELECT max(id) FROM ORDERS", "delete from \"orders\" where id = $1", "CALL archive($1)",
        "INSERT INTO lines VALUES (lastval())", "SELECT archive($1)", "SELECT * FROM archive($1)",
        "UPDATE totals SET n = (SELECT count(*) FROM orders)",
        "WITH gone AS (DELETE FROM a RETURNING id) SELECT id FROM gone",
        "UPDATE t SET n = 1 FROM totals t"})
    EXPECT_TRUE(meets_insert_of_orders(statement)) << statement;
}

TEST(TableUse, StatementsOnOtherTablesDoNotMeet) {
  for (const char* const statement : {"SELECT name FROM customers WHERE id = $1",
                                      "INSERT OR REPLACE INTO audit VALUES ('orders') -- orders",
                                      "UPDATE ONLY stock SET n = n - 1", "DELETE FROM orders_old"})
    EXPECT_FALSE(meets_insert_of_orders(statement)) << statement;
}

TEST(TableUse, TellsWhichStatementsCanChangeAKey) {
  const auto takes = [](const char* statement) {
    return TableUse::of(statement, kPostgres).can_change("Orders", "id");
  };
  for (const char* const statement :
       {"INSERT INTO orders VALUES ($1)", "INSERT INTO shop.orders (\"ID\") VALUES ($1)",
        "INSERT INTO orders (SELECT * FROM drafts)", "DELETE FROM orders WHERE n = 1",
        "INSERT INTO orders (n) VALUES (1) ON CONFLICT (n) WHERE n > 0 DO UPDATE SET id = 2",
        "UPDATE orders SET n = (SELECT 1 WHERE true), id = 2",
        "UPDATE orders SET (id, n) = (1, 2)"})
    EXPECT_TRUE(takes(statement)) << statement;
  for (const char* const statement :
       {"INSERT INTO orders (n) VALUES ($1) RETURNING id", "SELECT id FROM orders",
        "UPDATE orders SET n = 1 WHERE id = $1", "INSERT INTO lines (id) VALUES ($1)"})
    EXPECT_FALSE(takes(statement)) << statement;
}

TEST(TableUse, AProcedureCanCommitOnlyWhereTheServerLetsIt) {
  EXPECT_TRUE(TableUse::of("CALL archive($1)", kMysql).can_commit);
  EXPECT_TRUE(TableUse::of("TRUNCATE lines", kMysql).can_commit);
  EXPECT_FALSE(TableUse::of("CALL archive($1)", kPostgres).can_commit);
  EXPECT_FALSE(TableUse::of("REPLACE INTO lines SELECT archive($1)", kMysql).can_commit);
}

}  // namespace
}  // namespace drom::sql
