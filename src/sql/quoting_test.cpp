#include "sql/quoting.hpp"

#include <gtest/gtest.h>

#include "sql/dialect/syntax.hpp"
#include "sql/tokens.hpp"

namespace drom::sql {
namespace {

// The statement with T, N and C in place of its texts, quoted names and comments.
std::string outline(std::string_view sql, const Syntax* syntax) {
  std::string out;
  for (size_t at = 0; at < sql.size();) {
    const Enclosed found = enclosed_at(sql, at, syntax);
    out += found ? " TNC"[static_cast<size_t>(found.kind)] : sql[at];
    at += std::max<size_t>(found.size, 1);
  }
  return out;
}

TEST(Quoting, FollowsTheRulesOfEachDialect) {
  const char* const rows[][5] = {
      // The statement, and its outline in SQLite, PostgreSQL, MySQL and SQL Server.
      {"'it''s' x", "T x", "T x", "T x", "T x"},
      {R"('a\' x ')", "T x T", "T x T", "T", "T x T"},
      {R"(e'a\' x ')", "eT x T", "eT", "eT", "eT x T"},
      {R"(like'a\' x)", "likeT x", "likeT x", "likeT", "likeT x"},
      {R"("a""b" x)", "N x", "N x", "T x", "N x"},
      {"[a]]b] x", "[a]]b] x", "[a]]b] x", "[a]]b] x", "N x"},
      {"$t$ ; $t$ $1 a$b$", "$t$ ; $t$ $1 a$b$", "T $1 a$b$", "$t$ ; $t$ $1 a$b$",
       "$t$ ; $t$ $1 a$b$"},
      {"/* /* */ x */ y", "C x */ y", "C y", "C x */ y", "C y"},
      {"1--1\nx", "1Cx", "1Cx", "1--1\nx", "1Cx"},
      {"a # b\nx", "a # b\nx", "a # b\nx", "a Cx", "a # b\nx"},
      {"/*! x */", "C", "C", "/*! x */", "C"},
      {"x '", "x T", "x T", "x T", "x T"},
      {"x /* /*", "x C", "x C", "x C", "x C"}};
  const Syntax* const syntaxes[] = {&kSqlite, &kPostgres, &kMysql, &kSqlserver};
  for (const auto& row : rows)
    for (size_t i = 0; i < std::size(syntaxes); ++i)
      EXPECT_EQ(outline(row[0], syntaxes[i]), row[i + 1]) << row[0] << ", dialect " << i;
}

TEST(Quoting, ATokenIsALiteralOrADottedName) {
  using Tokens = std::vector<std::string_view>;
  EXPECT_EQ(sql_tokens(R"(a."b c".d=E'\';'/* ; */$1;$$;$$)", &kPostgres),
            (Tokens{R"(a."b c".d)", "=", R"(E'\';')", "$1", ";", "$$;$$"}));
  EXPECT_EQ(sql_statements(R"(SELECT '\';'; SELECT `;` # ;)", &kMysql).size(), 2U);
}

}  // namespace
}  // namespace drom::sql
