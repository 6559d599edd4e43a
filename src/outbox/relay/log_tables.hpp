// Log mode: batches between two snapshots over insert-only tables, as PgQ reads them. A batch is
// what was committed after snapshot s1 and before snapshot s2; one open transaction neither blocks
// it nor is lost: its rows are in the batch after its commit. Inside a batch rows come by id, which
// per key is commit order when writers of a key exclude each other.
//
// The same tables can be read through the write-ahead log (cdc_source.cpp). A checkpoint then
// covers the rows visible in s1 and the stream up to a position. Event loop thread.
#pragma once

#include <array>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "outbox/relay/checkpoints.hpp"

namespace drom::outbox {

class LogTables final : public LogSource {
 public:
  using Mark = Checkpoints::Mark;

  LogTables(sql::Database& database, Clock& clock, Log& log, LogOptions options);

  async<Result<void>> open() override;
  async<logs::LeaseAnswer> lease(LogLease request, Error* failure) override;
  async<logs::TripAnswer> trip(LogTrip trip, Error* failure) override;
  async<Result<void>> release() override { return checkpoints_.release(); }
  async<SteadyTime> maintain() override;
  sql::Command history_guard(int64_t token) const override {
    return checkpoints_.history_guard(token);
  }

  // When the generation changes, the stream must restart from mark().
  int64_t generation() const { return checkpoints_.generation(); }
  bool loaded() const { return !checkpoints_.fresh(); }  // mark() is that of the generation
  const Mark& mark() const { return mark_; }
  // Rows visible in this snapshot were read from the tables or precede the last sync point.
  const std::string& read_to() const { return s1_; }
  bool in_batch() const { return paging_; }
  // Rows visible in `snapshot` have been read, or precede the stream position `at`.
  struct SyncPoint {
    uint64_t epoch = 0;
    uint64_t lsn = 0;
    friend auto operator<=>(const SyncPoint&, const SyncPoint&) = default;
  };
  void synchronized(SyncPoint at, std::string snapshot);
  sql::Command guard() const { return checkpoints_.guard(); }

 private:
  // Between two snapshots. A null s2 stands for "now".
  struct Batch {
    uint64_t number = 0;
    std::string s1;
    std::string s2;
  };
  struct Sync {
    SyncPoint at;
    std::string snapshot;
    uint64_t batches = 0;  // the last one before it
  };

  // One pass that truncates the inactive tables in turn.
  struct Round {
    int current = 0;  // takes the new rows
    bool full = false;
    std::array<bool, kLogSlots> empty{};
    int step = 0;   // from `current` on
    int next = -1;  // the first empty one
  };

  async<Result<void>> load(logs::LeaseAnswer& answer);
  async<> ask_system();
  void resume(Mark mark);
  async<Result<bool>> repair(logs::LeaseAnswer& answer, Mark& mark);

  Mark mark_of(const LogPosition& position) const;
  void checkpointed(const LogTrip& trip);
  sql::Command read(size_t max) const;
  bool take_rows(sql::Rows rows, size_t max, logs::Rows& out);
  bool take_page(std::vector<List> rows, size_t max, logs::Rows& out);
  LogRow row(List columns) const;

  async<> begin_round();
  async<> turn_to(int slot);
  async<bool> truncate(int slot);

  sql::Database& database_;
  Clock& clock_;
  Log& log_;
  LogOptions options_;
  LogStatements statements_;
  Checkpoints checkpoints_;
  std::string system_;         // empty: unknown
  Mark mark_;                  // the last checkpoint
  std::deque<Batch> batches_;  // read, not yet checkpointed
  uint64_t number_ = 0;
  std::deque<Sync> syncs_;  // not yet checkpointed
  std::optional<Round> round_;
  // The next read position.
  std::string s1_ = kNothing;
  std::string s2_;
  int64_t last_id_ = 0;
  bool paging_ = false;
  bool small_rows_ = false;  // in the last page
  size_t page_max_ = 64;     // the server measures all rows of a page, also those that do not fit
};

}  // namespace drom::outbox
