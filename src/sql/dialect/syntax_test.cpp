#include "sql/dialect/syntax.hpp"

#include <gtest/gtest.h>

namespace drom::sql {
namespace {

TEST(SqlSyntax, DoublesTheQuotesInAName) {
  EXPECT_EQ(kPostgres.quoted("a\"b`"), "\"a\"\"b`\"");
  EXPECT_EQ(kMysql.quoted("a\"b`"), "`a\"b```");
}

// So a table of a dialect that leaves out a member does not compile.
static_assert(!std::is_default_constructible_v<Piece<0>> && !std::is_default_constructible_v<Flag>);

TEST(SqlSyntax, APieceTakesItsArgumentsAsTheyAre) {
  EXPECT_EQ(Piece<2>("{1} {0}{0} {2} {x} '{}' {")("{1}", "b"), "b {1}{1} {2} {x} '{}' {");
}

TEST(SqlSyntax, WritesALimitAfterItsCastsAndWords) {
  EXPECT_EQ(kPostgres.fill("(a {LIMIT $1{bigint}}) {LIMIT {n}}", {{"n", "2"}}),
            "(a LIMIT $1::bigint) LIMIT 2");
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
