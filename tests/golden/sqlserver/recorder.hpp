// A data source of SQL Server without a server. It prints each statement once, as a line of JSON,
// and makes up the answers that lead its caller to further statements. Event loop thread only.
#pragma once

#include <iostream>
#include <map>
#include <set>

#include "base/text.hpp"
#include "drom/base/json.hpp"
#include "drom/rt/clock.hpp"
#include "sql/sqlserver/sqlserver_text.hpp"

namespace drom::testing {

class SqlServerRecorder final : public sql::Database {
 public:
  // What a SELECT finds. An aggregate has its row also among no rows.
  enum class Finds : uint8_t { one_row, no_rows, no_table };

  explicit SqlServerRecorder(Clock& clock) : clock_(clock) {}

  void begin_case(Finds finds) {
    finds_ = finds;
    repeats_.clear();
  }

  // `written` is the caller's text, and `sent` the driver's, with the names that ODBC gives.
  void record(const sql::Command& command) {
    const Result<sql::SqlServerText> text = sql::translate_for_sqlserver(command);
    if (!text) throw std::runtime_error(text.error().message() + ": " + command.sql);
    std::string sent;
    List numbers;
    for (const char c : text->sql) {
      if (c == '?') numbers.push_back(command.params[text->parameters.at(numbers.size())]);
      if (c == '?' && !numbers.back().is_int()) numbers.back() = Value();
      sent += c == '?' ? "@P" + std::to_string(numbers.size()) : std::string(1, c);
    }
    if (!printed_.insert(sent).second) return;
    Object line;
    line.append("written", command.sql);
    line.append("sent", std::move(sent));
    line.append("numbers", std::move(numbers));
    std::cout << to_json(Value(std::move(line))) << '\n';
  }

  std::map<std::string, Value> values;              // by a column's last word; all others are 1
  std::map<std::string, std::vector<List>> canned;  // by a part of the statement

  sql::Dialect dialect() const override { return sql::Dialect::sqlserver; }
  const std::string& name() const override { return name_; }
  async<Result<void>> open() override { co_return Result<void>(); }
  async<> close() override { co_return; }
  async<Result<sql::Rows>> execute(std::string text, List params) override {
    co_return answer({std::move(text), std::move(params)});
  }
  async<Result<std::vector<sql::Rows>>> execute_all(std::vector<sql::Command> commands) override {
    std::vector<sql::Rows> out;
    for (const sql::Command& command : commands) {
      Result<sql::Rows> rows = answer(command);
      if (!rows) co_return rows.error();
      out.push_back(std::move(*rows));
    }
    co_return out;
  }
  async<Result<void>> script(std::string text) override {
    for (const std::string& batch : sql::split_batches(text)) record({batch, {}});
    if (finds_ == Finds::no_table) finds_ = Finds::one_row;
    scripts_ += text;
    co_return Result<void>();
  }
  async<Result<std::unique_ptr<sql::Transaction>>> begin() override {
    co_return std::unique_ptr<sql::Transaction>(std::make_unique<Open>(*this));
  }
  void signal(std::string_view /*channel*/) override {}
  async<> wait(std::string /*channel*/, milliseconds timeout) override {
    co_await clock_.sleep(timeout);
  }
  void cancel_waits() override {}

 private:
  static constexpr int kRepeatsMax = 100;  // ends the loops that read until they find no row

  struct Open final : sql::Transaction {
    explicit Open(SqlServerRecorder& recorder) : db(recorder) {}
    async<Result<std::vector<sql::Rows>>> execute_all(std::vector<sql::Command> commands) override {
      return db.execute_all(std::move(commands));
    }
    async<Result<void>> commit() override { co_return Result<void>(); }
    async<> rollback() override { co_return; }
    SqlServerRecorder& db;
  };

