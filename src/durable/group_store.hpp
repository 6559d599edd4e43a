// What a durable aggregation repository implements. The step `aggregate` makes all decisions; a
// store keeps heads, members and the queue of complete groups. A bean binds an
// AggregationRepository under its name. Calls can overlap. Event loop thread only.
#pragma once

#include "drom/spi/build_context.hpp"
#include "machines/group_head.hpp"

namespace drom::durable {

inline constexpr size_t kKeyBytesMax = 1000;
inline Error padded_key() {
  return {ErrorKind::data, "the key ends with a zero byte, which this database would ignore",
          "write the key in hexadecimal"};
}

// One atomic change. A store either locks the keys in read(), or compares their stamps in commit().
// Destroying it before commit() changes nothing.
class GroupUpdate {
 public:
  struct Found {
    int64_t now = 0;
    std::vector<GroupHead> heads;  // one for each key, in their order, with `key` set
  };
  virtual ~GroupUpdate() = default;
  // Before read(): the transaction can lock further keys later, in any order. A store that locks
  // lets such transactions take turns, since they would deadlock.
  virtual void expect_more_keys() {}
  // Called once, first. The keys are sorted and distinct.
  virtual async<Result<Found>> read(std::vector<std::string> keys) = 0;
  // The messages of a group from a position on.
  virtual async<Result<std::vector<std::string>>> members(std::string group, int64_t from) = 0;
  // False: a head has changed since read(). Nothing was written, and the step starts again.
  // An error of kind `transient` also means that nothing was written.
  virtual async<Result<bool>> commit(GroupChanges changes) = 0;
};

// A complete group, or a message of a queue.
struct Delivery {
  std::string id;
  std::string key;  // deliveries with the same key keep their order
  std::string completed_by;
  int64_t size = 0;
  int64_t takes = 0;     // including this one
  int64_t failures = 0;  // as last settled
  std::vector<std::string> messages;
  // 0 if the last take was settled. Otherwise what note_crashes() has stored, and at least 1.
  int64_t crashes = 0;
  bool timer = false;  // it has a timerKey
  int64_t seq = 0;     // of its row, in a table
};

struct CrashCount {
  std::string id;
  int64_t crashes = 0;
};

struct Settlement {
  enum class Fate : uint8_t {
    confirmed,  // delete it with its members
    released,   // not tried: it keeps its place, and the take does not count
    retry,      // due after `delay`; later deliveries of its key wait for it
    dead,       // kept for an operator; later deliveries of its key go on
  };
  std::string id;
  Fate fate = Fate::released;
  int64_t failures = 0;  // to store, for retry and dead
  milliseconds delay{0};
  std::string error = {};
  bool awaits_destination = false;  // the log has one line for all of these
  List record = {};                 // for QueueOptions::records
  // Writes more in the transaction that settles, if the queue is a table. It can be repeated.
  std::function<async<Result<void>>(UnitOfWork&)> with_it = nullptr;
};

struct Taken {
  std::vector<Delivery> deliveries;
  milliseconds next = milliseconds::max();  // if there are none: until one is due, if known
  bool postponed = false;                   // the store has not looked; ask again after `next`
};

struct DueKeys {
  std::vector<std::string> keys;
  milliseconds next = milliseconds::max();  // until the next wake_at, if known
};

struct GroupCounts {
  int64_t open = 0, messages = 0;  // open groups and their members
  int64_t waiting = 0, dead = 0;   // deliveries
  milliseconds oldest{0};          // age of the oldest open group
  milliseconds lag{0};             // for how long the oldest due delivery has been due
  // Further calls have to go on with some count, or with that of the open groups.
  bool paged = false, open_paged = false;
  std::optional<milliseconds> own_lag{};  // of a shared store: `lag` in the buckets of this reader
};

class DeliveryQueue {
 public:
  virtual ~DeliveryQueue() = default;
  // Due deliveries, oldest first. Until they are settled, however long that takes, no call returns
  // them or others of their keys, unless this process dies or loses its lease.
  virtual async<Result<Taken>> take(size_t max) = 0;
  // The same without the deliveries that have failed before, if the store can tell them apart.
  virtual async<Result<Taken>> take_untried(size_t max) { return take(max); }
  // False if another process may have taken the delivery over. Asked when it is to begin.
  virtual bool holds(const std::string& /*id*/) const { return true; }
  // Stores what Delivery::crashes is to be if these taken deliveries are never settled.
  virtual async<Result<void>> note_crashes(std::vector<CrashCount> /*counts*/) {
    co_return Result<void>();
  }
  // Makes deliveries due that wait for a retry. Those that are gone or taken are ignored.
  struct Row {
    int64_t seq = 0;
    std::string id;
  };
  virtual async<Result<void>> bring_forward(std::vector<Row> /*rows*/) { co_return Result<void>(); }
  // Repeated after an error. Only `confirmed` applies to what another process is delivering.
  virtual async<Result<void>> settle(std::vector<Settlement> settlements) = 0;
};

class GroupStore : public DeliveryQueue {
 public:
  // open() is repeated after a retryable error. close() can come without it.
  virtual async<Result<void>> open() = 0;
  virtual async<> close() = 0;

  // `unit` is null unless the repository has a data source; the update then joins it.
  virtual std::unique_ptr<GroupUpdate> update(UnitOfWork* unit) = 0;
  // Keys whose wake_at has passed, earliest first. Several processes can get the same key.
  virtual async<Result<DueKeys>> due(size_t max) = 0;
  // The keys of open groups that follow `after` in byte order. Closed keys can be among them.
  virtual async<Result<std::vector<std::string>>> keys(std::string after, size_t max,
                                                       UnitOfWork* unit) = 0;

  // Returns after `limit`, which can be max(), at wake(), or when other processes may have made
  // something due. One waiter; a wake() between two waits ends the next one, as with an Alarm.
  virtual async<bool> wait(milliseconds limit) = 0;
  virtual void wake() = 0;

  virtual async<Result<GroupCounts>> count() = 0;
};

// Camel's RecoverableAggregationRepository.
struct Recovery {
  bool enabled = true;  // false: a group that fails once is dead
  milliseconds interval{5000};
  int64_t redeliveries_max = 0;  // 0: no limit
  std::string dead_letter_uri = {};
  Location where = {};  // of that URI
};
// useRecovery, recoveryInterval, maximumRedeliveries and deadLetterUri.
void add_recovery_options(ConfigSpec& spec);
Recovery read_recovery(const Config& config);

// Serves one step.
struct AggregationRepository {
  std::string name;         // under which the groups are stored
  std::string data_source;  // whose transactions updates can join; empty: none
  Recovery recovery;
  std::shared_ptr<GroupStore> store;
  bool pads = false;  // its database ignores zero bytes at the end of a key
};

}  // namespace drom::durable
