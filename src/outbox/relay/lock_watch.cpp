#include "outbox/relay/lock_watch.hpp"

#include <utility>

namespace drom::outbox {
namespace {

using sql::Dialect;

constexpr milliseconds kLookEvery{1000};
constexpr milliseconds kLockWaitMax{3000};

// Finds sessions that wait for `table` by statement text, since a row lock does not name the table.
// Returns the blocker's pid, transaction age in ms, state and last statement.
constexpr const char* kPostgres =
    R"(SELECT b.pid, (extract(epoch FROM now() - b.xact_start) * 1000)::bigint, b.state, left(b.query, 200)
FROM pg_stat_activity AS a CROSS JOIN LATERAL unnest(pg_blocking_pids(a.pid)) AS p(pid)
  JOIN pg_stat_activity AS b ON b.pid = p.pid
WHERE a.datname = current_database() AND a.wait_event_type = 'Lock'
  AND position($1::text IN a.query) > 0 AND b.wait_event_type IS DISTINCT FROM 'Lock'
ORDER BY b.xact_start LIMIT 1)";
constexpr const char* kMysql =
    R"(SELECT b.trx_mysql_thread_id, timestampdiff(SECOND, b.trx_started, now()) * 1000, 'in a transaction', left(coalesce(b.trx_query, ''), 200)
FROM /*M! information_schema.innodb_lock_waits */ /*!80001 (SELECT requesting_engine_transaction_id AS requesting_trx_id,
  blocking_engine_transaction_id AS blocking_trx_id FROM performance_schema.data_lock_waits) */ AS w
  JOIN information_schema.innodb_trx AS a ON a.trx_id = w.requesting_trx_id
  JOIN information_schema.innodb_trx AS b ON b.trx_id = w.blocking_trx_id
WHERE locate($1, a.trx_query) > 0 ORDER BY b.trx_started LIMIT 1)";
// LOCK TABLES and similar. The server reports the holder only with a plugin.
constexpr const char* kMysqlTable =
    "SELECT state FROM information_schema.processlist WHERE state LIKE 'Waiting for table%' AND "
    "locate($1, info) > 0 LIMIT 1";

std::string told(const List& row, Dialect dialect) {
  const std::string id = row[0].to_text();
  const milliseconds open(std::max<int64_t>(0, row[1].to_int().value_or(0)) / 1000 * 1000);
  std::string out = (dialect == Dialect::postgres ? "process " : "session ") + id +
                    " holds a lock (" + row[2].to_text() + " for " + to_string(open) + ")";
  std::string query = row[3].to_text();
  while (query.ends_with(';') || query.ends_with('\n')) query.pop_back();
  if (!query.empty()) out += ": " + query;
  return out + (dialect == Dialect::postgres ? "; SELECT pg_terminate_backend(" + id + ") ends it"
                                             : "; KILL " + id + " ends it");
}

}  // namespace

async<std::string> lock_holder(sql::Database& database, std::string table) {
  const Dialect dialect = database.dialect();
  if (dialect == Dialect::sqlite) co_return std::string();
  List params{table};
  Result<sql::Rows> rows = co_await database.execute(
      dialect == Dialect::postgres ? kPostgres : kMysql, std::move(params));
  if (rows && !rows->rows.empty()) co_return told(rows->rows[0], dialect);
  if (dialect == Dialect::postgres) co_return std::string();
  List again{std::move(table)};
  rows = co_await database.execute(kMysqlTable, std::move(again));
  if (!rows || rows->rows.empty()) co_return std::string();
  co_return "a session has locked it; SHOW PROCESSLIST lists them all, and KILL ends one";
}

LockWatch::LockWatch(sql::Database& database, Clock& clock, Log& log, std::string uri,
                     std::string table)
    : database_(database),
      clock_(clock),
      log_(log),
      uri_(std::move(uri)),
      table_(std::move(table)),
      task_(clock, log, {.round = [this] { return look(); }}) {}

void LockWatch::begins() { since_ = clock_.steady(); }

void LockWatch::ends(bool ok) {
  since_.reset();
  if (ok && std::exchange(logged_, false)) log_.info(uri_, "table " + table_ + " is free again");
  holder_.clear();
}

async<> LockWatch::run() {
  return task_.run(database_.dialect() == Dialect::sqlite ? milliseconds::max() : kLookEvery);
}

async<Result<milliseconds>> LockWatch::look() {
  const std::optional<SteadyTime> since = since_;
  if (!since || !holder_.empty() || clock_.steady() - *since < kLockWaitMax) co_return kLookEvery;
  std::string holder = co_await lock_holder(database_, table_);
  if (holder.empty() || since_ != since) co_return kLookEvery;
  holder_ = std::move(holder);
  logged_ = true;
  log_.warn(uri_, "nothing is sent, table " + table_ + " is locked: " + holder_);
  co_return kLookEvery;
}

}  // namespace drom::outbox