  // The statement without the insides of its parentheses.
  static std::string outline(std::string_view text) {
    std::string out;
    int depth = 0;
    for (const char c : text) {
      if (c == ')') --depth;
      if (depth == 0 && c != '"') out += c == '\n' ? ' ' : c;
      if (c == '(') ++depth;
    }
    return out;
  }

  // Every table of an application has all these columns. Ours are always yet to be created, and
  // then have only the columns that were added.
  sql::Rows catalog_of(const std::string& table) const {
    static const std::map<std::string, std::string_view> kColumns = {
        {"bigint", "id attempts epoch bucket"},
        {"nvarchar(max)", "key type payload headers status last_error"},
        {"varchar(40)", "event_id"},
        {"uniqueidentifier", "guid"},
        {"varbinary(max)", "payload_bytes"},
        {"binary(16)", "binary_id"},
        {"bit", "done"},
        {"datetimeoffset", "created_at available_at expires_at"},
        {"datetime2", "next_attempt_at sent_at local_at"}};
    sql::Rows out;
    const bool shared = is_among(table, {"drom_lease", "drom_trouble"});
    const std::string add = "ALTER TABLE " + table + " ADD ";
    for (size_t at = 0; (at = scripts_.find(add, at)) != kNone;) {
      at += add.size();
      out.rows.push_back(
          {table, scripts_.substr(at, scripts_.find(' ', at) - at), "bigint", false, Value()});
    }
    if (table.starts_with("drom_") && !shared) return out;
    if ((shared || table.find("_archive") != kNone) && scripts_.find(table) == kNone) return out;
    for (const auto& [type, names] : kColumns)
      for (const std::string_view column : fields_of(names, ' '))
        out.rows.push_back({table, column, type, false,
                            type.find("char") == kNone ? Value() : Value("Latin1_General_CI_AS")});
    return out;
  }

  Result<sql::Rows> answer(const sql::Command& command) {
    record(command);
    if (++repeats_[command.sql] > kRepeatsMax) return Error(ErrorKind::config, "asked too often");
    if (command.sql.find("IsComputed") != kNone) return catalog_of(command.params[0].to_text());
    sql::Rows out;
    for (const auto& [part, rows] : canned) {
      if (command.sql.find(part) == kNone) continue;
      // Lists of names go by a prefix, or continue after the last name.
      const bool of_names = is_among(part, {"FROM sys.tables", "WHERE name > $1"});
      const std::string_view given = of_names ? command.params[0].raw() : "";
      if (given.empty() || (rows[0][0].raw().starts_with(given) && rows[0][0].raw() != given))
        out.rows = rows;
      return out;
    }
    const std::string text = outline(command.sql);
    if (!text.starts_with("SELECT ")) {
      out.affected = finds_ == Finds::one_row ? 1 : 0;
      return out;
    }
    if (finds_ == Finds::no_table) return Error(ErrorKind::denied, "there is no such table");
    const std::string list =
        text.starts_with("SELECT * ") ? "a, b, c" : text.substr(0, text.find(" FROM "));
    const auto has = [&list](const char* part) { return list.find(part) != kNone; };
    const bool sums = (has("count(") || has("min(") || has("max(") || has("sum(")) &&
                      text.find("GROUP BY") == kNone;
    List row;
    for (const std::string_view item : fields_of(list, ',')) {
      const std::string_view last =
          item.ends_with(" END") ? trim(item.substr(0, item.size() - 4)) : item;
      out.columns.emplace_back(last.substr(last.find_last_of(" .") + 1));
      const auto value = values.find(out.columns.back());
      row.push_back(value == values.end() ? Value(1) : value->second);
    }
    if (finds_ == Finds::one_row || sums || list == text) out.rows.push_back(std::move(row));
    return out;
  }

  Clock& clock_;
  std::string name_ = "db", scripts_;
  Finds finds_ = Finds::one_row;
  std::map<std::string, int> repeats_;
  std::set<std::string> printed_;
};

void drive_webhooks();  // webhooks.cpp

}  // namespace drom::testing
