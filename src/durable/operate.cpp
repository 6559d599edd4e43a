#include "durable/operate.hpp"

#include "durable/batch_sql.hpp"
#include "durable/shown_form.hpp"
#include "durable/stored_message.hpp"
#include "durable/work_rows.hpp"
#include "machines/group_ledger.hpp"
#include "spi/operate/shown_message.hpp"

namespace drom::durable {
namespace {

constexpr const char* kHeadState = "(CASE WHEN size > 0 THEN 'open' ELSE 'closed' END)";
// {heads} and {rows} are the selection in drom_group and drom_timer.
constexpr const char* kSummary =
    R"(SELECT name, state, count(*) AS count, sum(size) AS messages, max(size) AS biggest,
  max(age_ms) AS oldest_ms, min(due_in_ms) AS due_in_ms FROM (
SELECT name, {head_state} AS state, size, {now} - nullif(opened_at, 0) AS age_ms, NULL AS due_in_ms
  FROM drom_group WHERE {heads}
UNION ALL SELECT name, {row_state}, size, {now} - created_at, due_at - {now}
  FROM drom_timer WHERE {rows}) AS a GROUP BY name, state ORDER BY name, state)";

}  // namespace

std::string ask_completion() {
  return "UPDATE drom_group SET idle_at = " + std::to_string(kCompletionAsked) + ", wake_at = 1";
}

async<Result<sql::Rows>> summarize(sql::Database& database, const std::string& name,
                                   const work::Query& query) {
  sql::Command out{"", {name}};
  std::string where = "name = $1";
  const auto require = [&](const char* column, Value value) {
    if (value.raw().empty()) return;
    out.params.push_back(std::move(value));
    where += std::string(" AND ") + column + " = $" + std::to_string(out.params.size());
  };
  require("correlation", blob(query.key));
  require("{type}", query.type);
  if (query.phase == work::Phase::scheduled || query.phase == work::Phase::done)
    require("{state}", query.phase == work::Phase::done ? "closed" : "waiting");
  else if (query.phase)
    require("{state}", std::string(to_string(*query.phase)));
  const RowAddress address(query.text);
  if (address.seq) where += " AND {seq} = " + std::to_string(*address.seq);
  if (!address.seq) require("id", address.group.empty() ? query.text : address.group);
  if (query.from) where += " AND {created} >= " + std::to_string(column_of(*query.from));
  if (query.to) where += " AND {created} < " + std::to_string(column_of(*query.to));
  const std::string heads = sql::fill(
      where,
      {{"state", kHeadState}, {"type", "''"}, {"seq", "-1"}, {"created", "nullif(opened_at, 0)"}});
  const std::string rows = sql::fill(
      where,
      {{"state", kRowState}, {"type", "completed_by"}, {"seq", "seq"}, {"created", "created_at"}});
  out.sql = statement(
      sql::Syntax::of(database.dialect()), kSummary,
      {{"heads", heads}, {"rows", rows}, {"head_state", kHeadState}, {"row_state", kRowState}});
  return database.run(std::move(out));
}

Result<Value> objects_of(const Result<sql::Rows>& rows) {
  if (!rows) return rows.error();
  List out;
  for (size_t i = 0; i < rows->rows.size(); ++i) out.emplace_back(rows->object(i));
  return Value(std::move(out));
}

Value typed_form(std::string_view stored) {
  const Result<Exchange> exchange = restore_message(stored);
  const Result<work::StoredMessage> plain = shown_form(stored);
  if (!exchange || !plain) return exchange ? plain.error().what : exchange.error().what;
  work::StoredMessage shown = work::masked(*plain);
  Object out;
  out.append("body", shown.body == plain->body ? exchange->message.body : Value(shown.body));
  out.append("headers", std::move(shown.headers));
  return out;
}

}  // namespace drom::durable
