#include "sql/dialect/syntax.hpp"

#include <gtest/gtest.h>

namespace drom::sql {
namespace {

TEST(SqlSyntax, DoublesTheQuotesInAName) {
  EXPECT_EQ(kPostgres.quoted("a\"b`"), "\"a\"\"b`\"");
  EXPECT_EQ(kMysql.quoted("a\"b`"), "`a\"b```");
}

TEST(SqlSyntax, ATableNameIsOneOrTwoPlainWords) {
  for (const char* good : {"t", "_T1", "sales.orders"})
    EXPECT_TRUE(is_table_name(good, {})) << good;
  for (const char* bad : {"", ".", "a.", ".a", "a.b.c", "1a", "a b", "a;", "a.'", "\xc3\xa4"})
    EXPECT_FALSE(is_table_name(bad, {.digit_after_dot = true})) << bad;
  EXPECT_FALSE(is_table_name("a.1b", {}));
  EXPECT_TRUE(is_table_name("a.1b", {.digit_after_dot = true}));
}

TEST(SqlSyntax, LimitsThePartsOfATableNameOrTheWhole) {
  EXPECT_TRUE(is_table_name("abc.abc", {.part_max = 3, .total_max = 7}));
  EXPECT_FALSE(is_table_name("abc.abc", {.total_max = 6}));
  EXPECT_FALSE(is_table_name("abcd.a", {.part_max = 3}));
  EXPECT_FALSE(is_table_name("a.abcd", {.part_max = 3}));
}

}  // namespace
}  // namespace drom::sql
