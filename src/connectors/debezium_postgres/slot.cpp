#include "connectors/debezium_postgres/slot.hpp"

#include "connectors/debezium_postgres/loader.hpp"
#include "sql/column.hpp"
#include "sql/dialect/catalog.hpp"

namespace drom::capture {
namespace {

async<Result<void>> run_guarded(sql::Database& database, sql::Command guard,
                                std::vector<sql::Command> commands) {
  commands.insert(commands.begin(), std::move(guard));
  const Result<std::vector<sql::Rows>> done = co_await database.execute_all(std::move(commands));
  if (!done) co_return done.error();
  co_return Result<void>();
}

}  // namespace

async<Result<SlotFacts>> read_slot(sql::Database& database, const Options& options) {
  // In this order, a reader in another process cannot make the slot seem ahead of its checkpoint.
  const Result<std::optional<outbox::SlotState>> slot =
      co_await outbox::slot_state(database, options.slot);
  if (!slot) co_return slot.error();
  SlotFacts out;
  out.slot = *slot;
  const Result<bool> has_marks = co_await sql::table_exists(database, options.marks());
  if (!has_marks) co_return has_marks.error();
  if (!*has_marks) co_return out;
  const std::string query =
      "SELECT lsn::text, s1, last_id FROM " + options.marks() + " ORDER BY serial DESC LIMIT 1";
  const Result<sql::Rows> last = co_await database.execute(query, List());
  if (!last) co_return last.error();
  for (const List& row : last->rows) {
    out.checkpoint = sql::parse_lsn(row[0].raw());
    out.checkpoint_slot = row[1].to_text();
    out.checkpoint_time = WallTime(milliseconds(sql::integer(row[2])));
  }
  co_return out;
}

std::optional<Error> foreign_slot(const Options& options, const SlotFacts& facts) {
  if (!facts.slot || !facts.slot->foreign) return std::nullopt;
  return Error(
      ErrorKind::config,
      "replication slot " + options.slot +
          " is of another database, or of another plugin than pgoutput",
      "choose another slotName; `drom import-debezium` prints the steps to leave another plugin");
}

std::optional<Error> slot_gap(const Options& options, const SlotFacts& facts) {
  const std::optional<outbox::SlotState>& slot = facts.slot;
  std::string why, cure = "DELETE FROM " + options.marks() + ";";
  if (!slot && (facts.checkpoint || options.takes_over))
    why = "does not exist, as after a failover or a restore";
  else if (slot && slot->lost && slot->active_pid == 0)
    why = "can no longer be read (max_slot_wal_keep_size, or a younger publication)";
  else if (slot && facts.checkpoint &&
           (slot->confirmed > *facts.checkpoint || facts.checkpoint_slot != options.slot))
    why = "has been read by another program or made anew";
  else
    return std::nullopt;
  if (!slot || slot->lost)
    cure += " SELECT pg_create_logical_replication_slot('" + options.slot + "', 'pgoutput');";
  if (slot && slot->lost) cure = "SELECT pg_drop_replication_slot('" + options.slot + "'); " + cure;
  return Error(
      ErrorKind::config,
      "changes can be missing, because replication slot " + options.slot + " " + why,
      "set snapshotMode=when_needed to load all tables again, or go on without those changes: " +
          cure);
}

async<Result<ReadySlot>> prepare_slot(sql::Database& database, Log& log, const Options& options,
                                      sql::Command guard, bool unreadable) {
  Result<SlotFacts> facts = co_await read_slot(database, options);
  if (!facts) co_return facts.error();
  if (const std::optional<Error> foreign = foreign_slot(options, *facts)) co_return *foreign;
  std::optional<outbox::SlotState>& slot = facts->slot;
  std::vector<sql::Command> commands;
  if (slot && slot->active_pid != 0) {
    const Error busy(ErrorKind::transient,
                     "process " + std::to_string(slot->active_pid) +
                         " of the server reads replication slot " + options.slot,
                     "stop the connector whose slot it is, or choose another slotName");
    if (!facts->checkpoint) co_return busy;
    // It serves a process that has lost the lease.
    commands.push_back({"SELECT pg_terminate_backend($1::integer)", {slot->active_pid}});
    const Result<void> ended =
        co_await run_guarded(database, std::move(guard), std::move(commands));
    co_return ended ? busy : ended.error();
  }
  if (slot) slot->lost = slot->lost || unreadable;
  if (const std::optional<Error> gap = slot_gap(options, *facts)) {
    if (!options.loads_after_gap) co_return *gap;
    log.error(options.uri, gap->what + "; all tables are loaded again");
    commands.push_back(request_loads(options));
    commands.push_back({"DELETE FROM " + options.marks(), {}});
    const Result<void> requested = co_await run_guarded(database, guard, std::move(commands));
    if (!requested) co_return requested.error();
    facts->checkpoint.reset();
  }
  if (slot && !slot->lost) co_return ReadySlot{slot->confirmed, facts->checkpoint.has_value()};
  if (slot) {
    std::vector<sql::Command> drop(
        1, sql::Command{"SELECT pg_drop_replication_slot($1::name)::text", {options.slot}});
    const Result<void> dropped = co_await run_guarded(database, std::move(guard), std::move(drop));
    if (!dropped) co_return dropped.error();
  }
  log.info(options.uri,
           "creates replication slot " + options.slot + ", which waits for the open transactions");
  const Result<void> made =
      co_await outbox::create_slot(database, options.slot, options.slot_fails_over);
  if (!made) co_return made.error();
  facts = co_await read_slot(database, options);
  if (!facts) co_return facts.error();
  if (!facts->slot) co_return Error(ErrorKind::transient, "the new slot is gone");
  co_return ReadySlot{facts->slot->confirmed, false};
}

}  // namespace drom::capture
