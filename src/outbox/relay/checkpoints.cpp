#include "outbox/relay/checkpoints.hpp"

#include <algorithm>

#include "drom/base/json.hpp"
#include "rt/failpoint.hpp"
#include "sql/column.hpp"
#include "sql/driver.hpp"
#include "sql/replication.hpp"

namespace drom::outbox {
namespace {

constexpr int64_t kHeldKeysMax = 20'000;
constexpr int64_t kMarksMax = 1000;

// The guard divides by the number of leases it has found.
bool is_fenced(const Error& error) { return error.type == "22012"; }

Value or_null(const std::string& text) { return text.empty() ? Value() : Value(text); }

bool log_gives_up(const LogTrip& trip) {
  return std::ranges::any_of(trip.holds,
                             [](const Hold& hold) { return hold.to != FailedMark::To::retry; });
}

// The name of the failpoint that fails this request before it runs, or null.
const char* log_failing_before(const LogTrip& trip) {
  if (trip.read > 0 && failpoint("poll.before_fetch")) return "poll.before_fetch";
  if (log_gives_up(trip) && failpoint("dlq.before")) return "dlq.before";
  if (trip.serial != 0 && failpoint("mark.before_commit")) return "mark.before_commit";
  return nullptr;
}

const char* log_failing_after(const LogTrip& trip) {
  if (trip.serial != 0 && failpoint("mark.after_commit")) return "mark.after_commit";
  if (log_gives_up(trip) && failpoint("dlq.after")) return "dlq.after";
  if (trip.read > 0 && failpoint("poll.after_fetch")) return "poll.after_fetch";
  return nullptr;
}

Checkpoints::Mark mark_in(const List& row) {
  Checkpoints::Mark mark;
  mark.s1 = row[1].to_text();
  mark.s2 = row[2].to_text();
  mark.last_id = sql::integer(row[3]);
  mark.system = row[4].to_text();
  mark.place.lsn = sql::parse_lsn(row[5].to_text()).value_or(0);
  mark.place.nth = static_cast<uint64_t>(sql::integer(row[6]));
  return mark;
}

void take_held_keys(const sql::Rows& rows, logs::TripAnswer& answer) {
  answer.hold_all = rows.rows.size() > static_cast<size_t>(kHeldKeysMax);
  for (const List& row : rows.rows)
    if (answer.held_keys.size() < static_cast<size_t>(kHeldKeysMax))
      answer.held_keys.push_back(row[0].to_text());
}

}  // namespace

Checkpoints::Checkpoints(sql::Database& database, Log& log, const LogOptions& options,
                         const LogStatements& statements)
    : database_(database),
      log_(log),
      options_(options),
      statements_(statements),
      resource_(log_resource(options.lease_prefix + options.table)) {}

// A load always takes a new token. That waits for a checkpoint in flight and fences later ones, so
// the checkpoint read next is final.
async<Result<bool>> Checkpoints::take_lease(bool load) {
  if (!held_) {
    // Check first, so that a standby relay does not write.
    Result<sql::Rows> other = co_await database_.execute(statements_.lease_peek, owner_params());
    if (!other) co_return std::move(other.error());
    if (!other->rows.empty()) co_return false;
  }
  List params = owner_params();
  params.push_back(int64_t{options_.lease.count()});
  params.push_back(int64_t{load ? 1 : 0});
  std::vector<sql::Command> commands;
  commands.push_back({statements_.lease_before, {resource_}});
  commands.push_back({statements_.lease, std::move(params)});
  Result<std::vector<sql::Rows>> results =
      co_await sql::execute_lease(database_, std::move(commands));
  if (!results) co_return std::move(results.error());
  const sql::Rows& before = (*results)[0];
  const sql::Rows& taken = (*results)[1];
  if (taken.rows.empty()) {
    held_ = false;
    co_return false;
  }
  const bool was_ours = !before.rows.empty() && before.rows[0][0].raw() == options_.owner;
  std::string identity = taken.rows[0][1].to_text();
  if (!held_ || !was_ours || identity != identity_) {
    ++generation_;
    fresh_ = true;
  }
  held_ = true;
  token_ = sql::integer(taken.rows[0][0]);
  identity_ = std::move(identity);
  co_return true;
}

async<Result<std::optional<Checkpoints::Mark>>> Checkpoints::load(logs::LeaseAnswer& answer) {
  std::vector<sql::Command> commands;
  commands.push_back(guard());
  commands.push_back({statements_.last_mark, {}});
  commands.push_back({statements_.planner, {}});
  commands.push_back({statements_.held_keys, {kHeldKeysMax + 1}});
  Result<std::vector<sql::Rows>> results = co_await database_.execute_all(std::move(commands));
  if (!results) co_return std::move(results.error());
  std::optional<Mark> mark;
  for (const List& row : (*results)[1].rows) {
    answer.serial = static_cast<uint64_t>(sql::integer(row[0]));
    mark = mark_in(row);
  }
  logs::TripAnswer held;
  take_held_keys(results->back(), held);
  answer.held_keys = std::move(held.held_keys);
  answer.hold_all = held.hold_all;
  co_return mark;
}

async<Result<void>> Checkpoints::release() {
  List params;
  params.push_back(resource_);
  params.push_back(options_.owner);
  Result<sql::Rows> done = co_await database_.execute(statements_.release, std::move(params));
  held_ = false;
  if (!done) co_return std::move(done.error());
  co_return Result<void>();
}

async<logs::TripAnswer> Checkpoints::run(const LogTrip& trip, Mark mark,
                                         std::vector<sql::Command> more, sql::Rows& last,
                                         Error* failure) {
  logs::TripAnswer answer;
  std::vector<sql::Command> commands;
  if (trip.token != generation_) {
    answer.fenced = true;
    co_return answer;
  }
  // On another server, the snapshot of the last read would hide new rows.
  commands.push_back(trip.serial == 0 ? history_guard(trip.token) : guard());
  if (!trip.holds.empty() || !trip.ask.empty() || trip.reload || trip.read > 0)
    commands.push_back({statements_.planner, {}});
  if (!trip.holds.empty()) commands.push_back({statements_.hold, {holds_json(trip.holds)}});
  if (trip.serial != 0) commands.push_back(mark_command(trip.serial, mark));
  const size_t ask = commands.size();
  if (!trip.ask.empty()) {
    List keys(trip.ask.begin(), trip.ask.end());
    commands.push_back({statements_.free_keys, {to_json(Value(std::move(keys)))}});
  }
  if (trip.reload) commands.push_back({statements_.held_keys, {kHeldKeysMax + 1}});
  std::ranges::move(more, std::back_inserter(commands));
  const char* const before = log_failing_before(trip);
  Result<std::vector<sql::Rows>> results = Result<std::vector<sql::Rows>>(Error());
  if (before)
    results = failpoint_error(before);
  else
    results = co_await database_.execute_all(std::move(commands));
  const char* const after = results ? log_failing_after(trip) : nullptr;
  if (after) results = failpoint_error(after);
  if (!results) {
    answer.fenced = is_fenced(results.error());
    *failure = std::move(results.error());
    co_return answer;
  }
  if (!trip.ask.empty())
    for (const List& row : (*results)[ask].rows) answer.free_keys.push_back(row[0].to_text());
  if (trip.reload) take_held_keys((*results)[ask + (trip.ask.empty() ? 0 : 1)], answer);
  last = std::move(results->back());
  answer.ok = true;
  co_return answer;
}

sql::Command Checkpoints::mark_command(uint64_t serial, const Mark& mark) const {
  return {statements_.mark,
          {static_cast<int64_t>(serial), mark.s1, or_null(mark.s2), mark.last_id, mark.system,
           mark.place.lsn == 0 ? Value() : Value(sql::lsn_text(mark.place.lsn)),
           static_cast<int64_t>(mark.place.nth)}};
}

// Begins a transaction that locks and then reads rows committed before the lock. Each statement
// needs its own snapshot, regardless of the database's default isolation.
async<Result<std::unique_ptr<sql::Transaction>>> Checkpoints::begin_guarded(std::string lock) {
  Result<std::unique_ptr<sql::Transaction>> begun =
      co_await database_.begin_isolated(Isolation::read_committed);
  if (!begun) co_return begun;
  std::vector<sql::Command> commands;
  commands.push_back({statements_.read_committed, {}});
  commands.push_back(guard());
  commands.push_back({std::move(lock), {}});
  Result<std::vector<sql::Rows>> held = co_await (*begun)->execute_all(std::move(commands));
  if (held) co_return begun;
  co_await (*begun)->rollback();
  co_return std::move(held.error());
}

// Checkpoints are insert-only, like the log: a row updated ten times a second would grow a long
// version chain under one open transaction. Waiting for a reader (a dump) would block delivery, so
// trimming runs separately from checkpoints and gives up at once.
async<> Checkpoints::trim() {
  Result<sql::Rows> count = co_await database_.execute(statements_.marks_count, List());
  if (!count || sql::integer(count->rows.at(0).at(0)) < kMarksMax) co_return;
  Result<std::unique_ptr<sql::Transaction>> begun = co_await begin_guarded(statements_.marks_lock);
  if (!begun) co_return;
  sql::Transaction& transaction = **begun;
  // Read the last checkpoint from the table, because the reply to a checkpoint can be lost.
  Result<sql::Rows> last = co_await transaction.execute(statements_.last_mark, List());
  bool good = last.ok() && !last->rows.empty();
  if (good) {
    std::vector<sql::Command> commands;
    commands.push_back({statements_.marks_reset, {}});
    commands.push_back({statements_.mark, std::move(last->rows[0])});
    Result<std::vector<sql::Rows>> done = co_await transaction.execute_all(std::move(commands));
    good = done.ok();
  }
  if (!good) {
    co_await transaction.rollback();
    co_return;
  }
  Result<void> committed = co_await transaction.commit();
  if (!committed) log_.debug(options_.uri, "old checkpoints could not be removed yet");
}

}  // namespace drom::outbox
