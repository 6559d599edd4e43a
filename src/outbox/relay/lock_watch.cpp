#include "outbox/relay/lock_watch.hpp"

#include <utility>

#include "outbox/table/dialect/outbox_sql.hpp"

namespace drom::outbox {
namespace {

constexpr milliseconds kLookEvery{1000};
constexpr milliseconds kLockWaitMax{3000};

std::string told(const List& row, const OutboxSql& own) {
  const std::string id = row[0].to_text();
  const milliseconds open(std::max<int64_t>(0, row[1].to_int().value_or(0)) / 1000 * 1000);
  std::string out = own.session() + " " + id + " holds a lock (" + row[2].to_text() + " for " +
                    to_string(open) + ")";
  std::string query = row[3].to_text();
  while (query.ends_with(';') || query.ends_with('\n')) query.pop_back();
  if (!query.empty()) out += ": " + query;
  return out + "; " + own.end_session(id) + " ends it";
}

}  // namespace

async<std::string> lock_holder(sql::Database& database, std::string table) {
  const OutboxSql& own = OutboxSql::of(Syntax::of(database.dialect()));
  if (!own.lock_holder) co_return std::string();
  List params{table};
  Result<sql::Rows> rows = co_await database.execute(own.lock_holder(), std::move(params));
  if (rows && !rows->rows.empty()) co_return told(rows->rows[0], own);
  if (!own.table_locked) co_return std::string();
  List again{std::move(table)};
  rows = co_await database.execute(own.table_locked(), std::move(again));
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
  const bool can_tell(OutboxSql::of(Syntax::of(database_.dialect())).lock_holder);
  return task_.run(can_tell ? kLookEvery : milliseconds::max());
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
