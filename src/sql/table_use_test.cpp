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

TEST(TableUse, AProcedureCanCommitOnlyWhereTheServerLetsIt) {
  EXPECT_TRUE(TableUse::of("CALL archive($1)", kMysql).can_commit);
  EXPECT_TRUE(TableUse::of("TRUNCATE lines", kMysql).can_commit);
  EXPECT_FALSE(TableUse::of("CALL archive($1)", kPostgres).can_commit);
  EXPECT_FALSE(TableUse::of("REPLACE INTO lines SELECT archive($1)", kMysql).can_commit);
}

}  // namespace
}  // namespace drom::sql
