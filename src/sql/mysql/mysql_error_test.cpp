#include "sql/mysql/mysql_error.hpp"

#include <gtest/gtest.h>

namespace drom::sql {
namespace {

TEST(MysqlError, MapsItsNumbers) {
  EXPECT_EQ(mysql_error(1062, "23000", "x").kind, ErrorKind::rejected);
  EXPECT_EQ(mysql_error(1226, "42000", "max_user_connections").kind, ErrorKind::not_connected);
  EXPECT_EQ(mysql_error(1114, "HY000", "the table is full").blame, Blame::nobody);
  EXPECT_EQ(mysql_error(1290, "HY000", "the --read-only option").blame, Blame::nobody);
  EXPECT_EQ(mysql_error(1290, "HY000", "the --secure-file-priv option").blame, Blame::unclear);
  EXPECT_EQ(mysql_error(1064, "42000", "x").kind, ErrorKind::rejected);
  for (const unsigned setting : {1045u, 1049u, 1054u, 1142u, 1146u})
    EXPECT_EQ(mysql_error(setting, "42000", "x").kind, ErrorKind::denied) << setting;
  EXPECT_EQ(mysql_error(1213, "40001", "x").kind, ErrorKind::transient);
  EXPECT_EQ(mysql_error(1205, "HY000", "x").kind, ErrorKind::transient);
  EXPECT_EQ(mysql_error(1290, "HY000", "x").kind, ErrorKind::transient);
  EXPECT_EQ(mysql_error(1969, "70100", "x").kind, ErrorKind::transient);
  EXPECT_EQ(mysql_error(2006, "HY000", "x").kind, ErrorKind::not_connected);
  EXPECT_EQ(mysql_error(2013, "HY000", "x").kind, ErrorKind::not_connected);
  EXPECT_EQ(mysql_error(2026, "HY000", "x").kind, ErrorKind::not_connected);
  EXPECT_EQ(mysql_error(2026, "HY000", "unexpected eof").hint, "");
  EXPECT_EQ(mysql_error(1040, "08004", "x").kind, ErrorKind::not_connected);
  EXPECT_EQ(mysql_error(1153, "08S01", "x").kind, ErrorKind::data);
  EXPECT_EQ(mysql_error(1062, "23000", "Duplicate entry 'a' for key 'b' for key 'PRIMARY'").what,
            "MariaDB: Duplicate entry '...' for key 'PRIMARY'");
  const Error time = mysql_error(
      1292, "22007", "Incorrect datetime value: '2026-11-30T12:00:00Z' for column `t`.`due`");
  EXPECT_NE(time.hint.find("convertTo"), std::string::npos);
}

TEST(MysqlError, AColumnThatTheLibraryCannotReadIsNoOutage) {
  const Error error = mysql_error(2027, "HY000", "Unknow/unsupported field type: 242", "MySQL");
  EXPECT_EQ(error.kind, ErrorKind::rejected);
  EXPECT_NE(error.hint.find("VECTOR_TO_STRING"), std::string::npos);
}

}  // namespace
}  // namespace drom::sql
