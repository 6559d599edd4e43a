// State machine of a consumer of a partitioned log (Kafka). Decides which record goes to the route
// next, when to retry, and which offsets to commit. Only the contiguous done prefix of a partition
// is committed. A failed record stays until it is done. Outcomes that arrive after a revocation are
// ignored. If offsets go back, the log was recreated: reading continues there, and the remaining
// records of the old log are processed first. Pure; owned by the consumer. Pattern: acknowledgement
// window.
#pragma once

#include <boost/container/deque.hpp>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "drom/base/time.hpp"
#include "machines/backoff.hpp"

namespace drom {

struct WindowPolicy {
  // True: a failed record blocks the later ones of its partition. False: they overtake it, and only
  // the committed offset waits.
  bool stop_at_failure = true;
  Backoff retry{std::chrono::seconds(1), 2, std::chrono::seconds(30), 0.2};
};

class PartitionWindow {
 public:
  // A small number that the consumer assigns to a partition and never reuses for another one.
  using Partition = uint32_t;
  // The consumer's data for a record, kept for redelivery until the record is done.
  struct Payload {
    std::unique_ptr<void, void (*)(void*)> owner;
    const void* record = nullptr;  // for take(); lives as long as the owner
  };
  enum class Fate : uint8_t { done, failed, released };

  struct Taken {
    uint64_t handle = 0;
    Partition partition = 0;
    int64_t offset = 0;
    const void* record = nullptr;  // valid until the record is settled as done, or revoked
    int attempts = 0;              // that failed before
  };
  struct Commit {
    Partition partition = 0;
    int64_t offset = 0;  // of the next record to read
    uint64_t epoch = 0;
  };

  explicit PartitionWindow(WindowPolicy policy) : policy_(policy) {}

  void assign(Partition partition);
  // Drops the records of the partition. Outcomes of those in flight are ignored.
  void revoke(Partition partition);
  // Stops receiving and delivering. Records in flight can still be settled and committed.
  void retire(Partition partition);
  bool assigned(Partition partition) const;

  // False: refused, because the partition is not ours.
  bool receive(Partition partition, int64_t offset, Payload payload, size_t bytes = 0);
  // The log has lost its end, and goes on at `offset`.
  void rewind(Partition partition, int64_t offset);
  // The highest offset that was received; -1: none.
  int64_t received(Partition partition) const;
  // The log has been read up to `offset` (exclusive). Offsets after the last record can belong to
  // transaction markers, which no reader receives.
  void reached_end(Partition partition, int64_t offset);

  // Appends at most `max` records to `out`, in the order of each partition.
  void take(size_t max, SteadyTime now, std::vector<Taken>& out);
  // Returns false and changes nothing if the record is from an earlier assignment. A failed record
  // comes again after its backoff, and not before `not_before`.
  bool settle(uint64_t handle, Fate fate, SteadyTime now, uint64_t dice,
              SteadyTime not_before = SteadyTime::min());
  // A retried record in flight stops blocking the later ones. False if it blocked none.
  bool unblock(uint64_t handle);
  // True if the record belongs to the current assignment.
  bool current(uint64_t handle) const;
  // False if the record's partition was revoked or retired after take(), or an earlier record now
  // blocks it.
  bool may_begin(uint64_t handle) const;

  // The commits that would result if these records were done. nullopt if one of them is from an
  // earlier assignment or follows an unfinished record.
  std::optional<std::vector<Commit>> commits_with(const std::vector<uint64_t>& handles) const;

  // Commits the offset of the first record before any is done. A group without a commit starts at
  // its reset policy's offset, which can be past that record.
  void commit_start(Partition partition);
  // Returns the uncommitted prefixes and marks their commits as pending.
  std::vector<Commit> take_commits();
  bool has_commits() const;
  void commit_ended(const Commit& commit, bool ok);
  // The offset up to which everything is done, from the first record on.
  std::optional<int64_t> done_prefix(Partition partition) const;
  std::optional<int64_t> committed(Partition partition) const;

  // Drops the records that a failed record blocks. Returns the offsets to read from again; they
  // must not be committed.
  std::vector<Commit> drop_held_up();

  size_t held() const { return held_; }  // received and not done
  size_t held_bytes() const { return held_bytes_; }
  size_t out() const { return out_; }  // of these, in flight
  bool ready(SteadyTime now) const;    // take() would return records
  SteadyTime next_retry() const;       // when a failed record is due again; max(): none waits
  size_t out(Partition partition) const;
  // Counts the partition's entries, done or not, from the first unfinished one on.
  size_t span(Partition partition) const;
  bool failing(Partition partition) const;
  size_t failing() const { return failing_; }  // records that failed and are not done

 private:
  enum class State : uint8_t { waiting, out, done };
  struct Entry {
    int64_t offset;
    Payload payload;
    size_t bytes = 0;
    SteadyTime retry_at{};
    int attempts = 0;
    State state = State::waiting;
  };
  // Uses large blocks because every record is pushed and popped.
  using Entries = boost::container::deque<
      Entry, void, boost::container::deque_options_t<boost::container::block_bytes<4096>>>;
  struct Slot {
    bool assigned = false;
    bool retired = false;
    size_t out = 0;
    bool active = false;         // listed in active_
    uint64_t epoch = 0;          // counts assignments
    uint64_t base = 1;           // sequence number of entries.front(); numbers are never reused
    uint64_t scan = 1;           // no entry before this one waits
    Entries entries;             // from the first one that is not done
    std::set<uint64_t> failing;  // sequence numbers
    uint64_t log = 0;            // the first one of this log; those before are of an older one
    int64_t received = -1;       // highest offset
    int64_t end = -1;
    int64_t prefix = -1;  // everything before is done
    int64_t sent = -1;    // last offset taken for commit
    int64_t acked = -1;
  };

  Slot* slot_of(uint64_t handle);
  const Entry* find(uint64_t handle) const;
  bool may_take(const Slot& slot, const Entry& entry, SteadyTime now) const;
  // The exclusive end of the slot's deliverable records, as a sequence number.
  uint64_t limit(const Slot& slot) const;
  void take_from(Partition partition, Slot& slot, size_t max, SteadyTime now,
                 std::vector<Taken>& out);
  void activate(Partition partition, Slot& slot);
  void shrink(Slot& slot);
  void forget(const Entry& entry);
  static bool has_commit(const Slot& slot);

  WindowPolicy policy_;
  std::deque<Slot> slots_;        // a deque never moves them
  std::deque<Partition> active_;  // partitions that can have records ready; round robin
  size_t held_ = 0;
  size_t held_bytes_ = 0;
  size_t out_ = 0;
  size_t failing_ = 0;
};

}  // namespace drom
