// State machine of a claim-mode relay. It makes every decision that could lose, duplicate or
// reorder a row: when to read, deliver, mark, retry and give up. Pure: events in, effects out; the
// driver (relay/driver.hpp) calls the database and the engine. One per consumer; no clock,
// randomness or I/O.
//
// Invariants:
// - A row is sent only when the route has settled it as done and the database has stored the mark.
// - At most one group of a key is in flight. Any outcome other than done drops the key's later
//   rows from the buffer, so that the next read finds the head first.
// - Reads exclude rows in flight instead of remembering a highest id: commit order is not id order.
// - A read ahead leaves out only the rows that the relay has. So what it returns of a key is dropped
//   if earlier rows of that key were dropped while it ran.
// - An expired row is given up, not delivered, and blocks no other row.
// - A row is not given up because the target is down, failing or denies all rows (verdict.hpp).
// - Rows of a bucket with a new owner are dropped; their late receipts are ignored.
// - Ids come again when the database goes back in time, so a mark names the row's fingerprint too.
// Pattern: Polling Publisher (microservices.io), Competing Consumers by key.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <variant>
#include <vector>

#include "drom/base/value.hpp"
#include "machines/backoff.hpp"
#include "machines/bucket_lease.hpp"
#include "machines/target_watch.hpp"
#include "machines/waiting_room.hpp"
#include "outbox/machine/growing_window.hpp"
#include "outbox/machine/verdict.hpp"

