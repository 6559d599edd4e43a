// One attempt of a `transacted` block: at most one database transaction, opened on first use, plus
// the sends that must wait for its commit. Order at the end: commit, deferred sends, then the
// source is acknowledged (by the engine). Owned by the transacted step; exchanges point to it.
// Event loop thread only. Pattern: Unit of Work (Fowler), Transactional Client (EIP).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drom/base/error.hpp"
#include "drom/model/exchange.hpp"
#include "drom/rt/async.hpp"

namespace drom {

// A database transaction that has joined the unit; src/sql implements it.
class TransactionResource {
 public:
  virtual ~TransactionResource() = default;
  // An error means rolled back, except ErrorKind::timeout / not_connected: outcome unknown.
  virtual async<Result<void>> commit() = 0;
  virtual async<> rollback() = 0;
};

// A deferred send in a form that can be stored in a table.
struct KeptSend {
  std::string target;  // names one of the endpoints that the routes send to
  Exchange exchange;
};

// A send that waits for the commit. Must be safe to destroy without being run (rollback).
class DeferredAction {
 public:
  virtual ~DeferredAction() = default;
  virtual async<Result<void>> run() = 0;
  // Moves the message out for storage in an outbox. nullopt: the action can only be run.
  virtual std::optional<KeptSend> take() { return std::nullopt; }
};

class UnitOfWork;

enum class Isolation : uint8_t { server_default, read_committed, repeatable_read, serializable };

// Stores sends in the unit's transaction, in order and in one round trip. A relay delivers them
// later. Database changes therefore never commit without their messages.
class SendStore {
 public:
  virtual ~SendStore() = default;
  virtual async<Result<void>> store(UnitOfWork& unit, std::vector<KeptSend> sends) = 0;
};

class UnitOfWork {
 public:
  UnitOfWork() = default;
  UnitOfWork(const UnitOfWork&) = delete;
  UnitOfWork& operator=(const UnitOfWork&) = delete;

  // The joined resource when it belongs to `source`, null when none has joined yet. A second data
  // source is an error: two databases cannot commit together.
  Result<TransactionResource*> joined(const void* source, const std::string& name) const;
  // If `sends` is set, deferred sends are stored in the transaction. It must outlive the unit.
  void enlist(const void* source, std::string name, std::unique_ptr<TransactionResource> resource,
              SendStore* sends = nullptr);

  void defer(std::unique_ptr<DeferredAction> action);
  void mark_rollback_only() { rollback_only_ = true; }
  bool rollback_only() const { return rollback_only_; }

  // Stores deferred sends in the SendStore, if any, commits, then runs the remaining sends in
  // order. A rollback drops them. If a send fails after the commit, its error is returned and the
  // transaction stays committed.
  async<Result<void>> commit();
  // True once commit() has committed the database (if any), even if a deferred send then failed.
  bool committed() const { return committed_; }
  async<> rollback();
  // With `batch_max` above 1, commit() leaves the remaining sends to the caller.
  std::vector<std::unique_ptr<DeferredAction>> take_deferred() { return std::move(deferred_); }

  // Runs `callback` after a successful commit. For caches that must hold only committed data.
  // An error that it returns or throws counts as that of a send after the commit.
  void on_commit(cpp_detail::Callback<void()> callback) {
    after_commit_.push_back(std::move(callback));
  }

  Isolation isolation = Isolation::server_default;  // applies when the transaction opens
  bool has_parts = false;  // parts, branches or rounds share it, so more locks can follow
  // Set if nothing repeats it after its commit: whether its data source stores deferred sends.
  std::optional<bool> final_captures;
  size_t batch_max = 1;  // how many messages or parts may share a round trip

 private:
  async<Result<void>> store_sends();

  const void* source_ = nullptr;
  SendStore* sends_ = nullptr;
  std::string name_;
  std::unique_ptr<TransactionResource> resource_;
  std::vector<std::unique_ptr<DeferredAction>> deferred_;
  std::vector<cpp_detail::Callback<void()>> after_commit_;
  bool rollback_only_ = false;
  bool committed_ = false;
};

}  // namespace drom
