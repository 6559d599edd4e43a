// An inbox outside of a transaction. A key is leased while its message runs and stored afterwards, so
// the redelivery after a crash is not taken for a duplicate. A lease is a row of the inbox table under
// the consumer `drom.leases`, and ends when its `created_at` is older than the term. SQLite has one
// process, which keeps its leases in memory. Owned by the repository; event loop thread only.
#pragma once

#include <map>

#include "drom/spi/build_context.hpp"
#include "drom/spi/idempotent_repository.hpp"
#include "sql/dialect/syntax.hpp"

namespace drom {

class LeasedKeys final : public IdempotentRepository {
 public:
  // $1 is the consumer and $2 the key.
  struct Statements {
    std::string insert;  // unless it is known
    std::string remove;
    std::string shared_consumer;  // if not empty, all consumers have the keys of this one
  };
  struct Lease {
    uint64_t owner;                             // Exchange::serial
    SteadyTime written_at = SteadyTime::max();  // max: it has no row
  };
  using Leases = std::map<std::string, Lease>;
  // Repositories of one table have their leases in common.
  using LeasesOfTables = std::map<std::pair<const sql::Database*, std::string>, Leases>;

  // `keys` stores the keys. All that is referred to outlives this object.
  LeasedKeys(IdempotentRepository& keys, sql::Database& database, Statements statements,
             Leases& leases, Clock& clock);

  // Waits for a key that another process has leased, because that process can be dead.
  async<Result<bool>> add(std::string_view consumer, std::string_view key,
                          Exchange& exchange) override;
  async<Result<void>> confirm(std::string_view consumer, std::string_view key,
                              Exchange& exchange) override;
  async<Result<void>> remove(std::string_view consumer, std::string_view key,
                             Exchange& exchange) override;
  async<Result<bool>> contains(std::string_view consumer, std::string_view key) override {
    return keys_.contains(consumer, key);
  }

  // Extends the leases that are old enough. Returns the pause until the next call.
  async<Result<milliseconds>> renew();

 private:
  std::string lease_name(std::string_view consumer, std::string_view key) const;
  async<Result<void>> acquire(std::string name);
  async<> release(std::string name);

  IdempotentRepository& keys_;
  sql::Database& database_;
  Statements sql_;
  std::string remove_expired_;
  Leases& leases_;
  Clock& clock_;
  bool has_rows_;  // false also for a table of the user's without created_at
};

}  // namespace drom
