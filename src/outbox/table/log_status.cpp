#include "outbox/table/log_status.hpp"

#include <algorithm>

#include "base/error_reason.hpp"
#include "outbox/table/by_index.hpp"
#include "outbox/table/log_sql.hpp"
#include "sql/column.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/lease/prefix.hpp"
#include "sql/lease/rows.hpp"
#include "sql/schemas.hpp"

namespace drom::outbox {

async<Result<JsonColumns>> json_columns(sql::Database& database, std::string table) {
  const Result<sql::CatalogTable> found = co_await sql::read_catalog(database, std::move(table));
  if (!found) co_return found.error();
  const auto is_json = [&](std::string_view name) {
    const sql::CatalogColumn* const column = found->find(name);
    return column && column->type.starts_with("json");
  };
  co_return JsonColumns{is_json("payload"), is_json("headers")};
}

async<Result<void>> prepare_log_tables(sql::Database& database, std::string table, bool create) {
  const std::string marks = log_table(table) + "_mark";
  Result<bool> there = co_await sql::table_exists(database, marks, table);
  if (!there) co_return std::move(there.error());
  if (!*there) {
    // The log of a subscriber lies beside its table.
    const std::string stored = sql::in_store_schema(database, table);
    const Result<bool> is_stored = co_await sql::table_exists(database, stored);
    if (!is_stored) co_return is_stored.error();
    if (!create)
      co_return with_reason(
          ErrorReason::missing,
          Error(ErrorKind::config, "table " + log_table(table) + " does not exist",
                "set createTable=true, or create it with `drom outbox init --mode log`"));
    Result<void> created = co_await database.script(log_ddl(*is_stored ? stored : table));
    if (!created) {
      // Another process may have been faster.
      there = co_await sql::table_exists(database, marks, table);
      if (!there || !*there) co_return created;
    }
  }
  // An empty read checks that all columns exist.
  List params;
  params.push_back(int64_t{0});
  params.push_back(kNothing);
  params.push_back(kNothing);
  params.push_back(int64_t{0});
  Result<sql::Rows> probe =
      co_await database.execute(make_log_statements(table).read_page, std::move(params));
  if (!probe && is_known_refusal(probe.error()))
    co_return Error(
        ErrorKind::config,
        "table " + log_table(table) + " is not a log that we can work with: " + probe.error().what,
        "`drom outbox init --mode log` prints the table definition");
  if (!probe) co_return std::move(probe.error());
  co_return Result<void>();
}

sql::Command note_loss(const std::string& table, std::string cause) {
  return sql::lease_rows::note_loss(log_table(table), std::move(cause));
}

async<Result<std::string>> noted_loss(sql::Database& database, std::string table) {
  const Result<sql::Rows> found =
      co_await database.run(sql::lease_rows::read_loss(log_table(table)));
  if (!found) co_return found.error();
  co_return found->rows.empty() ? std::string() : found->rows[0][0].to_text();
}

async<Result<std::optional<LogStatus>>> log_status(sql::Database& database, std::string table,
                                                   int64_t limit) {
  using Out = Result<std::optional<LogStatus>>;
  Result<bool> there = co_await sql::table_exists(database, log_table(table) + "_mark", table);
  if (!there) co_return std::move(there.error());
  if (!*there) co_return Out(std::nullopt);
  const LogStatements statements = make_log_statements(table);
  std::vector<sql::Command> commands;
  const Result<std::string> prefix = co_await sql::lease_prefix(database, table);
  if (!prefix) co_return prefix.error();
  commands.push_back({statements.last_mark, {}});
  commands.push_back({statements.sizes, {}});
  commands.push_back(
      {"SELECT split_part(owner, ' ', 1) FROM drom_lease WHERE resource = $1::text AND bucket = 0 AND "
       "owner <> '' AND expires_at > now()",
       {log_resource(*prefix + table)}});
  Result<std::vector<sql::Rows>> found = co_await database.execute_all(std::move(commands));
  if (!found) co_return std::move(found.error());
  LogStatus out;
  for (size_t i = 1; i <= kLogSlots; ++i) out.bytes += sql::integer((*found)[1].rows.at(0).at(i));
  if (!(*found)[2].rows.empty()) out.relay = (*found)[2].rows[0][0].to_text();
  List mark{int64_t{0}, kNothing, Value(), int64_t{0}};
  if (!(*found)[0].rows.empty()) mark = (*found)[0].rows[0];
  const Snapshot from(mark[1].to_text());
  List params{from.xmax, from.xips, from.text, mark[3], mark[2], limit};
  Result<sql::Rows> pending =
      co_await run_by_index(database, statements.pending, std::move(params));
  if (!pending) co_return std::move(pending.error());
  const List& row = pending->rows.at(0);
  out.due = sql::integer(row[0]);
  if (!row[1].is_null()) out.oldest = milliseconds(std::max<int64_t>(0, sql::integer(row[1])));
  co_return Out(std::move(out));
}

}  // namespace drom::outbox
