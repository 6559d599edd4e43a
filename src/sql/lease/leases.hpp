// The table drom_lease: which process holds which hash buckets of a resource, with a fencing token.
// Executes the requests of the BucketLease state machine. A row with bucket -1 is the heartbeat of
// a live owner, and names its process and release. The database's clock decides expiry. One call at a time; event loop thread.
//
// Where each write leaves a row version for vacuum, a renewal writes the heartbeat, and the buckets
// get a long term. Whoever claims first ends the terms of owners without a heartbeat.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "machines/bucket_lease.hpp"
#include "sql/dialect/store_sql.hpp"
#include "sql/lease/witness.hpp"

namespace drom::sql {

class Leases {
 public:
  enum class Takeover : uint8_t {
    expired,
    any,  // the caller knows that it is the only live owner, for example from a lock file
  };

  // `database` outlives this object. `owner` is unique among all processes and their restarts.
  Leases(Database& database, std::string resource, std::string owner);

  // Puts a lease_prefix() before the resource. Call before the first update().
  void set_prefix(const std::string& prefix) { resource_ = prefix + bare_; }
  const std::string& resource() const { return resource_; }
  // Each update() advances it. The owner's other writes can, too, to notice a shorter step back.
  Witness& witness() { return witness_; }

  // Call at the start. Fails with `config` if a live owner of the resource is of a release that is
  // too old to run beside this one.
  async<Result<void>> check_releases();
  // Releases, renews and claims. The caller sets LeaseAnswer::asked. After an error any part of the
  // request can have taken effect.
  async<Result<LeaseAnswer>> update(LeaseRequest request, milliseconds duration, Takeover takeover);
  // Releases all buckets and deletes the heartbeat.
  async<Result<void>> leave();
  // Blocks takeovers until the transaction of this command ends. nullopt for SQLite, which has one
  // writer, and for MySQL, where each write must join drom_lease and so lock its row.
  std::optional<Command> lock() const;
  // For an owner whose work commits apart from its marks, so that a failover can lose only the work.
  void bind_to_server() { bound_ = !syntax_.embedded; }
  // If bound: changes the tokens, unless the last update() ran on this server. Goes before marks.
  std::optional<Command> fence() const;

 private:
  // $1 resource, $2 owner, $3 duration in ms.
  struct Statements {
    explicit Statements(const Syntax& syntax);
    std::string heartbeat, forget_owners, count_owners, leave;
    std::string renew;  // returns bucket, token
    std::string claim;  // $4 limit, $5 1 for Takeover::any; returns bucket, token
    std::string seed;   // goes before it; can be empty
    std::string held;   // if updates return nothing: bucket, token
    std::string lock, release_all;
    std::string keep, end_terms;  // see StoreSql
    std::string release;          // $3 buckets
    std::string set_token;        // $3
    std::string fence;            // $3 the highest token so far, $4 the witness
    std::string note_server;      // $1 the witness
  };

  Command renewal(milliseconds duration) const;
  async<Result<void>> end_terms();
  async<Result<std::vector<Rows>>> run(std::vector<Command> commands);
  async<Result<void>> start_anew(LeaseAnswer& answer);

  Database& database_;
  const Syntax& syntax_;
  Statements sql_;
  std::string bare_, resource_, owner_;
  Witness witness_;
  int64_t token_max_ = 0;
  int64_t renewals_ = 0;
  bool bound_ = false;
  std::optional<int64_t> kept_;  // by a step back that the caller has not been told of
};

// Checks that the table exists; with `create`, it makes it. Safe in several processes at once.
async<Result<void>> prepare_leases(Database& database, bool create);

struct LeaseHolder {
  std::string resource;
  std::string process;  // PID@HOST
};
// The live owners. One that keeps no heartbeat is listed if it calls itself "ID PID@HOST".
async<Result<std::vector<LeaseHolder>>> lease_holders(Database& database);

// An Upsert of whole rows, for the files of this folder.
std::string upsert_lease(const Syntax& syntax, std::string rows,
                         std::vector<std::string> overwritten, std::string changes = {});

// The fence of a write: whether the owner $3 of the resource $2 holds `bucket` with the token $4.
std::string is_leased(const Syntax& syntax, std::string_view bucket);

}  // namespace drom::sql
