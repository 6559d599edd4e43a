#include "connectors/sql/sql_span.hpp"

#include <gtest/gtest.h>

namespace drom::sqlc {
namespace {

std::string span_of(std::string_view statement, sql::Dialect dialect = sql::Dialect::postgres) {
  const SpanFacts facts = statement_facts(parse_sql(statement, {.dialect = dialect}).value(), "db");
  return facts.name + ": " + facts.attributes.find("db.query.text")->to_text();
}

TEST(SqlSpan, IsNamedAfterTheOperationAndItsTable) {
  EXPECT_EQ(span_of("-- why\n update only \"Shop\".t2\n set a = :#a"),
            "UPDATE Shop.t2: update only \"Shop\".t2 set a = $1");
  EXPECT_EQ(span_of("select extract(day from a) from t"),
            "SELECT t: select extract(day from a) from t");
  EXPECT_EQ(span_of("select a from (select a from t) u"),
            "SELECT: select a from (select a from t) u");
  EXPECT_EQ(span_of("with a as (select b) table a"), "WITH: with a as (select b) table a");
}

TEST(SqlSpan, HasNoLiteralsInAnyDialect) {
  EXPECT_EQ(span_of("select $k$a'b$k$, E'c\\'d', 'from e', -0.5, 0xFF"),
            "SELECT: select ?, E?, ?, -?, ?");
  EXPECT_EQ(span_of("delete from `t` where a = \"b\\\"c\"", sql::Dialect::mysql),
            "DELETE t: delete from `t` where a = ?");
}

}  // namespace
}  // namespace drom::sqlc
