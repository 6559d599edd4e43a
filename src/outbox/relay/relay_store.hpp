// Storage of a relay's rows and leases, implemented by the SQL stores and the simulated one. Each
// request of the machine is atomic, except on MySQL (table/mysql.hpp) and for a read ahead. One
// request at a time; event loop thread.
#pragma once

#include "drom/rt/async.hpp"
#include "outbox/machine/outbox_relay.hpp"

namespace drom::outbox {

struct TableShape;

class RelayStore {
 public:
  virtual ~RelayStore() = default;

  // Call before the first request. Determines guarded().
  virtual async<Result<void>> open() = 0;
  // True if a stronger lock than the leases selects the relay, so that leases can be long.
  virtual bool guarded() const = 0;
  virtual void set_lease(milliseconds lease) = 0;
  virtual void close() = 0;
  // After a migration of the table. Rows must keep their ids and names.
  virtual void reshape(const TableShape&) {}
  // Of its last write, to compare with LeaseAnswer::kept.
  virtual int64_t serial() { return 0; }

  // If the answer is not ok, the outcome is unknown and `failure` holds the error.
  virtual async<LeaseAnswer> lease(LeaseRequest request, Error* failure) = 0;
  virtual async<relay::DataAnswer> data(DataTrip trip, Error* failure) = 0;
  // Releases all buckets and deregisters the relay.
  virtual async<LeaseAnswer> leave(Error* failure) = 0;
};

}  // namespace drom::outbox
