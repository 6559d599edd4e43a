// State machine of a relay that reads a log (insert-only tables or the write-ahead log). It makes
// every decision that could lose, duplicate or reorder an event. Pure: events in, effects out; the
// driver (relay/driver.hpp) calls the database and the engine. One per consumer; no clock,
// randomness or I/O.
//
// Rows arrive in log order and go to the route per key. A position is checkpointed when every row
// up to it is done or held. A failed row is *held*: the transaction of the checkpoint that passes
// it copies it to the claim table, where OutboxRelay retries it. Later rows of its key are held
// too, until the claim table has none of them left.
//
// Invariants:
// - The checkpoint is the contiguous prefix: it never passes a row that is neither done nor held.
// - At most one group of a key is in flight, and none while the claim table has unsent held rows
//   of that key.
// - With `in_log_order`, a row does not wait for the earlier ones of its key, because the route
//   keeps their order. If one is not done at its first try, those behind it are sent again.
// - One relay at a time reads the log, under a lease; each checkpoint names the lease's token.
// - A checkpoint whose result is unknown is looked up before anything else is written.
// Pattern: Transaction Log Tailing and Polling Publisher (microservices.io).
#pragma once

#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "outbox/machine/outbox_relay.hpp"

namespace drom {

// An ordered position in the log; zero means none. The LogSource defines the numbers.
struct LogPosition {
  uint64_t major = 0;
  uint64_t minor = 0;
  friend auto operator<=>(const LogPosition&, const LogPosition&) = default;
  bool is_set() const { return major != 0 || minor != 0; }
};

struct LogPolicy : RetryPolicy {
  size_t room = 8192;      // limit on rows not yet checkpointed
  size_t read_max = 2000;  // rows in one read
  size_t checkpoint_max = 2000;
  size_t checkpoint_bytes = 1 << 20;  // of the rows that it holds whole
  milliseconds checkpoint_delay{50};
  milliseconds lazy_delay{10'000};  // of a checkpoint that passes no row
  milliseconds lease{10'000};
  milliseconds poll_min{5};  // pause after an empty read; doubles up to poll_max
  milliseconds poll_max{1000};
  Backoff pause{milliseconds(200), 2, milliseconds(30'000), 0.2};
  milliseconds ask_every{250};  // whether held keys are free again
  size_t ask_max = 500;
  WindowPolicy window;  // its bytes_max also limits the rows that wait
  bool in_log_order = false;
};

struct LogRow {
  LogPosition position;  // the log position once this row and all earlier ones are done
  int64_t id = 0;        // of its row in the table; 0: it has none
  bool later = false;    // not yet due, or expired: goes to the claim table
  std::optional<milliseconds> expires_in;     // when it was read, by the database's clock
  SteadyTime expires_at = SteadyTime::max();  // set by the machine
  milliseconds age{0};                        // when it was read
  std::string key;                            // empty: no order asked for
  List columns;                               // opaque to the machine
};

// A row for the claim table.
struct Hold {
  int64_t id = 0;
  FailedMark::To to = FailedMark::To::retry;
  int attempts = 0;
  milliseconds delay{0};
  std::string error;
  std::string key;
  std::string event;
  List columns;  // only of rows without a row in the table
  std::shared_ptr<Destination> awaits{};
};

// Events.
namespace logs {
struct LeaseAnswer {
  bool ok = false;
  SteadyTime asked{};
  int64_t token = 0;  // 0: another relay has the lease
  // When asked to load:
  uint64_t serial = 0;                 // of the last checkpoint that the database has
  std::vector<std::string> held_keys;  // with unsent rows in the claim table
  bool hold_all = false;               // there are too many to name
};
struct Rows {
  std::vector<LogRow> rows;
  std::optional<LogPosition> end;  // the log has nothing more up to here
};
struct TripAnswer {
  bool ok = false;      // false: the transaction failed or its outcome is unknown
  bool fenced = false;  // no effect: the lease has a new owner
  Rows read;
  bool more = false;                   // the read was full
  std::vector<std::string> free_keys;  // of those asked about
  std::vector<std::string> held_keys;  // when asked to reload
  bool hold_all = false;
};
// Precedes the outcome of a row whose first send has failed.
struct Retried {
  uint64_t seq = 0;
};
// Whether the relay polls for rows; otherwise the source pushes them.
struct Pull {
  bool on = true;
};
}  // namespace logs

using LogEvent = std::variant<relay::Tick, relay::Woken, relay::Take, relay::SettledAll,
                              logs::LeaseAnswer, logs::TripAnswer, logs::Rows, logs::Pull,
                              logs::Retried, relay::Stop, relay::Abandon>;

// Effects. Renews or claims the lease. After a new token, reading restarts at the last checkpoint.
struct LogLease {
  bool load = false;
};

// One transaction, refused when the token is no longer ours.
struct LogTrip {
  int64_t token = 0;
  uint64_t serial = 0;  // of this checkpoint; 0: there is none
  LogPosition position;
  std::vector<Hold> holds;
  std::vector<std::string> ask;  // which of these keys have no unsent rows in the claim table
  bool reload = false;           // list all keys with unsent rows there
  size_t read = 0;               // read at most so many rows
  size_t bytes = 0;              // of the columns in `holds`
};

struct LogRelease {};

struct LogHandOut {
  uint64_t seq = 0;  // names the row in relay::Settled::id
  LogRow row;
};

struct LogEffects {
  std::variant<std::monostate, LogLease, LogTrip, LogRelease> trip;  // never two at once
  std::vector<LogHandOut> rows;
  bool ready = false;
  bool finished = false;
  size_t room = 0;  // how many rows may be pushed
  SteadyTime wake_at = SteadyTime::max();
};

class LogRelay {
 public:
  using Event = LogEvent;
  using Effects = LogEffects;

  explicit LogRelay(LogPolicy policy)
      : policy_(policy), window_(policy.window), idle_(policy.poll_min), target_(policy.pause) {}
  LogEffects step(LogEvent event, SteadyTime now);

  int64_t token() const { return token_; }
  bool leads(SteadyTime now) const { return token_ != 0 && loaded_ && now < lease_until_; }
  size_t in_flight() const { return out_; }
  size_t outstanding() const { return entries_.size(); }
  bool paused(SteadyTime now) const { return target_.paused(now); }
  bool denied() const { return target_.denies_all(); }
  // The id in the table of a row that was handed out; 0 if it has none or is forgotten.
  int64_t row_id(uint64_t seq) const {
    const bool known = seq >= first_seq_ && seq - first_seq_ < entries_.size();
    return known ? entries_[seq - first_seq_].row.id : 0;
  }

 private:
  enum class State : uint8_t { waiting, out, done, hold, barrier };
  struct Entry {
    State state = State::waiting;
    LogRow row;
    std::unique_ptr<Hold> hold;
    std::unique_ptr<relay::Settled> outcome;  // that waits for those of earlier rows of its key
    size_t bytes = 0;                         // of the columns in `row` and `hold`
    bool retried = false;
  };
  struct Key {
    std::list<uint64_t> waiting;  // in order; an empty list allocates nothing
    std::list<uint64_t> flying;   // in_log_order: those that are out
    bool repeats = false;         // they can have overtaken an earlier one
    int out = 0;
    int pending = 0;    // holds not yet stored in the database
    bool held = false;  // the claim table has, or will have, unsent rows
  };
  using Keys = std::unordered_map<std::string, Key>;
  enum class Trip : uint8_t { none, lease, data, release };

  void on(relay::Tick, SteadyTime) {}
  void on(relay::Woken, SteadyTime now);
  void on(logs::LeaseAnswer answer, SteadyTime now);
  void on(logs::TripAnswer answer, SteadyTime now);
  void on(logs::Rows rows, SteadyTime now);
  void on(relay::SettledAll settled, SteadyTime now);
  void on(logs::Pull pull, SteadyTime now);
  void on(logs::Retried row, SteadyTime now);
  void on(relay::Stop, SteadyTime now);
  void on(relay::Abandon, SteadyTime now);
  void on(relay::Take, SteadyTime) {}
  void take(size_t max, SteadyTime now, LogEffects& out);

  Entry* entry(uint64_t seq);
  void arrive(LogRow row, SteadyTime now);
  void settle(relay::Settled settled, SteadyTime now);
  void settle_in_order(relay::Settled settled, SteadyTime now);
  bool waits_in_place(const relay::Settled& failure, SteadyTime now);
  bool may_start(const Key& key) const {
    return key.out == 0 || (policy_.in_log_order && !key.repeats);
  }
  void fail(uint64_t seq, Entry& e, relay::Settled settled, SteadyTime now);
  void put_back(uint64_t seq, Entry& e);
  void hold(Entry& e, Hold how);
  bool hold_expired(Entry& e, SteadyTime now);
  void drop_bytes(Entry& e) { bytes_ -= policy_.window.weight(std::exchange(e.bytes, 0)); }
  void hold_key(const std::string& name);
  void release_key(Keys::iterator key);
  void advance(SteadyTime now);
  void taken(SteadyTime now);
  void take_held(std::vector<std::string> keys, bool all);
  void forget_all();
  void database_failed(SteadyTime now);

  bool may_hand_out(SteadyTime now) const;
  bool has_due() const { return due_.position.is_set() || !due_.holds.empty(); }
  SteadyTime checkpoint_at() const;
  SteadyTime ask_at() const;
  SteadyTime read_at() const;
  size_t room() const;
  bool release_due() const;
  void plan(SteadyTime now, LogEffects& out);
  SteadyTime next_wake(SteadyTime now) const;

  LogPolicy policy_;
  // Rows by sequence number, from first_seq_ on; numbers are never used twice.
  std::deque<Entry> entries_;
  uint64_t first_seq_ = 1;
  Keys keys_;
  std::map<uint64_t, Keys::value_type*> ready_;  // the first waiting row of each idle key
  size_t out_ = 0;
  size_t bytes_ = 0;  // the weight of entries_
  GrowingWindow window_;
  std::deque<std::string> held_;  // keys to check in turn; can include free keys
  bool hold_all_ = false;

  LogTrip due_;  // position and holds of the next checkpoint
  size_t due_rows_ = 0;
  SteadyTime due_since_{};
  LogTrip under_way_;
  size_t under_way_rows_ = 0;
  bool unsure_ = false;  // unknown whether under_way_ was committed
  uint64_t serial_ = 0;

  Trip trip_ = Trip::none;
  bool loading_ = false;
  int64_t token_ = 0;
  bool loaded_ = false;
  SteadyTime lease_until_ = SteadyTime::min();
  SteadyTime lease_due_ = SteadyTime::min();

  bool pulls_ = true;
  milliseconds idle_;
  bool news_ = false;
  SteadyTime next_read_at_ = SteadyTime::min();
  SteadyTime ask_due_ = SteadyTime::min();
  int database_failures_ = 0;
  SteadyTime database_retry_at_ = SteadyTime::min();
  struct Denials {
    SteadyTime first, last;
  };
  std::optional<Denials> denials_;
  TargetWatch target_;
  bool stopping_ = false;
  bool released_ = false;
};

}  // namespace drom
