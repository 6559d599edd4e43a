#include "sql/mysql/mysql_text.hpp"

#include <gtest/gtest.h>

namespace drom::sql {
namespace {

TEST(MysqlText, TranslatesParametersOutsideOfTextsAndNames) {
  const Result<MysqlText> text = translate_parameters(
      "SELECT $2, '$1 \\' $1', \"$1\", `$1`, a$1, $1 -- $1\n, $2 # $1\n /* $1 */ + $10 /*!1 $1 */");
  ASSERT_TRUE(text);
  EXPECT_EQ(text->sql,
            "SELECT ?, '$1 \\' $1', \"$1\", `$1`, a$1, ? -- $1\n, ? # $1\n /* $1 */ + ? /*!1 ? */");
  EXPECT_EQ(text->parameters, (std::vector<size_t>{1, 0, 1, 9, 0}));
  EXPECT_EQ(text->parameter_count, 10U);
  EXPECT_EQ(translate_parameters("SELECT 1--$1")->parameters.size(), 1U) << "minus minus";
  EXPECT_FALSE(translate_parameters("SELECT ?"));
  EXPECT_FALSE(translate_parameters("SELECT $0"));
  EXPECT_TRUE(translate_parameters("SELECT '?', 'open"));
  EXPECT_TRUE(translate_parameters("/* open"));
}

TEST(MysqlText, RefusesMoreValuesThanTheServerTakes) {
  std::string full = "SELECT 0";
  for (int i = 1; i <= 65'535; ++i) full += ", $" + std::to_string(i);
  EXPECT_TRUE(translate_parameters(full));
  for (const char* more : {", $65536, $65537", ", $1, $1"}) {
    const Result<MysqlText> text = translate_parameters(full + more);
    ASSERT_FALSE(text);
    EXPECT_EQ(text.error().kind, ErrorKind::rejected);
    EXPECT_EQ(text.error().what,
              "the statement has 65537 values, and MariaDB and MySQL take at most 65535");
  }
  EXPECT_FALSE(translate_parameters("SELECT $65536"));
}

}  // namespace
}  // namespace drom::sql
