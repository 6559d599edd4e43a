// A fresh database on the server that DROM_TEST_SQLSERVER names, whose login can create one. No
// test starts such a server, so without the variable its cases do not exist, also in CI.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <regex>

#include "generated/sqlserver.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/sqlserver/sqlserver_database.hpp"
#include "support/harness.hpp"

namespace drom::testing {

inline bool has_sqlserver() {
#ifdef DROM_SQLSERVER
  return std::getenv("DROM_TEST_SQLSERVER") != nullptr;
#else
  return false;
#endif
}

class ScratchSqlServer {
 public:
  ScratchSqlServer() {
    // Babelfish creates one at a time.
    for (int i = 0; i < 20 && !ask("CREATE DATABASE " + name_).empty();) ++i;
    administer(sql::kSqlserverCatalog.after_create(name_));
  }
  ~ScratchSqlServer() {
    administer(sql::kSqlserverCatalog.before_drop(name_));
    administer(sql::kSqlserverCatalog.drop_database(name_));
  }
  ScratchSqlServer(const ScratchSqlServer&) = delete;
  ScratchSqlServer& operator=(const ScratchSqlServer&) = delete;

  // Not yet open.
  std::shared_ptr<sql::Database> connect(
      [[maybe_unused]] Harness& harness, [[maybe_unused]] Clock& clock,
      const std::function<void(sql::SqlServerOptions&)>& change = {}) const {
    sql::SqlServerOptions options;
    options.name = "db";
#ifdef DROM_SQLSERVER
    EXPECT_TRUE(sql::read_sqlserver_url(std::getenv("DROM_TEST_SQLSERVER"), options));
    options.database = name_;
    if (change) change(options);
    return sql::make_sqlserver(std::move(options), harness.io(), clock, harness.captured).value();
#else
    return nullptr;
#endif
  }
  bool is_babelfish() { return ask("SELECT @@VERSION").starts_with("Babelfish"); }

 private:
  std::string ask(const std::string& statement) {
    if (!master_) {
      master_ =
          connect(harness_, harness_.clock(), [](auto& options) { options.database = "master"; });
      const Result<void> opened = harness_.run(master_->open());
      EXPECT_TRUE(opened) << opened.error().message();
    }
    const Result<sql::Rows> rows = harness_.run(master_->execute(statement, {}));
    if (!rows) return rows.error().message();
    return rows->rows.empty() ? "" : rows->rows[0][0].to_text();
  }
  void administer(const std::string& statement) {
    const std::string said = ask(statement);
    if (!statement.starts_with("DROP")) {  // a session can still be ending
      EXPECT_EQ(said, "") << statement;
    }
  }

  std::string name_ = "drom_t" + std::to_string(entropy_seed());
  Harness harness_;
  std::shared_ptr<sql::Database> master_;
};

// The statement of a test, which is standard or as MySQL takes it, in T-SQL.
inline std::string in_tsql(std::string text) {
  using Rules = std::vector<std::pair<std::regex, const char*>>;
  const auto any_case = [](const char* pattern) { return std::regex(pattern, std::regex::icase); };
  static const Rules statements = {
      {std::regex("`"), "\""},
      {std::regex(R"(([ (.])key\b)"), "$1\"key\""},
      {std::regex(R"(\blength\()"), "datalength("},
      {std::regex(R"(utc_timestamp\(\d?\) ([-+]) INTERVAL (\d+) (\w+))"),
       "dateadd($3, $1$2, sysutcdatetime())"},
      {std::regex(R"(utc_timestamp\(\d?\)|CURRENT_TIMESTAMP(\(\d\))?)"), "sysutcdatetime()"},
      {std::regex(R"(\b[xX]'(\w*)')"), "0x$1"},
      {std::regex(R"(CREATE TABLE (\w+) AS SELECT \*)"), "SELECT * INTO $1"},
      {std::regex(R"x(ALTER TABLE "?(\w+)"? RENAME COLUMN "?(\w+)"? TO "?(\w+)"?)x"),
       "EXEC sp_rename '$1.$2', '$3', 'COLUMN'"},
      {std::regex(R"(ALTER TABLE (\w+) RENAME TO (\w+))"), "EXEC sp_rename '$1', '$2', 'OBJECT'"}};
  static const Rules definitions = {{std::regex("ADD COLUMN"), "ADD"},
                                    {std::regex("AUTO_INCREMENT"), "IDENTITY"},
                                    {std::regex(R"( CHARACTER SET \w+)"), ""},
                                    {std::regex(R"(uuid\(\))"), "newid()"},
                                    {std::regex("DEFAULT false"), "DEFAULT 0"},
                                    {any_case(R"( (text|longtext|json)\b)"), " nvarchar(max)"},
                                    {any_case(R"( (datetime|timestamp)\b)"), " datetime2"},
                                    {any_case(R"( blob\b)"), " varbinary(max)"},
                                    {any_case(R"( boolean\b)"), " bit"}};
  for (const auto& [pattern, to] : statements) text = std::regex_replace(text, pattern, to);
  if (!text.starts_with("CREATE TABLE") && !text.starts_with("ALTER TABLE")) return text;
  for (const auto& [pattern, to] : definitions) text = std::regex_replace(text, pattern, to);
  return text;
}

}  // namespace drom::testing
