// Reads and sweeps the table of an outbox; an operator's repairs are in outbox_work.hpp. Safe while
// relays run. Shapes must be resolved (table/check.hpp). Event loop thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "drom/rt/clock.hpp"
#include "drom/sql/database.hpp"
#include "outbox/table/log_status.hpp"
#include "outbox/table/shape.hpp"
#include "spi/stored_work.hpp"
#include "sql/vacuum_holder.hpp"

namespace drom::outbox {

inline constexpr int kLagRows = 10'000;

// A cheap estimate of a table's backlog, from its oldest kLagRows rows only.
struct Backlog {
  int64_t due = 0;
  std::optional<milliseconds> oldest;
  struct Lag {
    int bucket = 0;
    int64_t due = 0;
    int64_t oldest_id = 0;
    std::optional<milliseconds> oldest;
  };
  std::vector<Lag> lags;  // of the buckets with due rows
  // Rows that are neither sent nor dead, except those scheduled for later.
  int64_t unsent = 0;
  std::optional<milliseconds> oldest_unsent;
};

// The answer of KnowsDueWork::confirm_drained() for a table with this backlog.
Result<void> is_drained(const Result<Backlog>& backlog);

struct Status {
  std::map<std::string, int64_t> counts;  // by state; states without rows may be missing
  int64_t count(const std::string& state) const {
    const auto at = counts.find(state);
    return at == counts.end() ? 0 : at->second;
  }
  std::optional<milliseconds> oldest_due;  // age of the oldest row that is ready
  struct Relay {
    std::string owner;
    int64_t buckets = 0;
  };
  std::vector<Relay> relays;  // that hold a lease now
  Backlog backlog;
  std::vector<sql::VacuumHolder> holders;
  std::optional<LogStatus> log;  // log mode; the rest is about rows on hold then
  std::string subscriber;        // whose events these are; empty: those of the outbox itself
  std::vector<Status> subscribers;
};

// All row states.
const std::vector<std::string>& states();

// Counts all rows, which is slow on a large table.
async<Result<Status>> status(sql::Database& database, TableShape shape);
// As `drom outbox status --json` prints it.
Object summary_of(const Status& status);
async<Result<Backlog>> backlog(sql::Database& database, TableShape shape);
// Whether a live relay holds a lease of the resource.
async<Result<bool>> has_relay(sql::Database& database, std::string table);
// The session with the oldest transaction; null if there is none.
const sql::VacuumHolder* oldest_session(const std::vector<sql::VacuumHolder>& holders);
// At most kLagRows of each are counted.
struct GivenUp {
  int64_t dead = 0;
  int64_t parked = 0;
};
async<Result<GivenUp>> given_up(sql::Database& database, TableShape shape);

enum class Action : uint8_t {
  retry,    // dead, parked and waiting rows become due, with all their attempts
  discard,  // rows that are not sent are deleted
  park,     // due, waiting and dead rows wait for an operator and block their key
  unpark,   // parked rows become due
  revive,   // dead rows that have not expired get one more attempt
};
// Its statements for the rows $1 (row_ids.hpp). The first one counts them.
std::vector<std::string> statements_for(const Syntax& syntax, const TableShape& shape,
                                        Action action);

// The store and the item under which drom_actions has a row of `shape`.
work::Info recorded_store(const TableShape& shape);
std::string item_id(const TableShape& shape, int64_t id, const std::string& event_id);

struct Swept {
  int64_t rows = 0;
  std::vector<milliseconds> ages;  // of the rows, since they were written, where that is known
};
// These two work in chunks, one transaction each, with a pause between them.
async<Result<Swept>> revive_dead(sql::Database& database, Clock& clock, TableShape shape);
// `older_than` counts from the sending.
async<Result<Swept>> purge_sent(sql::Database& database, Clock& clock, TableShape shape,
                                std::optional<milliseconds> older_than);

// Creates our tables, or the companions of a foreign table. `init_ddl` returns the SQL.
std::string init_ddl(sql::Dialect dialect, const TableShape& shape);
async<Result<void>> init(sql::Database& database, TableShape shape);

}  // namespace drom::outbox
