// A second interface of an IdempotentRepository: what it can tell about the consumers under which its
// keys are stored. The defaults describe a repository that can tell nothing. Event loop thread only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "drom/spi/idempotent_repository.hpp"

namespace drom {

class StoredKeys {
 public:
  using Names = std::vector<std::string>;

  virtual ~StoredKeys() = default;
  // False if the keys end with the process, or if all consumers share them.
  virtual bool depends_on_names() const { return true; }
  // The same keys for use outside of a transaction: add() reserves a key until confirm() stores it,
  // so that a crash frees it.
  virtual IdempotentRepository& leasing(IdempotentRepository& self) { return self; }
  // At load time: for a while, no key expires before a consumer has renewed the last of its own.
  virtual void await_renewal() {}
  // Keeps those of the keys that it has from expiring. Returns after how long they need that again.
  virtual async<Result<std::optional<milliseconds>>> renew(std::string consumer, Names keys,
                                                           bool are_last);
  // nullopt if it is too costly to tell.
  virtual async<Result<std::optional<bool>>> has_keys(std::string consumer);
  // Texts that stay at least as long as the keys that were stored before them.
  virtual async<Result<Names>> aliases();
  virtual async<Result<void>> add_alias(std::string alias);
  // The source that consumers_of() has recorded for `consumer`; empty if that is not known.
  virtual async<Result<std::string>> source_of(std::string /*consumer*/) {
    co_return std::string();
  }
  // Records that `consumer` reads `source`, and returns the consumers that are known to have.
  virtual async<Names> consumers_of(std::string source, std::string consumer);
  // For each key, whether one of `consumers` has it. `exchange` can be in a transaction.
  virtual async<Result<std::vector<bool>>> find(IdempotentRepository& self, const Names& consumers,
                                                const Names& keys, Exchange& exchange);
  // When a key that find() has found was stored; nullopt if that is not known.
  virtual async<Result<std::optional<WallTime>>> stored_at(std::string consumer, std::string key,
                                                           Exchange& exchange);
};

}  // namespace drom
