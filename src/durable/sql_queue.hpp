// A named queue in drom_timer, whose rows come due at a time: complete groups, or messages. The
// owner of a bucket takes its rows. A dead owner's rows are still due, so recovery is no special
// case. Event loop thread only.
#pragma once

#include <unordered_map>

#include "durable/batch_sql.hpp"
#include "durable/bucket_owner.hpp"
#include "durable/group_store.hpp"

namespace drom::durable {

struct QueueOptions {
  sql::Database* database = nullptr;
  std::string name;  // with a colon for messages, without for groups
  milliseconds lease{10'000};
  bool create_table = true;
};
// dataSource, lease and createTable.
void add_queue_options(ConfigSpec& spec);
Result<QueueOptions> read_queue_options(std::string name, const Config& config,
                                        const Registry& registry);

class QueueWriter {
 public:
  struct Row {
    std::string id;
    std::string key;             // rows with one key keep their order; empty: none
    std::string timer_key = {};  // replaces the row that has it and was never taken
    milliseconds delay{0};
    int64_t size = 1;
    int64_t bytes = 0;
    Value completed_by = {};
    Value message = {};
  };

  explicit QueueWriter(const QueueOptions& options);
  void insert(std::vector<Row> rows, Trip& trip) const;
  // Affects one row, or none if it is too late.
  void cancel(std::string timer_key, Trip& trip) const;
  // Wakes the readers; after the commit of `unit`, if there is one.
  void announce(UnitOfWork* unit) const;

 private:
  QueueOptions options_;
  ListSql insert_, replace_;
};

// The functions are those of GroupStore. One take() at a time.
class QueueReader {
 public:
  QueueReader(const QueueOptions& options, const Shard& shard);
  async<Result<void>> open();
  async<> close();
  async<Result<Taken>> take(size_t max);
  bool holds(const std::string& id) const;
  async<Result<void>> settle(std::vector<Settlement> settlements);
  async<Result<GroupCounts>> count();

  BucketOwner& owner() { return owner_; }
  // A bit for each bucket that is served.
  int64_t bucket_mask() const;

 private:
  struct Held {
    int64_t seq, lane;
    bool group;
    int bucket() const { return static_cast<int>(lane % kLeaseBuckets); }
  };
  async<Result<Taken>> find_due(size_t max);
  async<Result<Taken>> claim(List seqs, List groups);

  QueueOptions options_;
  sql::Database& database_;
  const sql::Syntax& syntax_;
  Clock& clock_;
  BucketOwner owner_;
  std::string next_, due_, release_, fail_;
  ListSql claim_, rows_, members_, delete_, delete_members_;
  std::unordered_map<std::string, Held> held_;
  // No look before these times, with and without rows in flight.
  SteadyTime busy_rest_{}, idle_rest_{};
};

}  // namespace drom::durable
