#include "outbox/operate/admin.hpp"

#include <algorithm>
#include <limits>
#include <span>

#include "outbox/operate/selection.hpp"
#include "outbox/table/by_index.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"
#include "outbox/table/row_ids.hpp"
#include "outbox/table/sql.hpp"
#include "outbox/table/subscribers.hpp"
#include "outbox/table/view.hpp"
#include "sql/column.hpp"
#include "sql/dialect/store_sql.hpp"
#include "sql/lease/prefix.hpp"
#include "sql/relay_lock.hpp"

namespace drom::outbox {
namespace {

using sql::Dialect;

Value ms_or_null(const std::optional<milliseconds>& duration) {
  return duration ? Value(int64_t{duration->count()}) : Value();
}

std::vector<sql::Command> backlog_commands(const Syntax& syntax, const TableShape& shape) {
  const std::string oldest = " ORDER BY " + view_columns(shape).place + syntax.limit(kLagRows);
  std::vector<sql::Command> out;
  out.push_back({"SELECT d.bucket, count(*), min(d.id), max(" + syntax.age_ms("d.created_at") +
                     ") FROM (SELECT v.bucket, v.id, v.created_at FROM " +
                     unsent_view_sql(syntax, shape) + " AS v WHERE v.state = 'due'" + oldest +
                     ") AS d GROUP BY d.bucket ORDER BY d.bucket",
                 {}});
  out.push_back({"SELECT count(*), max(" + syntax.age_ms("d.created_at") +
                     ") FROM (SELECT v.created_at FROM " + unsent_view_sql(syntax, shape) +
                     " AS v WHERE v.state IN ('due', 'waiting', 'parked') AND (v.available_at IS "
                     "NULL OR " +
                     syntax.is_past("v.available_at") + ")" + oldest + ") AS d",
                 {}});
  // In a foreign table these rows are counted with the unsent ones. The second condition matches an
  // index.
  out.push_back({shape.foreign() ? "SELECT 0, NULL"
                                 : "SELECT count(*), max(" + syntax.age_ms("created_at") +
                                       ") FROM (SELECT created_at FROM " + shape.sql_table +
                                       " WHERE status = 'parked' AND next_attempt_at IS NOT NULL" +
                                       syntax.any_order() + syntax.limit(kLagRows) + ") AS d",
                 {}});
  return out;
}

Backlog backlog_of(std::span<const sql::Rows> results) {
  Backlog out;
  for (const List& row : results[0].rows) {
    out.lags.push_back({static_cast<int>(sql::integer(row[0])), sql::integer(row[1]),
                        sql::integer(row[2]), age(row[3])});
    const Backlog::Lag& lag = out.lags.back();
    out.due += lag.due;
    if (lag.oldest) out.oldest = std::max(out.oldest.value_or(milliseconds(0)), *lag.oldest);
  }
  for (size_t i : {1, 2}) {
    const List& row = results[i].rows.at(0);
    out.unsent += sql::integer(row[0]);
    out.oldest_unsent = std::max(out.oldest_unsent, age(row[1]));
  }
  return out;
}

}  // namespace

const std::vector<std::string>& states() {
  static const std::vector<std::string> kStates = {"due", "waiting", "sent", "dead", "parked"};
  return kStates;
}

async<Result<Status>> status(sql::Database& database, TableShape shape) {
  const Syntax& syntax = Syntax::of(database.dialect());
  std::vector<sql::Command> commands = backlog_commands(syntax, shape);
  const size_t own = commands.size();
  const Result<std::string> prefix = co_await sql::lease_prefix(database, shape.table);
  if (!prefix) co_return prefix.error();
  commands.push_back({"SELECT v.state, count(*), max(" + syntax.age_ms("v.created_at") + ")" +
                          from_view(syntax, shape) + " GROUP BY v.state",
                      {}});
  commands.push_back(
      {"SELECT owner, count(*) FROM drom_lease WHERE resource = " + syntax.cast("$1", "text") +
           " AND bucket >= 0 AND owner <> '' AND NOT " + syntax.is_past(syntax.stores.lease_end()) +
           " GROUP BY owner ORDER BY owner",
       {*prefix + shape.table}});
  Result<std::vector<sql::Rows>> results = co_await database.execute_all(std::move(commands));
  if (!results) co_return std::move(results.error());
  Status out;
  out.backlog = backlog_of(std::span<const sql::Rows>(*results).first(own));
  for (const List& row : (*results)[own].rows) {
    const std::string state = row[0].to_text();
    out.counts[state] = sql::integer(row[1]);
    if (state == "due") out.oldest_due = age(row[2]);
  }
  for (const List& row : (*results)[own + 1].rows)
    out.relays.push_back({row[0].to_text(), sql::integer(row[1])});
  Result<std::vector<sql::VacuumHolder>> holders = co_await sql::vacuum_holders(database);
  if (holders) out.holders = std::move(*holders);  // verify() reports the error
  if (shape.foreign()) co_return out;
  if (syntax.replicates) {
    Result<std::optional<LogStatus>> log =
        co_await log_status(database, shape.table, std::numeric_limits<int64_t>::max());
    if (!log) co_return std::move(log.error());
    out.log = std::move(*log);
    if (out.log) {
      out.backlog.unsent += out.log->due;
      out.backlog.oldest_unsent = std::max(out.backlog.oldest_unsent, out.log->oldest);
    }
  }
  Result<std::vector<std::string>> names = co_await subscribers(database, shape.table);
  if (!names) co_return std::move(names.error());
  for (std::string& name : *names) {
    Result<Status> one = co_await status(database, own_shape(subscriber_table(shape.table, name)));
    if (!one) co_return std::move(one.error());
    one->subscriber = std::move(name);
    out.subscribers.push_back(std::move(*one));
  }
  co_return out;
}

Object summary_of(const Status& status) {
  Object out;
  for (const std::string& state : states()) out.append(state, status.count(state));
  for (const auto& [state, count] : status.counts) out.set(state, count);
  out.append("oldest_due_ms", ms_or_null(status.oldest_due));
  List relays;
  for (const auto& relay : status.relays) {
    Object entry;
    entry.append("owner", relay.owner);
    entry.append("buckets", relay.buckets);
    relays.emplace_back(std::move(entry));
  }
  out.append("relays", std::move(relays));
  List buckets;
  for (const auto& lag : status.backlog.lags) {
    Object entry;
    entry.append("bucket", lag.bucket);
    entry.append("due", lag.due);
    entry.append("oldest_id", lag.oldest_id);
    entry.append("oldest_ms", ms_or_null(lag.oldest));
    buckets.emplace_back(std::move(entry));
  }
  out.append("buckets", std::move(buckets));
  Value holder;
  if (const sql::VacuumHolder* const session = oldest_session(status.holders)) {
    Object entry;
    entry.append("pid", session->pid);
    entry.append("age_ms", int64_t{session->age->count()});
    entry.append("state", session->state);
    entry.append("query", session->query);
    holder = std::move(entry);
  }
  out.append("open_transaction", std::move(holder));
  if (!status.subscribers.empty()) {
    List subscribers;
    for (const Status& subscriber : status.subscribers) {
      Object entry = summary_of(subscriber);
      entry.set("subscriber", subscriber.subscriber);
      subscribers.emplace_back(std::move(entry));
    }
    out.append("subscribers", std::move(subscribers));
  }
  if (!status.log) return out;
  Object log;
  log.append("due", status.log->due);
  log.append("oldest_due_ms", ms_or_null(status.log->oldest));
  log.append("relay", status.log->relay.empty() ? Value() : Value(status.log->relay));
  log.append("bytes", status.log->bytes);
  out.append("log", std::move(log));
  return out;
}

Result<void> is_drained(const Result<Backlog>& backlog) {
  if (!backlog) return Error(ErrorKind::transient, backlog.error().what);
  if (backlog->due > 0) return Error(ErrorKind::transient, "events are due");
  if (backlog->unsent == 0) return {};
  return Error(ErrorKind::rejected, "events wait for a retry or for an operator");
}

async<Result<Backlog>> backlog(sql::Database& database, TableShape shape) {
  Result<std::vector<sql::Rows>> results =
      co_await run_all_by_index(database, backlog_commands(Syntax::of(database.dialect()), shape));
  if (!results) co_return std::move(results.error());
  co_return backlog_of(*results);
}

// The relay of an SQLite file has a long lease, and its lock file tells whether it lives.
async<Result<bool>> has_relay(sql::Database& database, std::string table) {
  const Syntax& syntax = Syntax::of(database.dialect());
  std::string text = "SELECT 1 FROM drom_lease WHERE resource = " + syntax.cast("$1", "text") +
                     " AND owner <> '' AND NOT " + syntax.is_past(syntax.stores.lease_end()) +
                     syntax.any_order() + syntax.limit(1);
  const std::string bare = table.substr(0, table.find(':'));  // of a log_resource()
  const Result<std::string> prefix = co_await sql::lease_prefix(database, bare);
  if (!prefix) co_return prefix.error();
  List params{*prefix + table};
  const Result<sql::Rows> rows = co_await database.execute(std::move(text), std::move(params));
  if (!rows) co_return rows.error();
  if (rows->rows.empty() || !syntax.embedded) co_return !rows->rows.empty();
  const Result<std::string> file = co_await sql::sqlite_file(database);
  if (!file) co_return file.error();
  if (file->empty()) co_return true;
  const Result<bool> free = sql::RelayLock(sql::relay_lock_path(*file, table)).try_acquire();
  if (!free) co_return free.error();
  co_return !*free;
}

const sql::VacuumHolder* oldest_session(const std::vector<sql::VacuumHolder>& holders) {
  const auto at =
      std::ranges::find_if(holders, [](const auto& one) { return one.pid != 0 && one.age; });
  return at == holders.end() ? nullptr : &*at;
}

async<Result<GivenUp>> given_up(sql::Database& database, TableShape shape) {
  const Syntax& syntax = Syntax::of(database.dialect());
  const auto count = [&](const std::string& condition) {
    std::string rows = " AS x WHERE " + condition;
    if (shape.foreign()) {
      const std::string failed = "SELECT x.row_id FROM drom_trouble" + rows +
                                 " AND x.resource = '" + shape.trouble_name() + "'";
      // No index has the hashes of names, so EXISTS spares a scan of all due rows.
      rows = " AS t WHERE EXISTS (" + failed + ") AND " + unsent_sql(syntax, shape, "t") + " AND " +
             id_sql(syntax, shape, "t") + " IN (" + failed + ")";
    }
    return "(SELECT count(*) FROM (SELECT 1 AS n FROM " + shape.sql_table + rows +
           syntax.any_order() + syntax.limit(kLagRows) + ") AS d)";
  };
  // The condition on next_attempt_at matches an index.
  std::string text = "SELECT " + count("x.status = 'dead'") + ", " +
                     count("x.status = 'parked' AND x.next_attempt_at IS NOT NULL");
  Result<sql::Rows> rows = co_await run_by_index(database, std::move(text), List());
  if (!rows) co_return std::move(rows.error());
  const GivenUp out{sql::integer(rows->rows.at(0)[0]), sql::integer(rows->rows.at(0)[1])};
  co_return out;
}

std::string init_ddl(Dialect dialect, const TableShape& shape) {
  return shape.foreign() ? companion_ddl(dialect) : outbox_ddl(dialect, shape.table);
}

async<Result<void>> init(sql::Database& database, TableShape shape) {
  Result<void> done = co_await database.script(init_ddl(database.dialect(), shape));
  co_return done;
}

}  // namespace drom::outbox
