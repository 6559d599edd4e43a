#include "connectors/sql/sql_text.hpp"

#include <gtest/gtest.h>

namespace drom::sqlc {
namespace {

SqlText parse(std::string_view text, SqlTextOptions options = {}) {
  Result<SqlText> parsed = parse_sql(text, options);
  EXPECT_TRUE(parsed.ok()) << text << ": " << (parsed.ok() ? "" : parsed.error().message());
  return parsed.ok() ? std::move(*parsed) : SqlText();
}

std::string fixed(std::string_view text) {
  const SqlText parsed = parse(text, {.dialect = sql::Dialect::postgres});
  return parsed.parameters.empty() ? parsed.pieces.front() : parsed.fixed;
}

TEST(SqlText, TurnsNamesIntoNumberedParameters) {
  const SqlText text = parse("select * from t where a = :#id and b=:?name_2 or c = :#id");
  EXPECT_EQ(text.fixed, "select * from t where a = $1 and b=$2 or c = $3");
  ASSERT_EQ(text.parameters.size(), 3u);
  EXPECT_EQ(text.parameters[1].name, "name_2");
}

TEST(SqlText, TurnsPlaceholdersIntoNumberedParameters) {
  EXPECT_EQ(fixed("insert into t values (#, #,#)"), "insert into t values ($1, $2,$3)");
}

TEST(SqlText, LeavesQuotedTextsNamesAndCommentsAlone) {
  for (const char* text :
       {"select ':#a # it''s' from t", "select \":#a#\" from t", "select 1 -- :#a #\n from t",
        "select /* :#a /* # */ :#b */ 1", "select $$ :#a # $$", "select $q$ :#a $$ # $q$",
        "select E'\\' :#a #' from t", "select a::text, '[]'::jsonb from t", "select `:#a`",
        "select doc #> '{a}', doc #>> '{b}', doc #- '{c}'"})
    EXPECT_EQ(fixed(text), text);
}

TEST(SqlText, KnowsTheBackslashesOfMysql) {
  SqlTextOptions options;
  options.dialect = sql::Dialect::mysql;
  for (const char* text : {"select 'it\\'s :#a' from t", "select \"a \\\" :#a\" from t"})
    EXPECT_EQ(parse(text, options).fixed, text);
  EXPECT_EQ(parse("select '\\\\', :#a", options).fixed, "select '\\\\', $1");
}

TEST(SqlText, ACastMayFollowAParameter) {
  EXPECT_EQ(fixed("select :#a::jsonb, :#in::text"), "select $1::jsonb, $2::text");
}

TEST(SqlText, NamedParametersCanBeSwitchedOff) {
  SqlTextOptions options;
  options.named = false;
  EXPECT_EQ(parse("select :#a, #", options).fixed, "select :#a, $1");
}

TEST(SqlText, RefusesNumberedParametersAndUnclosedExpressions) {
  Result<SqlText> numbered = parse_sql("select $1", {});
  ASSERT_FALSE(numbered.ok());
  EXPECT_EQ(numbered.error().kind, ErrorKind::config);
  EXPECT_NE(numbered.error().what.find("character 8"), std::string::npos) << numbered.error().what;
  EXPECT_FALSE(parse_sql("select :#${body", {}).ok());
  EXPECT_FALSE(parse_sql("select :#${nothing like this}", {}).ok());
}

TEST(SqlText, RefusesParametersOfOtherTools) {
  SqlTextOptions postgres;
  postgres.dialect = sql::Dialect::postgres;
  const auto hint_of = [&](std::string_view text) {
    const Result<SqlText> parsed = parse_sql(text, postgres);
    return parsed ? std::string("accepted") : parsed.error().hint;
  };
  EXPECT_EQ(hint_of("delete from t where id = @id"), "write :#id; the absolute value is abs(id)");
  EXPECT_EQ(hint_of("delete from t where id=@id"), "write :#id; the absolute value is abs(id)");
  EXPECT_EQ(hint_of("select 1 where id = :id"), "write :#id");
  EXPECT_EQ(hint_of("select 1 where id = :body[id]"), "write :#${body[...]}");
  EXPECT_EQ(hint_of("select 1 where id = ${body}"), "write :#${...}");
  EXPECT_EQ(hint_of("select 1 where id = #{id}"), "write :#name");
  EXPECT_EQ(hint_of("select 1 where id = %s and x = 1"),
            "write :#name, or # for values by position");
  EXPECT_EQ(hint_of("select 1 where id = %(id)s"), "write :#name, or # for values by position");
  EXPECT_EQ(hint_of("insert into t values (?, ?)"), "write # for values by position, or :#name");
  EXPECT_EQ(hint_of("select 1 where id = ?"), "write # for values by position, or :#name");
  EXPECT_EQ(hint_of("select :#a.b"), "write :#${body[a][...]} for a field of a field");
  for (const char* text :
       {"select a[1:n], a[b:c] from t", "select doc ? 'a', doc ?| array['b'], doc @? '$.c'",
        "select a <@ b, a <@b, x @@ y, @ -5, a % size, a %s from t", "select a::text"})
    EXPECT_EQ(hint_of(text), "accepted") << text;
  EXPECT_FALSE(parse_sql("select ? from t", {})) << "SQLite has no such operator";
}

TEST(SqlText, DoubtsParametersInQuotesAndVariablesThatNobodySets) {
  EXPECT_EQ(parse("select 'a :# b', '$1', 'x' from t").doubts.size(), 0u);
  EXPECT_EQ(parse("select 1 where a like '%:#q%'").doubts.size(), 1u);
  EXPECT_EQ(parse("insert into t values ('${body}')").doubts.size(), 1u);
  SqlTextOptions mysql;
  mysql.dialect = sql::Dialect::mysql;
  EXPECT_EQ(parse("select 1 from t where id = @id", mysql).doubts.size(), 1u);
  for (const char* text :
       {"select @n := @n + 1 from t, (select @n := 0) i", "set @a = 1, @b = @a",
        "select id, n into @a, @b from t where n > @a", "select @@session.time_zone"})
    EXPECT_EQ(parse(text, mysql).doubts.size(), 0u) << text;
}

}  // namespace
}  // namespace drom::sqlc
