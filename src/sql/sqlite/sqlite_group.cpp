#include "sql/sqlite/sqlite_group.hpp"

#include <algorithm>
#include <array>
#include <bit>

#include "base/at_exit.hpp"
#include "base/value_wire.hpp"
#include "rt/failpoint.hpp"
#include "sql/failed_command.hpp"
#include "sql/route_call.hpp"
#include "sql/sqlite/sqlite_replay.hpp"

namespace drom::sql {
namespace {

// A unit beyond one of these limits commits alone.
constexpr size_t kJournalStatementsMax = 256;
constexpr size_t kJournalBytesMax = SqliteReplay::kTapeMax;
constexpr milliseconds kUnitTimeMax{20};
// For one call on the event loop.
constexpr size_t kQuickStatementsMax = 8;
constexpr size_t kQuickBytesMax = size_t{16} * 1024;
constexpr milliseconds kQuickTimeMax{2};

size_t bytes_of_commands(std::span<const Command> commands) {
  size_t out = 0;
  for (const Command& command : commands) {
    out += command.sql.size();
    for (const Value& value : command.params) out += footprint(value);
  }
  return out;
}

size_t digest_of(const Rows& rows) {
  uint64_t out = 0;
  const auto add = [&out](uint64_t part) {
    out = std::rotl((out ^ part) * 0x9e3779b97f4a7c15, 29);
  };
  add(static_cast<uint64_t>(rows.affected));
  for (const List& row : rows.rows)
    for (const Value& value : row) {
      add(static_cast<uint64_t>(value.kind()) + 1);
      if (value.is_int()) add(static_cast<uint64_t>(*value.as_int()));
      if (value.kind() == Value::Kind::real) add(std::bit_cast<uint64_t>(*value.as_real()));
      add(std::hash<std::string_view>()(value.raw()));
    }
  return out;
}

bool can_share(const SqliteUnit& unit, std::span<const Command> commands) {
  return !unit.alone && unit.journal.size() + commands.size() <= kJournalStatementsMax &&
         unit.bytes + bytes_of_commands(commands) <= kJournalBytesMax &&
         std::ranges::all_of(commands, is_row_statement, &Command::sql);
}

Error lost_basis() {
  Error error(ErrorKind::transient,
              "the transaction was rolled back, because it had built on another one that could "
              "not be committed",
              "check the disk of the database file");
  error.type = "SQLITE_ABORT";
  error.blame = Blame::nobody;
  return error;
}

}  // namespace

bool is_row_statement(std::string_view sql) {
  constexpr std::array<std::string_view, 7> kWords = {"insert", "update",  "select", "delete",
                                                      "with",   "replace", "values"};
  return std::ranges::count(kWords, leading_word(sql)) > 0;
}

Error own_transaction_control(const char* what) {
  Error error(ErrorKind::rejected, what,
              "leave BEGIN, COMMIT and ROLLBACK to the transacted block");
  error.type = "SQLITE_ERROR";
  return error;
}

SqliteGroup::~SqliteGroup() { connection_.replay().keep_lock(false); }

Result<void> SqliteGroup::control(const char* sql, const Cancellation* cancellation) {
  const Result<Rows> done = connection_.execute(Command{sql, {}}, cancellation);
  if (!done) return done.error();
  return {};
}

bool SqliteGroup::is_quick(const SqliteUnit& unit, std::span<const Command> commands) const {
  return connection_.in_transaction() && (applied_ || unit.journal.empty()) &&
         commands.size() <= kQuickStatementsMax && bytes_of_commands(commands) <= kQuickBytesMax &&
         can_share(unit, commands) && std::ranges::all_of(commands, [this](const Command& one) {
           return connection_.has_been_quick(one.sql);
         });
}

Result<void> SqliteGroup::replay(const SqliteUnit& unit) {
  if (!unit.complete) return lost_basis();
  connection_.set_last_rowid(unit.last_rowid);
  for (const SqliteUnit::Statement& statement : unit.journal) {
    const AtExit stop([this] { connection_.replay().stop(); });
    connection_.replay().play(statement.tape);
    const Result<Rows> rows = connection_.execute(statement.command);
    // A constraint that held the first time says nothing about the message.
    if (!rows && rows.error().kind != ErrorKind::rejected) return rows.error();
    if (!rows || digest_of(*rows) != statement.digest) return lost_basis();
  }
  if (connection_.breaks_foreign_keys() && &unit != holder_) return lost_basis();
  return {};
}

// Opens a transaction with the work of `units`, except those that do not get the same results.
Result<void> SqliteGroup::restore(std::span<SqliteUnit* const> units) {
  while (!connection_.in_transaction()) {
    if (Result<void> begun = control("BEGIN IMMEDIATE"); !begun) return begun;
    for (SqliteUnit* const unit : units) {
      if (unit->lost || unit->undone) continue;
      const Result<void> same = replay(*unit);
      if (same) continue;
      unit->lost = same.error();
      connection_.roll_back();
      break;
    }
  }
  return {};
}

Result<void> SqliteGroup::resume(SqliteUnit& unit, const Cancellation* cancellation) {
  if (unit.lost) return *unit.lost;
  if (applied_) return {};
  if (!holder_) unit.last_rowid = connection_.last_rowid();
  holder_ = &unit;
  if (!unit.alone) connection_.replay().keep_lock(true);
  Result<void> ready =
      members_.empty() ? control("BEGIN IMMEDIATE", cancellation) : restore(members_);
  if (ready && !members_.empty()) ready = control("SAVEPOINT drom_unit");
  if (!ready) return ready;
  applied_ = true;
  return replay(unit);
}

void SqliteGroup::take_back() {
  if (!std::exchange(applied_, false) || !connection_.in_transaction()) return;
  if (members_.empty() || !control("ROLLBACK TO drom_unit") || !control("RELEASE drom_unit"))
    connection_.roll_back();
}

void SqliteGroup::leave() {
  take_back();
  holder_ = nullptr;
  if (members_.empty()) connection_.replay().keep_lock(false);
}

Result<std::vector<Rows>> SqliteGroup::execute(SqliteUnit& unit,
                                               const std::vector<Command>& commands,
                                               const Cancellation* cancellation,
                                               std::vector<std::string>& tapes) {
  std::vector<Rows> out;
  out.reserve(commands.size());
  size_t taped = 0;
  for (const Command& command : commands) {
    const AtExit stop([this] { connection_.replay().stop(); });
    if (!unit.alone) connection_.replay().record(tapes.emplace_back());
    const SteadyTime began = clock_.steady();
    Result<Rows> rows = connection_.execute(command, cancellation);
    const std::chrono::nanoseconds took = clock_.steady() - began;
    if (!unit.alone) {
      connection_.note_time(command.sql, took);
      unit.time += took;
      taped += tapes.back().size();
      unit.alone = unit.bytes + taped > kJournalBytesMax || unit.time > kUnitTimeMax;
    }
    if (!rows) {
      name_command(rows.error(), out.size(), commands.size());
      return rows.error();
    }
    if (!connection_.in_transaction())
      return own_transaction_control("a statement has ended the transaction");
    out.push_back(std::move(*rows));
  }
  return out;
}

std::optional<Result<std::vector<Rows>>> SqliteGroup::run(SqliteUnit& unit,
                                                          std::vector<Command>& commands,
                                                          const Cancellation* cancellation,
                                                          Thread thread) {
  if (thread == Thread::lane) unit.alone = !can_share(unit, commands);
  if (unit.alone && !members_.empty()) return std::nullopt;
  const bool tentative = thread == Thread::event_loop || !members_.empty();
  Result<std::vector<Rows>> rows = std::vector<Rows>();
  std::vector<std::string> tapes;
  if (const Result<void> ready = resume(unit, cancellation); ready) {
    const AtExit unlimited([this] { connection_.limit(nullptr, {}); });
    if (tentative)
      connection_.limit(&clock_, thread == Thread::lane ? kUnitTimeMax : kQuickTimeMax);
    rows = execute(unit, commands, cancellation, tapes);
  } else {
    rows = ready.error();
  }
  if (tentative && (!rows || (unit.alone && !members_.empty()))) {
    take_back();
    return std::nullopt;
  }
  if (!rows) {
    leave();
    return rows;
  }
  unit.complete = !unit.alone;
  if (unit.alone) return rows;
  unit.bytes += bytes_of_commands(commands);
  for (size_t i = 0; i < commands.size(); ++i) {
    unit.bytes += tapes[i].size();
    unit.journal.push_back({std::move(commands[i]), std::move(tapes[i]), digest_of((*rows)[i])});
  }
  return rows;
}

SqliteGroup::Ending SqliteGroup::end(SqliteUnit& unit, bool others_follow, Thread thread) {
  const Result<void> ready = resume(unit, nullptr);
  // SQLite checks deferred foreign keys only at COMMIT, where they would fail all members.
  const bool joins = ready && !unit.alone && !connection_.breaks_foreign_keys();
  if (joins && (members_.empty() ? others_follow : control("RELEASE drom_unit").ok())) {
    members_.push_back(&unit);
    holder_ = nullptr;
    applied_ = false;
    return Ending::member;
  }
  if (!members_.empty() || thread == Thread::event_loop) return Ending::blocked;
  SqliteUnit* const only = &unit;
  connection_.replay().keep_lock(false);
  const Result<void> done = ready ? commit({&only, 1}) : ready;
  if (!done) unit.lost = done.error();
  leave();
  return Ending::ended;
}

bool SqliteGroup::roll_back(SqliteUnit& unit, bool stays) {
  if (holder_ != &unit) return false;
  leave();
  unit.undone = stays && !members_.empty() && !unit.journal.empty();
  if (unit.undone) members_.push_back(&unit);
  return unit.undone;
}

// An error means that the transaction was rolled back.
Result<void> SqliteGroup::commit(std::span<SqliteUnit* const> units) {
  Result<void> done;
  if (units.size() > 1 && failpoint("commit.shared")) done = failpoint_error("commit.shared");
  if (done && failpoint("commit.before")) done = failpoint_error("commit.before");
  if (done) done = control("COMMIT");
  if (!done) {
    connection_.roll_back();
    return done;
  }
  const bool unknown = failpoint("commit.done");
  for (SqliteUnit* const unit : units) {
    if (unknown)
      unit->lost = Error(ErrorKind::not_connected, "whether the work was committed is unknown");
    unit->committed = !unit->lost;
  }
  return done;
}

void SqliteGroup::commit_members() {
  if (members_.empty()) return;
  const AtExit ended([this] {
    members_.clear();
    connection_.roll_back();
    if (!holder_) connection_.replay().keep_lock(false);
  });
  take_back();
  const auto try_commit = [this](std::span<SqliteUnit* const> units) {
    const Result<void> restored = restore(units);
    // A checkpoint can follow, and other processes can write meanwhile.
    if (!holder_) connection_.replay().keep_lock(false);
    return restored ? commit(units) : restored;
  };
  if (const Result<void> together = try_commit(members_); !together) {
    // On a full disk, the work of some can still fit.
    for (SqliteUnit* const& unit : members_) {
      if (unit->lost) continue;
      const bool retries = members_.size() > 1 && together.error().type != "SQLITE_BUSY";
      const Result<void> single = retries ? try_commit({&unit, 1}) : together;
      if (!single) unit->lost = single.error();
    }
  }
  bool all = true;
  for (SqliteUnit* const unit : members_) {
    if (unit->undone && !all) unit->lost = lost_basis();
    all = all && (unit->undone || !unit->lost);
  }
  if (holder_ && !all && !holder_->journal.empty()) holder_->lost = lost_basis();
}

}  // namespace drom::sql
