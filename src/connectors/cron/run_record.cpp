#include "connectors/cron/run_record.hpp"

#include "sql/dialect/store_sql.hpp"
#include "sql/driver.hpp"

namespace drom::cron {
namespace {

constexpr const char* kRow = " WHERE resource = $1{text} AND bucket = 0";

int64_t token_of(WallTime time) {
  return std::chrono::floor<milliseconds>(time.time_since_epoch()).count();
}

}  // namespace

RunRecord::RunRecord(sql::Database& database, std::string resource, std::string owner)
    : database_(database),
      syntax_(sql::Syntax::of(database.dialect())),
      sql_(syntax_),
      resource_(std::move(resource)),
      owner_(std::move(owner)) {}

async<Result<void>> RunRecord::prepare(WallTime now) {
  const List values = {resource_, token_of(now)};
  Result<sql::Rows> inserted = co_await database_.execute(sql_.add, values);
  if (!inserted && inserted.error().refused()) {
    // This fails if another process creates the table at the same time, so the insert decides.
    Result<void> created = co_await database_.script(syntax_.stores.lease_table());
    inserted = co_await database_.execute(sql_.add, values);
    if (!inserted && !created) co_return created;
  }
  if (!inserted) co_return std::move(inserted.error());
  co_return Result<void>();
}

async<Result<RunRecord::Latest>> RunRecord::read() {
  const std::string select =
      syntax_.fill("SELECT token, CASE WHEN owner = '' THEN 0 WHEN " +
                   syntax_.is_past("expires_at") + " THEN 2 ELSE 1 END FROM drom_lease" + kRow);
  const List values(1, Value(resource_));
  Result<sql::Rows> rows = co_await database_.execute(select, values);
  if (!rows) co_return std::move(rows.error());
  if (rows->rows.empty())
    co_return Error(ErrorKind::not_connected,
                    "the row of '" + resource_ + "' in drom_lease is gone");
  Latest out;
  out.time = WallTime(milliseconds(rows->rows[0][0].to_int().value_or(0)));
  out.state = static_cast<State>(rows->rows[0][1].to_int().value_or(1));
  co_return out;
}

async<Result<RunRecord::Latest>> RunRecord::read_after_writer(Clock& clock, milliseconds pause) {
  const Result<std::vector<sql::Rows>> free =
      co_await sql::execute_lease(database_, std::vector<sql::Command>());
  if (!free) co_return free.error();
  co_await clock.sleep(pause);
  co_return co_await read();
}

async<Result<bool>> RunRecord::claim(Latest seen, WallTime time, milliseconds lease) {
  return update(seen.state == State::ended ? sql_.begin : sql_.take_over, seen.time,
                {token_of(time), int64_t{lease.count()}});
}

async<Result<bool>> RunRecord::renew(WallTime time, milliseconds lease) {
  return update(sql_.renew, time, List(1, Value(int64_t{lease.count()})));
}

async<Result<bool>> RunRecord::end(WallTime time) { return update(sql_.end, time, {}); }

// $1 resource, $2 the run that the row must hold, $3 owner, then `more`.
async<Result<bool>> RunRecord::update(std::string text, WallTime time, List more) {
  List values = {resource_, token_of(time), owner_};
  values.insert(values.end(), more.begin(), more.end());
  sql::Command command{std::move(text), std::move(values)};
  Result<sql::Rows> rows = co_await sql::run_lease(database_, std::move(command));
  if (!rows) co_return std::move(rows.error());
  co_return rows->affected == 1;
}

}  // namespace drom::cron
