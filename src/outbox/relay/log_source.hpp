// The input of a log relay: the insert-only tables (log_tables.cpp) or their write-ahead log
// (cdc_source.cpp). Executes LogRelay's requests one at a time. Each write is one transaction that
// checks the lease token. Owned by the consumer; event loop thread.
#pragma once

#include <memory>
#include <string>

#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "drom/sql/database.hpp"
#include "machines/due_work.hpp"
#include "outbox/machine/log_relay.hpp"
#include "outbox/relay/figures.hpp"

namespace drom::outbox {

struct LogOptions {
  std::string uri;
  std::string table;
  std::string owner;  // unique per opened consumer
  std::string lease_prefix;
  bool create_table = true;
  milliseconds lease{10'000};
  bool keyed = true;  // else no order is kept
  int64_t rotate_bytes = 64 << 20;
};

// The replication slot and publication of an outbox in CDC mode.
struct CdcOptions {
  std::string slot;
  std::string publication;
  milliseconds heartbeat{10'000};
  int64_t slot_lag_max = 0;  // bytes of write-ahead log that the slot can retain; 0: no limit
};

// A stream position: all earlier commits are delivered, plus a number of events of the transaction
// that commits there. As a LogPosition it includes the stream start (epoch) that produced it, and
// sorts after rows that were read from the tables before that start.
struct StreamPlace {
  uint64_t lsn = 0;
  uint64_t nth = 0;
};
inline constexpr uint64_t kInStream = uint64_t{1} << 63;
inline constexpr int kNthBits = 48;
inline LogPosition position_of(uint64_t epoch, StreamPlace place) {
  return {kInStream | place.lsn, epoch << kNthBits | place.nth};
}
inline bool in_stream(const LogPosition& position) { return (position.major & kInStream) != 0; }
inline StreamPlace place_of(const LogPosition& position) {
  return {position.major & ~kInStream, position.minor & ((uint64_t{1} << kNthBits) - 1)};
}
inline uint64_t epoch_of(const LogPosition& position) { return position.minor >> kNthBits; }

class LogSource {
 public:
  virtual ~LogSource() = default;
  // Creates and checks what this mode needs. Errors of kind config say what to do.
  virtual async<Result<void>> open() = 0;
  // `failure` receives the error of a failed request.
  virtual async<logs::LeaseAnswer> lease(LogLease request, Error* failure) = 0;
  virtual async<logs::TripAnswer> trip(LogTrip trip, Error* failure) = 0;
  virtual async<Result<void>> release() = 0;
  // Fails unless the database is still the one from which rows were read under `token`.
  virtual sql::Command history_guard(int64_t token) const = 0;
  // Housekeeping by the lease holder, between requests. Returns when to call again.
  virtual async<SteadyTime> maintain() = 0;

  // For a source that pushes, next() returns up to about `max` rows, or none after a timeout or
  // interrupt(). The rows belong to the lease `token`; discard them if the machine's token has
  // changed by then. Runs concurrently with the other requests.
  virtual bool pushes() const { return false; }
  virtual bool pulls() const { return true; }  // whether trip() should read rows now
  virtual async<logs::Rows> next(int64_t token, size_t max);
  virtual void interrupt() {}
  virtual void describe(OutboxStats&) const {}
  // Why it cannot read, although it has the lease. The route reports it as the error of its source.
  virtual const Error* trouble() const { return nullptr; }
  // What waits in it, although rows are read.
  virtual DueWork due_work() const { return {}; }
  // As in KnowsDueWork, for a log whose backlog the relay cannot count.
  virtual async<Result<void>> confirm_drained() { co_return Result<void>(); }
};

std::unique_ptr<LogSource> make_log_tables(sql::Database& database, Clock& clock, Log& log,
                                           LogOptions options);
std::unique_ptr<LogSource> make_cdc_source(sql::Database& database, Clock& clock, Log& log,
                                           LogOptions options, CdcOptions cdc);

}  // namespace drom::outbox