namespace drom {

// Which rows wait for which.
enum class Ordering : uint8_t {
  none,   // no row waits
  key,    // a row waits for the earlier ones of its key
  total,  // a row waits for all earlier ones; one relay holds everything
};

struct RelayPolicy : RetryPolicy {
  Ordering ordering = Ordering::key;
  size_t read_max = 512;        // rows in one read
  size_t read_more = 0;         // the same when so many of one key are asked for
  size_t mark_max = 512;        // this many marks are written without delay
  milliseconds mark_delay{20};  // longest wait to batch marks
  milliseconds lease{10'000};
  milliseconds poll_min{5};  // pause after an empty read; doubles up to poll_max
  milliseconds poll_max{1000};
  Backoff pause{milliseconds(200), 2, milliseconds(30'000), 0.2};  // during a target outage
  size_t purge_max = 0;           // sent rows deleted in one go when too old; 0 = never
  milliseconds purge_again{100};  // the pause between two of them
  WindowPolicy window;
  size_t ahead_max = 0;  // rows in one read ahead of a backlog; 0 = never. Needs unique ids
  size_t ahead_bytes = 4 << 20;
};

// The delay for work that is not urgent, such as offering a released row again.
constexpr milliseconds slow_poll(milliseconds poll_max) {
  return std::min(milliseconds(50), poll_max);
}

// Hashes by which a store tells a changed row from a new one with the same id.
struct RowTraits {
  size_t event = 0;
  size_t created = 0;
  size_t key = 0;
  size_t contents = 0;
};

struct RelayRow {
  int64_t id = 0;
  int bucket = 0;
  int attempts = 0;                        // that failed before
  std::string key;                         // empty: no order asked for
  std::optional<milliseconds> expires_in;  // when it was read, by the database's clock
  milliseconds age{0};                     // when it was read
  List columns;                            // opaque to the machine
  std::string name = {};                   // the same; handed to the row's mark
  int64_t fingerprint = 0;                 // the same; differs between rows that have had one id
  RowTraits traits = {};                   // the same

  SteadyTime expires_at = SteadyTime::max();  // set by the machine
};

// When a row expires. Never, if that is more than a hundred years away: other programs write the
// year 9999, which a SteadyTime cannot hold.
SteadyTime expiry(SteadyTime now, std::optional<milliseconds> expires_in);

// Events.
namespace relay {
struct Tick {};
struct Woken {};  // a writer has inserted rows
struct Take {
  size_t max = 0;
};
struct SettledAll {
  std::vector<Settled> rows;
};
struct DataAnswer {
  bool ok = false;     // false: the transaction failed or its outcome is unknown
  size_t refused = 0;  // marks that changed nothing
  std::vector<RelayRow> rows;
  size_t purged = 0;
  bool purge_on = false;   // call again soon: the scan for old rows is not finished
  bool went_back = false;  // the database has lost commits
};
struct Stop {};
// The rows still in flight will never be settled.
struct Abandon {};
}  // namespace relay

using RelayEvent = std::variant<relay::Tick, relay::Woken, relay::Take, relay::SettledAll,
                                LeaseAnswer, relay::DataAnswer, relay::Stop, relay::Abandon>;

// Effects.
struct SentMark {
  int64_t id = 0;
  int bucket = 0;
  int64_t token = 0;
  std::string name = {};
  int64_t fingerprint = 0;
  RowTraits traits = {};
};

struct FailedMark {
  using To = RowVerdict::Next;
  int64_t id = 0;
  int bucket = 0;
  int64_t token = 0;
  To to = To::retry;
  bool denied = false;  // not the row's fault; costs no attempt
  int attempts = 0;
  milliseconds delay{0};  // until the retry, by the database's clock
  std::string error;
  std::string key;
  std::string event;
  std::string name = {};
  int64_t fingerprint = 0;
  RowTraits traits = {};
  std::shared_ptr<Destination> awaits{};  // the row is marked again when that can take it
};

struct ReadRequest {
  size_t max = 0;  // the store returns fewer rows if they are large
  // Above 0 for a read ahead, which ends before the row that exceeds so many bytes. The store may
  // return no row.
  size_t bytes = 0;
  bool untried = false;  // only rows that have never failed, and wait for none that has
  bool all_buckets = true;
  std::vector<int> buckets;            // unless all
  std::vector<std::string> busy_keys;  // excluded: an earlier row of the key is in flight
  // Excluded: other rows in flight. A read ahead has fingerprints here, also of buffered rows.
  std::vector<int64_t> busy_ids;
  std::vector<int64_t> ids_of_busy;  // of a read ahead: the id for each fingerprint

  void leave_out(int64_t id, int64_t fingerprint) {
    ids_of_busy.push_back(id);
    busy_ids.push_back(fingerprint);
  }
};

// Executed in this order, in one transaction where the store allows it.
struct DataTrip {
  std::vector<SentMark> sent;
  std::vector<FailedMark> failed;
  std::optional<ReadRequest> read;
  size_t purge = 0;  // delete at most so many old sent rows
};

struct ReleaseTrip {};  // releases all buckets and deregisters the relay

struct RelayEffects {
  // Starts now; its answer is the next LeaseAnswer or DataAnswer. Never two at once.
  std::variant<std::monostate, LeaseRequest, DataTrip, ReleaseTrip> trip;
  std::vector<RelayRow> rows;              // the answer to Take, in the order to be sent
  bool ready = false;                      // a Take would return rows
  bool finished = false;                   // stopped; all settled, marked and released
  SteadyTime wake_at = SteadyTime::max();  // the next Tick
};

class OutboxRelay {
 public:
  using Event = RelayEvent;
  using Effects = RelayEffects;

  explicit OutboxRelay(RelayPolicy policy);
  RelayEffects step(RelayEvent event, SteadyTime now);

  size_t in_flight() const { return in_flight_.size(); }
  size_t buffered() const { return buffer_.size(); }
  bool paused(SteadyTime now) const { return target_.paused(now); }
  // True if the target denies every row and rows are pending.
  bool denied() const;
  int held_buckets() const { return lease_.held(); }
  bool lease_valid(SteadyTime now) const { return lease_.valid(now); }
  // True for the one relay that serves bucket 0. It retries the dead rows of all buckets.
  bool serves(int bucket) const { return lease_.serves(bucket); }
  bool serves_first() const { return lease_.serves(0); }

 private:
  static constexpr milliseconds kStall{100};  // a key that is busy for so long counts as stuck

  struct InFlight {
    int bucket;
    int64_t token;
    int attempts;
    milliseconds age;
    std::string key;
    std::string name;
    int64_t fingerprint;
    RowTraits traits;
    size_t bytes;
  };
  struct BusyKey {
    size_t rows = 0;
    uint64_t take = 0;  // the one that has handed them out
    SteadyTime since{};
  };
  using KeySet = std::unordered_set<std::string>;
  enum class Trip : uint8_t { none, lease, data, release };

  void on(relay::Tick, SteadyTime, RelayEffects&) {}
  void on(relay::Woken, SteadyTime now, RelayEffects& out);
  void on(relay::Take take, SteadyTime now, RelayEffects& out);
  void on(relay::SettledAll settled, SteadyTime now, RelayEffects& out);
  void on(LeaseAnswer answer, SteadyTime now, RelayEffects& out);
  void on(relay::DataAnswer answer, SteadyTime now, RelayEffects& out);
  void on(relay::Stop, SteadyTime now, RelayEffects& out);
  void on(relay::Abandon, SteadyTime now, RelayEffects& out);

  void settle(relay::Settled settled, SteadyTime now);
  void fail(relay::Settled settled, InFlight row, SteadyTime now);
  void add_mark(FailedMark mark, SteadyTime now);
  void call_waiting(SteadyTime now);
  void leave_bucket(int bucket, SteadyTime now);
  void drop_undone();
  void take_rows(std::vector<RelayRow> rows, const ReadRequest& read, SteadyTime now);
  void forget_bucket(int bucket);
  size_t room(SteadyTime now) const;
  bool may_hand_out(SteadyTime now) const;
  bool any_free() const;
  bool holds_enough() const;
  SteadyTime stalls_at() const;
  void add_to_buffer(RelayRow row, SteadyTime now);
  void give_up_expired(RelayRow row, SteadyTime now);
  bool release_due() const;
  void plan(SteadyTime now, RelayEffects& out);
  bool marks_due(SteadyTime now) const;
  SteadyTime read_due() const;
  bool reads_ahead(SteadyTime now) const;
  ReadRequest read_of_served() const;
  ReadRequest read_request(SteadyTime now);
  ReadRequest read_ahead(SteadyTime now);
  void start_data(DataTrip trip, SteadyTime now, RelayEffects& out);
  void database_failed(SteadyTime now);
  SteadyTime next_wake(SteadyTime now) const;

  RelayPolicy policy_;
  BucketLease lease_;
  std::deque<RelayRow> buffer_;  // read, not yet taken; in the order of the reads
  std::unordered_map<int64_t, InFlight> in_flight_;
  std::unordered_map<std::string, BusyKey> keys_in_flight_;
  GrowingWindow window_;
  uint64_t takes_ = 0;
  KeySet undone_;       // keys whose buffered rows are about to be dropped
  KeySet dropped_;      // keys whose rows were dropped since the running read began
  size_t backlog_ = 0;  // rows of the last read, if it was full and had many keys
  size_t key_max_ = 1;  // rows of one key that were asked for last
  std::array<int, kLeaseBuckets> load_{};  // rows in flight or waiting for their mark
  std::vector<SentMark> sent_;
  std::vector<FailedMark> failed_;
  SteadyTime marks_since_{};

  Trip trip_ = Trip::none;
  DataTrip under_way_;        // marks being written, kept in case the write fails
  bool read_around_ = false;  // the last read excluded keys in flight
  bool stuck_ = false;        // one of them had been in flight for kStall
  bool untried_ = false;      // the read left out rows that have failed
  bool news_ = false;         // woken during a read
  int database_failures_ = 0;
  SteadyTime database_retry_at_ = SteadyTime::min();

  milliseconds idle_;
  SteadyTime next_read_at_ = SteadyTime::min();
  SteadyTime emptied_at_ = SteadyTime::min();  // when the buffer ran empty
  SteadyTime taken_at_{};                      // when rows were last handed out
  SteadyTime retry_at_ = SteadyTime::max();    // the earliest retry that we know of
  std::optional<SteadyTime> last_retry_at_;    // the latest, until a read finds nothing after it
  SteadyTime purge_at_ = SteadyTime::min();

  TargetWatch target_;
  WaitingRoom<int64_t, FailedMark> room_;
  bool stopping_ = false;
  bool released_ = false;
};

inline constexpr Backoff kDatabaseRetry{milliseconds(100), 2, milliseconds(2000), 0};

}  // namespace drom
