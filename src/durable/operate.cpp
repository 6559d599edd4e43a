#include "durable/operate.hpp"

#include "durable/batch_sql.hpp"
#include "durable/stored_message.hpp"
#include "durable/work_rows.hpp"
#include "machines/group_ledger.hpp"
#include "spi/operate/shown_message.hpp"

namespace drom::durable {
namespace {

constexpr const char* kHeadState = "(CASE WHEN size > 0 THEN 'open' ELSE 'closed' END)";
constexpr const char* kAll = R"((
SELECT name, id, correlation, {head_state} AS state, size, {now} - nullif(opened_at, 0) AS age_ms,
  NULL AS due_in_ms, 0 AS failures, NULL AS last_error FROM drom_group WHERE {heads}
UNION ALL SELECT name, id, correlation, {row_state}, size, {now} - created_at, due_at - {now},
  failures, last_error FROM drom_timer WHERE {rows}) AS a)";

// {heads} and {rows} are the selection in drom_group and drom_timer.
sql::Command command(const sql::Database& database, const Selection& selection, std::string text) {
  sql::Command out;
  std::string where = selection.timers ? "name LIKE '%:%'" : "name NOT LIKE '%:%'";
  const auto require = [&](const char* column, Value value) {
    if (value.raw().empty()) return;
    out.params.push_back(std::move(value));
    where += std::string(" AND ") + column + " = $" + std::to_string(out.params.size());
  };
  require("name", selection.name);
  require("correlation", blob(selection.key));
  require("{state}", selection.state == "scheduled" ? "waiting"
                     : selection.state == "done"    ? "closed"
                                                    : selection.state);
  require("{type}", selection.type);
  const RowAddress address(selection.id);
  if (address.seq) where += " AND {seq} = " + std::to_string(*address.seq);
  if (!address.seq) require("id", address.group.empty() ? selection.id : address.group);
  if (selection.older_than)
    where += " AND {age} > " + std::to_string(selection.older_than->count());
  if (selection.newer_than)
    where += " AND {age} <= " + std::to_string(selection.newer_than->count());
  const std::string heads = sql::fill(where, {{"state", kHeadState},
                                              {"type", "''"},
                                              {"seq", "-1"},
                                              {"age", "{now} - nullif(opened_at, 0)"}});
  const std::string rows = sql::fill(where, {{"state", kRowState},
                                             {"type", "completed_by"},
                                             {"seq", "seq"},
                                             {"age", "{now} - created_at"}});
  out.sql = statement(sql::Syntax::of(database.dialect()), std::move(text),
                      {{"all", kAll},
                       {"heads", heads},
                       {"rows", rows},
                       {"head_state", kHeadState},
                       {"row_state", kRowState},
                       {"limit", std::to_string(selection.limit)}});
  return out;
}

Value shown(std::string_view stored) {
  const Result<Exchange> exchange = restore_message(stored);
  if (!exchange) return exchange.error().what;
  Object headers, out;
  for (const auto& [name, value] : exchange->message.headers)
    headers.append(name, work::is_secret_header(name) ? Value("xxxxx") : value);
  out.append("body", exchange->message.body);
  out.append("headers", std::move(headers));
  return out;
}

}  // namespace

std::string ask_completion() {
  return "UPDATE drom_group SET idle_at = " + std::to_string(kCompletionAsked) + ", wake_at = 1";
}

async<Result<sql::Rows>> summarize(sql::Database& database, Selection selection) {
  return database.run(command(
      database, selection,
      "SELECT name, state, count(*) AS count, sum(size) AS messages, max(size) AS biggest, max(age_ms) "
      "AS oldest_ms, min(due_in_ms) AS due_in_ms FROM {all} GROUP BY name, state ORDER BY name, state"));
}

async<Result<sql::Rows>> list(sql::Database& database, Selection selection) {
  Result<sql::Rows> rows = co_await database.run(
      command(database, selection, "SELECT * FROM {all} ORDER BY name, id {LIMIT {limit}}"));
  if (!rows) co_return rows;
  rows->columns[2] = "key";
  for (List& row : rows->rows) row[2] = Bytes::received(Bytes(std::string(row[2].raw())));
  co_return rows;
}

async<Result<List>> messages(sql::Database& database, Selection selection) {
  const std::string text =
      selection.timers ? "SELECT message FROM drom_timer WHERE id = $1 ORDER BY id"
                       : "SELECT message FROM drom_group_member WHERE group_id = $1 ORDER BY seq";
  const std::string limit = sql::Syntax::of(database.dialect()).limit("$2");
  List params{selection.id, selection.limit};
  const Result<sql::Rows> rows = co_await database.execute(text + limit, std::move(params));
  if (!rows) co_return rows.error();
  List out;
  for (const List& row : rows->rows) out.push_back(shown(row[0].raw()));
  co_return out;
}

}  // namespace drom::durable
