// Decides when a replication slot is trusted, confirmed or made anew, for the outbox's CDC mode and
// for table capture. Pure: its owner asks the server, tells what it has found, and does what is
// answered. One per source.
//
// Invariants:
// - A position belongs to one server's history. One of another history is neither resumed from nor
//   confirmed.
// - A stream is read only if it continues the checkpoint, or once the gap before it is covered.
// - Only a stream is ever evicted from a slot. Any other session frees it by itself.
// - A failure of the stream lasts until a stream gets further than all before it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "drom/base/error.hpp"
#include "machines/backoff.hpp"

namespace drom::outbox {

// The error of a stream whose publication did not exist at the slot's position.
inline constexpr std::string_view kYoungerPublication = "42704";

struct SlotState {
  bool lost = false;       // the server has removed log data that the slot needs
  bool foreign = false;    // of another database or plugin
  uint64_t confirmed = 0;  // earlier commits are not streamed
  int64_t active_pid = 0;  // the server's process that holds it
  bool streamed = false;   // by that process, which otherwise makes, moves or inspects the slot
  int64_t lag = 0;         // bytes of write-ahead log that it retains
  int64_t behind = 0;      // those after `confirmed`
};

// An empty part is unknown.
struct ServerHistory {
  static ServerHistory parse(std::string_view text);
  std::string text() const { return system + "/" + table + "/" + timeline; }
  bool operator==(const ServerHistory&) const = default;

  std::string system;  // standbys and physical backups share it
  std::string table;   // the oid of the checkpoints' table, which a restored dump changes
  std::string timeline;
};

enum class SlotGap : uint8_t {
  none,
  missing,
  lost,
  overtaken,      // it begins behind the checkpoint
  other_history,  // of the checkpoint
  publication,    // it has changed, so the stream can omit rows
};

struct SlotFacts {
  struct Checkpoint {
    uint64_t lsn = 0;
    ServerHistory history{};
    bool of_other_slot = false;
    bool looks_restored = false;  // by the transaction ids of its row
  };

  // Why the slot does not have all changes since the checkpoint.
  SlotGap gap() const;
  bool has_other_history() const;
  // A slot that is confirmed beyond the end of the log would skip the next commits.
  bool is_unusable() const { return slot && (slot->lost || slot->confirmed > log_end); }
  bool has_read_slot() const {
    return checkpoint && !checkpoint->of_other_slot && !has_other_history();
  }

  std::optional<SlotState> slot;
  std::optional<Checkpoint> checkpoint;
  ServerHistory history;
  uint64_t log_end = UINT64_MAX;  // read after the slot and the checkpoint
  bool must_exist = false;        // also without a checkpoint
  bool publication_held = true;
};

struct SlotPlan {
  enum class Action : uint8_t {
    look_again,  // once polling has begun, because a new slot waits for open transactions
    refuse,      // the slot is of another database or plugin
    wait,        // for a session that can be an operator's or another program's
    evict,       // a reader that has lost the lease
    stop,        // at the gap, until an operator acts
    create,
    replace,
    open,
  };
  bool proceeds() const { return action >= Action::create; }

  Action action = Action::open;
  SlotGap gap = SlotGap::none;
  bool unusable = false;  // the slot has to be dropped
  bool reloads = false;   // first request all loads and delete the checkpoints, in one transaction
  bool forked = false;  // the slot has outlived a failover or recovery, which can undo sent changes
  // Reading goes on from here, once the owner has stored it as a checkpoint.
  std::optional<uint64_t> restart_at{};
};

// Failures without a success between them.
struct FailureRun {
  // True if it is time to act on them.
  bool add(const Error& error, SteadyTime now);

  int count = 0;
  std::optional<SteadyTime> since;
};

class SlotReader {
 public:
  enum class OnGap : uint8_t { poll, load, stop };
  enum class Phase : uint8_t { closed, covering, streaming };
  struct Policy {
    OnGap on_gap = OnGap::stop;
    Backoff retry;
    int64_t lag_max = 0;  // bytes that the slot can retain; 0: no limit
  };
  explicit SlotReader(Policy policy) : policy_(policy) {}

  // The lease is new or lost. The owner has closed the stream, and is back at the checkpoint.
  void begin(SteadyTime now);
  void lease_answered(bool ok) { failed_leases_ = ok ? 0 : failed_leases_ + 1; }

  Phase phase() const { return stream_.phase; }
  // Not null: why the owner must close the stream and call failed().
  const char* must_close() const;
  // Not null: the failure that the route reports.
  const Error* failure() const { return term_.reported ? &*term_.reported : nullptr; }

  // While closed, from look_at() on.
  SteadyTime look_at() const { return term_.look_at; }
  SlotPlan plan(SlotFacts facts);
  // `slot` is read after the start of the stream. An error if it has changed since the plan.
  Result<void> opened(const std::optional<SlotState>& slot);
  // After both, the stream is closed.
  void failed(const Error& error, SteadyTime now);
  void read_failed(const Error& error, SteadyTime now);
  // The server shows no reader of the slot. The stream is still read to its end, which has the cause.
  void sender_ended() { stream_.sender = Sender::ended; }
  void read_nothing() {
    if (stream_.sender == Sender::ended) stream_.sender = Sender::drained;
  }

  // The stream has brought all up to the event `nth` of the commit at `lsn`.
  void reached(uint64_t lsn, uint64_t nth);
  // The last checkpoint has this position. True if the stream is to confirm it.
  bool stored(uint64_t lsn);

  // The rest is for OnGap::poll, where reads of the tables cover a gap. Before begin(), such an owner discards a checkpoint that has_other_history().
  bool polls() const { return term_.polls; }
  void poll_begins(bool in_batch);
  // Of a snapshot: transactions below xmin had ended, and none from xmax on had begun.
  void batch_read(uint64_t xmin, uint64_t xmax);
  void poll_ended() { poll_runs_ = false; }
  bool awaits_transactions() const { return stream_.begun_before && !stream_.covered; }
  // While covering. True if the stream is read from now on.
  bool switch_over(bool in_batch);
  void publication_changed() { term_.omits_rows = true; }
  // True if the slot is given up for that.
  bool retains(int64_t bytes);

 private:
  // What holds for one lease.
  struct Term {
    SteadyTime look_at{};
    FailureRun failures;
    int failed_reads = 0;
    std::optional<Error> repeated, reported;
    std::pair<uint64_t, uint64_t> furthest;
    std::optional<uint64_t> given_up_to;  // a slot that begins later is a new one
    bool polls = false;
    bool omits_rows = false;  // until the tables have been read
  };
  enum class Sender : uint8_t { runs, ended, drained };
  // What holds for one stream, from its plan on.
  struct Stream {
    Phase phase = Phase::closed;
    Sender sender = Sender::runs;
    uint64_t confirmed = 0;
    bool covered = false;
    bool fresh_batch = false;              // the batch that is being read began after the stream
    std::optional<uint64_t> begun_before;  // transactions below are waited for
  };

  bool can_poll() const { return policy_.on_gap == OnGap::poll; }
  void plan_stream(const SlotFacts& facts, SlotPlan& out);
  bool is_given_up() const { return term_.given_up_to.has_value(); }

  Policy policy_;
  Term term_;
  Stream stream_;
  int failed_leases_ = 0;  // in a row
  bool poll_runs_ = false;
  uint64_t last_stored_ = 0;
  uint64_t foreign_lsn_ = 0;  // it stays foreign when this server's log has grown past it
};

}  // namespace drom::outbox
