// What needs no server: connection strings, batches, and the rules and error numbers of SQL Server
// in which Babelfish differs.
#include <gtest/gtest.h>

#include "base/text.hpp"
#include "sql/dialect/table.hpp"
#include "sql/sqlserver/odbc.hpp"
#include "sql/sqlserver/odbc_driver.hpp"
#include "sql/sqlserver/sqlserver_context.hpp"
#include "sql/sqlserver/sqlserver_text.hpp"
#include "support/unknown_errors.hpp"

namespace drom::sql {
namespace {

using SqlServerTls = SqlServerOptions::Tls;

SqlServerOptions sqlserver_options(const std::string& url) {
  SqlServerOptions out;
  const Result<void> read = read_sqlserver_url(url, out);
  EXPECT_TRUE(read) << url << ": " << read.error().message();
  return out;
}

TEST(SqlServerUrl, IsReadInTheFormsThatPeopleHave) {
  for (
      const char* const url :
      {"sqlserver://app:p%3Bw%7D'@db:1444/shop", "mssql://app:p;w}'@db:1444?database=shop",
       "jdbc:sqlserver://db:1444;databaseName=shop;user=app;password={p;w}}'};loginTimeout=30;",
       "jdbc:sqlserver://;portNumber=1444;serverName=db;database=shop;userName=app;password={p;w}}'}",
       "sqlserver://db:1444;database=shop;user=app;password={p;w}}'};encrypt=true",
       "Server=tcp:db,1444;Initial Catalog=shop;Persist Security Info=False;User ID=app;Password='p;w}'''",
       " data source = db, 1444 ;\r\n DATABASE=shop; Uid=app; Pwd=\"p;w}'\" ;Encrypt=Mandatory\n",
       "Driver={ODBC Driver 17 for SQL Server};Server=db,1444;Database=shop;UID=app;PWD={p;w}}'}"}) {
    const SqlServerOptions o = sqlserver_options(url);
    EXPECT_EQ(o.hosts, (std::vector<ServerAddress>{{"db", 1444}})) << url;
    EXPECT_EQ(o.database + " " + o.user + " " + o.password + o.driver, "shop app p;w}'") << url;
    EXPECT_EQ(o.tls, SqlServerTls::verify_full) << url;
    EXPECT_EQ(dialect_of_place(url), Dialect::sqlserver) << url;
  }
  EXPECT_EQ(dialect_of_place("host=db password=server=x"), Dialect::postgres);
  EXPECT_EQ(dialect_of_place("server"), Dialect::sqlite);
}

TEST(SqlServerUrl, NamesInstancesPartnersAndTls) {
  const SqlServerOptions named = sqlserver_options("Server=.\\SQLEXPRESS;Failover Partner=b,7");
  EXPECT_EQ(named.hosts, (std::vector<ServerAddress>{{"localhost", 0}, {"b", 7}}));
  EXPECT_EQ(named.instance, "SQLEXPRESS");
  EXPECT_EQ(sqlserver_options("sqlserver://[::1]:5,b/x").hosts,
            (std::vector<ServerAddress>{{"::1", 5}, {"b", 0}}));
  EXPECT_EQ(sqlserver_options("TrustServerCertificate=True;Encrypt=yes").tls,
            SqlServerTls::require);
  EXPECT_EQ(sqlserver_options("Encrypt=Strict;TrustServerCertificate=True").tls,
            SqlServerTls::strict);
  EXPECT_EQ(sqlserver_options("Server=a;Encrypt=False").tls, SqlServerTls::disable);
  EXPECT_TRUE(sqlserver_options("Server=a;Authentication=\"Active Directory Default\"").entra);
}

TEST(SqlServerUrl, ItsErrorsHaveNoSecret) {
  for (const char* const url :
       {"sqlserver://a:secret@db:0/x", "sqlserver://db/x?secret=1", "Server=a;Password='secret",
        "Server=a;Password=x;secret", "Server=a;Password=secret;Encrypt=maybe",
        "postgres://a:secret@db"}) {
    SqlServerOptions options;
    const Result<void> read = read_sqlserver_url(url, options);
    ASSERT_FALSE(read) << url;
    EXPECT_EQ(read.error().message().find("secret"), kNone);
  }
}

std::string odbc_string(const std::string& url, const std::string& password) {
  const SqlServerOptions options = sqlserver_options(url);
  const Result<OdbcDriver> driver = OdbcDriver::choose(options);
  if (!driver) return driver.error().what;
  const Result<std::string> text =
      driver->connection_string(options, options.hosts[0], {.user = "u", .secret = password});
  return text ? *text : text.error().what;
}

TEST(SqlServerDriver, APasswordCannotAddAKeyword) {
  EXPECT_EQ(odbc_string("sqlserver://db/x?driver=microsoft", "};Encrypt=no"),
            "Driver={ODBC Driver 18 for SQL Server};APP={drom};Database={x};Encrypt={yes};"
            "MultiSubnetFailover={yes};PWD={}};Encrypt=no};Server={tcp:db,1433};"
            "TrustServerCertificate={no};UID={u};");
  EXPECT_NE(odbc_string("sqlserver://db?driver=freetds", ";Encryption=off")
                .find("PWD={;Encryption=off};"),
            kNone);
  EXPECT_EQ(odbc_string("sqlserver://db?driver=freetds", "};Encryption=off"),
            "FreeTDS cannot take PWD, which has } before ;");
}

TEST(SqlServerUrl, APasswordOfAdoNetCanBeginWithABrace) {
  for (const std::string password : {"{abc", "{a}bc"})
    EXPECT_EQ(sqlserver_options("Server=a;Password=" + password + ";Database=b").password,
              password);
}

TEST(SqlServerDriver, FreeTdsNamesTheHostAlsoUnderOtherSettings) {
  const auto name = [](const std::string& mode) {
    const std::string text =
        odbc_string("sqlserver://a.example/x?driver=freetds&sslmode=" + mode, "p");
    const size_t at = text.find("Servername=");
    return text.substr(at, text.find(';', at) - at);
  };
  EXPECT_EQ(name("verify-full"), "Servername=a.example");
  EXPECT_EQ(name("require"), "Servername=a.example,1433");
  EXPECT_EQ(name("disable"), "Servername=a.example,01433");
  EXPECT_EQ(name("verify-full"), "Servername=a.example");
}

TEST(SqlServerDriver, WhatADriverCannotCheckIsRefused) {
  EXPECT_EQ(odbc_string("sqlserver://db?driver=freetds&sslmode=strict", "p"),
            "strict TLS needs Microsoft's ODBC driver");
  EXPECT_EQ(odbc_string("sqlserver://db?driver=freetds", "eyJa.b.c"),
            "a token of Entra ID needs Microsoft's ODBC driver");
  EXPECT_EQ(odbc_string("sqlserver://db?driver=microsoft&sslrootcert=a.pem", "p"),
            "Microsoft's ODBC driver cannot be given sslrootcert");
  EXPECT_EQ(odbc_string("sqlserver://db?sslrootcert=%23a.pem", "p"),
            "FreeTDS cannot read the path of sslrootcert");
  EXPECT_EQ(odbc_string("sqlserver://db%0Aca%20file=", "p"),
            "the server has no name that TCP can reach");
}

TEST(SqlServerText, SendsEachValueOnceAndLeavesQuotesAlone) {
  const Result<SqlServerText> text = translate_for_sqlserver(
      {"SELECT $2, '$1 '' ?', [a]]$1?], a$1, /* /* $1 */ ? */ $1, $3, $2 -- $1?", {1, 2, nullptr}});
  ASSERT_TRUE(text);
  EXPECT_EQ(text->sql,
            "SELECT ?, '$1 '' ?', [a]]$1?], a$1, /* /* $1 */ ? */ ?, NULL, @P1 -- $1?\n;" +
                std::string(kStateQuery));
  EXPECT_EQ(text->parameters, (std::vector<size_t>{1, 0}));
  for (const char* const wrong : {"SELECT ?", "SELECT $0", "SELECT $2", "SELECT 1"})
    EXPECT_FALSE(translate_for_sqlserver({wrong, List(1, Value(1))})) << wrong;
}

TEST(SqlServerText, RefusesMoreParametersThanTheServerTakes) {
  Command command{"SELECT 0", {}};
  while (command.params.size() < 2098) {
    EXPECT_TRUE(command.params.size() < 2097 || translate_for_sqlserver(command));
    command.params.emplace_back(1);
    command.sql += ", $" + std::to_string(command.params.size());
  }
  EXPECT_EQ(translate_for_sqlserver(command).error().type, "54000");
}

TEST(SqlServerText, NoticesWhatChangesTheSession) {
  const auto sets = [](const char* text) {
    return translate_for_sqlserver({text, {}})->sets_options;
  };
  EXPECT_TRUE(sets("set transaction isolation level read uncommitted select 1"));
  EXPECT_FALSE(sets("UPDATE t SET a = 1; SET @b += 2"));
  EXPECT_TRUE(translate_for_sqlserver({"USE [other]", {}})->changes_database);
  EXPECT_FALSE(translate_for_sqlserver({"SELECT 1 OPTION (USE HINT ('x'))", {}})->changes_database);
}

TEST(SqlServerText, ADatetimeIsComparedAsOneAndStoredAsItWasRead) {
  const List old(1, Value(WallTime(milliseconds(3)), kOldDatetime));
  const auto sent = [&](const char* text) {
    const std::string all = translate_for_sqlserver({text, old})->sql;
    return all.substr(0, all.find('\n'));
  };
  EXPECT_EQ(
      sent("UPDATE t SET a = $1 WHERE b = $1 OR $1 < c OR d IN ($1)"),
      "UPDATE t SET a = ? WHERE b = CAST(@P1 AS datetime) OR CAST(@P1 AS datetime) < c OR d IN "
      "(CAST(@P1 AS datetime))");
  EXPECT_EQ(sent("DELETE t WHERE a = 1; EXEC p @at = $1"), "DELETE t WHERE a = 1; EXEC p @at = ?");
}

TEST(SqlServerContext, IsFoundInEachSpelling) {
  const auto of = [](const char* text) {
    ContextChanges out;
    find_context_changes(text, out);
    return separated(out.keys) + separated(out.procedures) + (out.sets_other ? "other" : "") +
           (out.changes_user ? "user" : "");
  };
  EXPECT_EQ(of("EXEC sp_set_session_context @key = N'a''b', @value = $1"), "N'a''b'");
  EXPECT_EQ(of("execute [sys].[SP_SET_SESSION_CONTEXT] 'a', 1"),
            "N'a'[sys].[SP_SET_SESSION_CONTEXT]");
  for (const char* const text :
       {"EXEC sys.sp_set_session_context $1, $2",
        "EXEC sp_set_session_context @value = 1, @key = 'a'", "SET /* */ CONTEXT_INFO 0x01"})
    EXPECT_EQ(of(text), "other") << text;
  EXPECT_EQ(of("EXEC ('EXEC sp_set_session_context ''a'', 1')"), "N'a'");
  for (const char* const text :
       {"{call p($1)}", "p $1", "EXEC sp_executesql N'EXEC p @t', N'@t int', $1"})
    EXPECT_EQ(of(text), "p") << text;
  EXPECT_EQ(of("EXECUTE AS USER = 'a'"), "user");
  EXPECT_EQ(of("DECLARE @n int; EXEC @n = dbo.Enter $1"), "dbo.Enter");
  EXPECT_EQ(of("SELECT session_context(N'a'), context_info() -- EXEC b"), "");
}

TEST(SqlServerText, SplitsAScriptAtGo) {
  EXPECT_EQ(split_batches("a 'b\nGO\n' go\r\n go \r\nc\nGO\n-- end\n"),
            (std::vector<std::string>{"a 'b\nGO\n' go\r\n", "\nc\n"}));
}

TEST(SqlServerText, ConvertsEveryCharacter) {
  const std::string text("a\0\xC3\xA4\xE2\x82\xAC\xF0\x9F\x90\xAA\xF4\x8F\xBF\xBF", 15);
  EXPECT_EQ(to_utf16(text), std::u16string(u"a\0ä€\U0001F42A\U0010FFFF", 8));
  EXPECT_EQ(from_utf16(to_utf16(text)), text);
  EXPECT_EQ(from_utf16(std::u16string{0xD83D, u'a'}),
            "\xED\xA0\xBD"
            "a");
}

TEST(SqlServerErrors, HaveTheKindOfTheirNumber) {
  const auto of = [](int number) { return sqlserver_error({{"42000", number, "text"}}); };
  for (const int passing :
       {1205, 1222, 2816, 3947, 3960, 8628, 9002, 10929, 40642, 40501, 49918, 49919, 49920})
    EXPECT_EQ(of(passing).kind, ErrorKind::transient) << passing;
  for (const int away : {941, 952, 988, 4060, 10928, 40197, 40613, 42109})
    EXPECT_EQ(of(away).kind, ErrorKind::not_connected) << away;
  for (const int refused : {18456, 229, 208, 207})
    EXPECT_EQ(of(refused).kind, ErrorKind::denied) << refused;
  for (const int own : {2601, 2627, 547, 2628, 334, 3930, 3998, 102, 50000})
    EXPECT_EQ(of(own).kind, ErrorKind::rejected) << own;
  EXPECT_EQ(of(2601).type + of(2627).type + of(1205).type + of(50001).type, "23505235054000145000");
  for (const int of_the_server : {3906, 9002, 40544})
    EXPECT_EQ(of(of_the_server).blame, Blame::nobody);
}

TEST(SqlServerErrors, AnUnknownNumberCanConcernAllRows) {
  EXPECT_EQ(sqlserver_error({{"42000", 39999, "new"}}).blame, Blame::suspect);
  for (const int own : {102, 2627, 50001})
    EXPECT_NE(sqlserver_error({{"42000", own, "text"}}).blame, Blame::suspect) << own;
}

TEST(SqlServerErrors, AnIdentityAtItsEndRefusesAllRows) {
  EXPECT_EQ(sqlserver_error({{"22003", 8115, "converting IDENTITY to data type int"}}).kind,
            ErrorKind::denied);
  EXPECT_EQ(sqlserver_error({{"22003", 8115, "converting expression to data type int"}}).kind,
            ErrorKind::rejected);
}

TEST(SqlServerTimeouts, ThoseOfTheUrlHold) {
  SqlServerOptions options;
  ASSERT_TRUE(read_sqlserver_url("Server=db;Connect Timeout=3;Command Timeout=5", options));
  EXPECT_EQ(options.connect_timeout, milliseconds(3000));
  EXPECT_EQ(options.statement_timeout, milliseconds(5000));
}

TEST(SqlServerErrors, TheCauseWinsOverWhatFollowsIt) {
  EXPECT_EQ(
      sqlserver_error({{"28000", 18456, "Login failed"}, {"42000", 4060, "Cannot open"}}).type,
      "3D000");
  EXPECT_EQ(sqlserver_error({{"42000", 18456, "Login failed"}, {"08001", 0, "Unable"}}).kind,
            ErrorKind::denied);
  EXPECT_EQ(sqlserver_error({{"42000", 8180, "not prepared"}, {"42S22", 207, "column"}}).type,
            "42S22");
  // A deadlock that was caught has doomed the transaction.
  EXPECT_EQ(sqlserver_error({{"40001", 1205, "victim"}, {"42000", 3998, "doomed"}}).kind,
            ErrorKind::transient);
  EXPECT_EQ(sqlserver_error({{"HYT00", 0, "Timeout"}, {"08S01", 0, "link"}}).kind,
            ErrorKind::not_connected);
}

TEST(SqlServerErrors, AReplyThatEndsEarlyIsALostConnection) {
  EXPECT_EQ(sqlserver_error({{"HY000", 0, "[FreeTDS][SQL Server]Unknown error"}}).kind,
            ErrorKind::not_connected);
}

TEST(SqlServerErrors, HaveNoValueOfARow) {
  for (const Diagnostic& one : std::vector<Diagnostic>{
           {"23000", 2601,
            "[x][y]Cannot insert duplicate key row in 'k'. The duplicate key value is (secret)."},
           {"42000", 2628, "String or binary data would be truncated. Truncated value: 'secret'."},
           {"22018", 245,
            "Conversion failed when converting the nvarchar value 'secret' to data type int."}})
    EXPECT_EQ(sqlserver_error({one}).what.find("secret"), kNone) << one.number;
}

TEST(SqlServerTables, KeysFitTheirIndexAndCountTrailingBlanks) {
  const std::string ddl =
      table_ddl(kSqlserver, {.name = "t",
                             .columns = {"a {key} NOT NULL", "b {binary}", "c varchar(9)"},
                             .primary_key = "a",
                             .indexes = {{"b", "b, c", "", true}}});
  for (const char* const part :
       {"c nvarchar(9) COLLATE Latin1_General_100_BIN2", "a_bytes AS datalength(a)",
        "PRIMARY KEY NONCLUSTERED (a, a_bytes)", "ON t (b, c) WHERE b IS NOT NULL"})
    EXPECT_NE(ddl.find(part), kNone) << part << " in " << ddl;
}

TEST(SqlServerLaw, OtherMessagesDecideOnAnUnknownNumber) {
  drom::testing::expect_others_decide([](Dice& dice) {
    return sqlserver_error({{"42000", static_cast<int>(dice.between(43'000, 49'000)), "no"}});
  });
}

}  // namespace
}  // namespace drom::sql
