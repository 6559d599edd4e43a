// Shares the due work of one resource among the live processes. It keeps this process's leases on
// hash buckets and its heartbeat in drom_lease, and tells its user when to look for work. In an
// SQLite file, the holder of a file lock has all buckets, so a restart waits for no lease. Leases
// only save work: each write needs a fence of its own. Event loop thread only.
#pragma once

#include "drom/spi/build_context.hpp"
#include "rt/periodic_task.hpp"
#include "rt/task_group.hpp"
#include "sql/lease/leases.hpp"
#include "sql/relay_lock.hpp"

namespace drom::durable {

// Stored in rows, so these never change. The hash is not negative.
int64_t stable_hash(std::string_view key);
inline int bucket_of(std::string_view key) {
  return static_cast<int>(stable_hash(key) % kLeaseBuckets);
}

// SQL: whether the process in the column `owner` has a heartbeat for the resource, a text parameter.
std::string is_alive(const sql::Syntax& syntax, std::string_view resource, std::string_view owner);

// For how long a process has the resource unless it renews its lease. Zero: no live process has it.
async<Result<milliseconds>> leased_for(sql::Database& database, std::string table,
                                       std::string resource);

// Wakes the owners of a resource. Call it after the commit that made work due.
void announce(sql::Database& database, std::string_view resource);

class BucketOwner {
 public:
  struct Options {
    std::string resource;              // at most 200 bytes
    std::string table = "drom_timer";  // that holds the work
    milliseconds lease{10'000};
    milliseconds poll{500};  // finds work whose announcement was lost
  };

  // Does no I/O. `database` outlives this object.
  BucketOwner(sql::Database& database, const Shard& shard, Options options);

  // Writes the heartbeat and claims buckets, then renews in the background. Needs drom_lease.
  async<Result<void>> open();
  // Frees buckets and heartbeat. Must follow a successful open(), which can then be called again.
  async<> close();

  // The buckets in which work can start; none while the lease may have expired.
  std::vector<int64_t> serving() const;
  bool holds(int bucket) const;
  // A bucket with work in flight is not handed to another live process.
  void pin(int bucket) { ++load_.at(static_cast<size_t>(bucket)); }
  void unpin(int bucket);

  // Returns after `limit` or the poll interval, at an announcement, with new buckets, or at wake().
  // One waiter at a time; a reason that comes between two waits ends the next one.
  async<bool> wait(milliseconds limit) { return news_->wait(limit); }
  void wake() { news_->ring(); }

  const std::string& id() const { return id_; }  // unique among processes and their restarts
  const std::string& resource() const { return options_.resource; }
  const std::string& lease_name() const { return table_.resource(); }  // known after open()
  // How often a renewal has found that the database went back in time. It can miss a short step.
  uint64_t steps_back() const { return steps_back_; }
  // Why the latest renewal failed; "" if it worked.
  const std::string& trouble() const { return renewal_.last_error(); }

 private:
  async<Result<void>> lock_file();
  async<Result<void>> renew();
  async<Result<milliseconds>> renewal_round();
  async<> leave_after(async<> renewals);
  async<> listen();

  sql::Database& database_;
  Shard shard_;
  Options options_;
  std::string id_;
  sql::Leases table_;
  BucketLease lease_;
  std::array<int, kLeaseBuckets> load_{};
  std::unique_ptr<sql::RelayLock> lock_;
  std::unique_ptr<Alarm> news_;
  PeriodicTask renewal_;
  TaskGroup tasks_;
  uint64_t steps_back_ = 0;
  bool open_ = false;
};

}  // namespace drom::durable
