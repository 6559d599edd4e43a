// The kinds of rows in drom_lease, and the statements that write them. Only this folder and its parts
// in the dialects write the table; other code can read it. The functions do no I/O; any thread.
//
// The primary key is (resource, bucket). Rows outlive releases, so their form must not change. Each
// renewal of leases can delete the expired rows of all kinds with a negative bucket.
//
//   kind             resource                      bucket   owner          token
//   bucket           RESOURCE                      0 to 63  owner's id     fence
//   heartbeat        RESOURCE@OWNER                -1       PID@HOST       release
//   witness          #OWNER                        -2       server         serial of its last write
//   log reader       TABLE:log                     0        ID PID@HOST    fence
//   crash note       TABLE:started                 row                     crashes
//   subscriber       TABLE:subscriber              0
//   tenant           TABLE:tenants:HASH:KIND:NAME  0
//   lost events      lost:SCHEMA.TABLE             0        cause
//   table name       TABLE:trouble                 1        schema
//   saga version     saga-since:HASH               -3                      time of its first use
//   saga left        saga-left:SERVICE/OWNER/KIND  -3       owner's id     time
//   saga definition  saga-definition:HASH          0
//   permit           throttle:NAME/HASH            from 1   owner's id     fence
//   schedule         its URI                       0        owner's id     time of the latest run
//
// Leases (leases.hpp) writes the first two kinds, and Witness (witness.hpp) the third.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sql/dialect/syntax.hpp"

namespace drom::sql::lease_rows {

// Deletes the heartbeats of all owners that have buckets of the resource. SQLite only.
Command end_heartbeats(std::string resource);
// Keeps the next owner of the buckets out until the transaction ends. $2 resource, $3 owner.
inline constexpr const char* kHoldBuckets =
    "UPDATE drom_lease SET token = token WHERE resource = $2 AND owner = $3;\n";
// A statement without parameters and without its end. It deletes all rows of the resource.
std::string forget(std::string_view resource);

Command note_crashes(const Syntax& syntax, std::string resource, const std::vector<int64_t>& rows,
                     int64_t crashes, milliseconds life);
Command erase_crashes(const Syntax& syntax, std::string resource, const std::vector<int64_t>& rows);

// A statement without parameters, since `drom outbox init` prints it.
std::string register_subscriber(const Syntax& syntax, const std::string& resource);
Command note_tenant(const Syntax& syntax, std::string resource);
Command forget_tenant(const Syntax& syntax, std::string resource);

// Adds a saga version or a saga that is left, unless the row exists. Its time is the present, but at
// least `time_ms`, since the clock can step back.
struct SagaFact {
  std::string resource, owner;
  int64_t time_ms = 0;
  bool exact = false;  // its time is `time_ms`, also if that has passed
};
Command add_saga_fact(const Syntax& syntax, SagaFact fact);
Command drop_saga_fact(const Syntax& syntax, std::string resource);
// Adds the commands after which the lease of a saga definition lasts for at least `term`.
void keep_definition(const Syntax& syntax, const std::string& resource, milliseconds term,
                     std::vector<Command>& out);
// Deletes that lease if it has expired.
Command end_definition(const Syntax& syntax, std::string resource);

// Their texts are made once, because a message can need a permit.
struct Permits {
  explicit Permits(const Syntax& syntax);
  std::string read;  // $1 resource; returns the bucket, 1 if it is held, and the ms that are left
  std::string insert, take, extend;  // $1 resource, $2 bucket, $3 owner, $4 token, $5 term in ms
  std::string purge;                 // of the resources that begin with $1, expired for $2 ms
};

// $1 is the resource and $2 the time of the run that the row holds. All but `add` have the owner $3,
// and change one row or none.
struct Schedule {
  explicit Schedule(const Syntax& syntax);
  std::string add;               // unless the row exists
  std::string begin, take_over;  // of the run $4 for $5 ms, after an ended or an abandoned one
  std::string renew;             // for $4 ms
  std::string end;
};

// The rest is for PostgreSQL only.

// $1 resource, $2 owner, $3 term in ms; $4 = 1 takes a new token. Returns the token and `also`.
std::string take_log(const std::string& also);
std::string release_log();  // $1 resource, $2 owner
Command note_loss(std::string log_table, std::string cause);
// Selects the report of that loss for an operator, with the statement that dismisses it.
Command read_loss(std::string log_table);
// Gives a table's bare name in drom_trouble to this schema, unless another one has it.
Command claim_table_name(std::string resource, Value schema);

}  // namespace drom::sql::lease_rows
