// A limit on rate or concurrency that all processes on a data source share, for each key.
//
// A key with the limit N has the buckets 1 to N in drom_lease, and a permit is the lease of one. So
// no race can give more than N. A permit of a rate is leased until its message has passed, and then
// expires one period later. Bucket 0 reserves the next permit for a process that has waited long.
// Event loop thread only.
#pragma once

#include <list>
#include <map>

#include "drom/spi/build_context.hpp"
#include "drom/sql/database.hpp"
#include "rt/wait_list.hpp"
#include "spi/background_work.hpp"
#include "sql/lease/rows.hpp"

namespace drom::durable {

class SharedLimit : public std::enable_shared_from_this<SharedLimit> {
 public:
  static constexpr size_t kLimitMax = 10'000;  // each look reads all permits of its key

  struct Options {
    std::string name;
    milliseconds period{0};  // 0: a limit on concurrency
    milliseconds lease{10'000};
    friend bool operator==(const Options&, const Options&) = default;
  };

  // Stands in the line of its key, and then holds a permit, until it is destroyed.
  class Ticket {
   public:
    Ticket(std::weak_ptr<SharedLimit> limit, std::string resource)
        : limit_(std::move(limit)), resource_(std::move(resource)) {}
    Ticket(const Ticket&) = delete;
    Ticket& operator=(const Ticket&) = delete;
    ~Ticket();

    // True: it has its permit. False, only with `until_full`: the key is at its limit.
    async<Result<bool>> wait(Clock& clock, bool until_full);
    const std::string& resource() const { return resource_; }

   private:
    friend class SharedLimit;
    std::weak_ptr<SharedLimit> limit_;
    std::string resource_;
    std::optional<std::list<Ticket*>::iterator> in_line_;
    int64_t bucket_ = 0;  // of its permit
    bool full_ = false;
    std::optional<Error> error_;
    WaitList changed_;
  };

  // Does no I/O. `database` outlives this object, and has drom_lease.
  SharedLimit(sql::Database& database, const Shard& shard, BackgroundWork& background,
              Options options);

  const Options& options() const { return options_; }
  sql::Database& database() const { return database_; }
  // The limit of a key that this process waits for or holds permits of.
  std::optional<size_t> limit_of(std::string_view key) const;
  std::shared_ptr<Ticket> ask(std::string_view key, size_t limit);
  // For a ticket that has found its key at the limit: the earliest time for a permit.
  milliseconds time_left(const Ticket& ticket) const;

  // Waits until other processes can take the permits of a key that have ended here, but not for a
  // database that does not answer.
  async<> await_return(std::string resource);

  struct Counts {
    size_t keys = 0, permits = 0, waiting = 0;
  };
  size_t keys() const { return keys_.size(); }
  Counts counts() const;

 private:
  struct Lease {
    int64_t token = 0;
    SteadyTime asked;  // it lasts at least one lease from then
    // Set when it is given back: how long the permit stays taken.
    std::optional<milliseconds> rest = {};
  };
  struct Key {
    size_t limit = 0;
    std::list<Ticket*> line;
    std::map<int64_t, Lease> leases;  // by bucket
    SteadyTime served_at, look_at, free_at;
    bool full = false;
    bool yields = false;  // another process has bucket 0, or the limit was lowered
  };
  // One statement, and what follows from its answer.
  struct Request {
    sql::Command command;
    std::function<void(const sql::Rows&)> then;
  };
  using Requests = std::vector<Request>;

  std::string resource_of(std::string_view key) const;
  void wake();
  void leave(Ticket& ticket);
  void grant(Key& key, int64_t bucket);
  void found_full(Key& key);

  static async<> work(std::shared_ptr<SharedLimit> self);
  async<Result<void>> round();
  async<Result<void>> run(Requests requests);
  void tend_leases(const std::string& resource, Key& key, Requests& out);
  void choose(const std::string& resource, Key& key, const sql::Rows& rows, Requests& claims);
  Request claim(const std::string& resource, Key& key, int64_t bucket, bool exists);
  void failed(const Error& error);
  milliseconds forget_idle_keys();

  sql::Database& database_;
  Shard shard_;
  BackgroundWork& background_;
  Options options_;
  std::string owner_;
  sql::lease_rows::Permits sql_;
  std::map<std::string, Key> keys_;  // by resource; only work() erases
  std::unique_ptr<Alarm> alarm_;
  WaitList round_ended_;
  SteadyTime purge_at_{}, warn_at_{};
  int64_t tokens_ = 0;
  int failures_ = 0;  // in a row
  bool working_ = false;
};

}  // namespace drom::durable
