// What the saga step and the saga endpoints need from the keeper of sagas. A service is a bean:
// bind<SagaService>(name, ...). Calls get the exchange, so that a service can join its transaction.
// Event loop thread only.
#pragma once

#include "drom/spi/registry.hpp"
#include "machines/saga_progress.hpp"

namespace drom {

// Tells other systems the id. The engine never reads it.
inline constexpr std::string_view kSagaHeader = "Long-Running-Action";
// Properties in the steps of a named saga. The saga has these values, so no store keeps a copy.
inline constexpr std::string_view kSagaInput = "SagaInput", kSagaInputHeaders = "SagaInputHeaders",
                                  kSagaResults = "SagaResults";
// Sets those of `values` that the route has not set itself.
void lend_saga_properties(Exchange& exchange, Object values);
// Erases from `properties` what still has the value that was lent to `exchange`.
void erase_saga_properties(const Exchange& exchange, Properties& properties);

// One saga step of a route. Owned by the plan.
struct SagaStep {
  std::string route;
  std::string id;
  AsyncProcessor* compensation = nullptr;
  AsyncProcessor* completion = nullptr;
  std::optional<milliseconds> timeout;           // the earliest deadline of all steps counts
  std::string compensation_key, completion_key;  // from SagaService::key_of()
};

// The message of one run of a sagaStep in memory, for its compensation and its completion.
struct SagaInput {
  Exchange exchange;
  std::string key;              // ID/NUMBER, the start of its idempotency keys; set by the saga
  bool without_effect = false;  // the action was refused for certain, so nothing is to be undone
};

class Saga {
 public:
  virtual ~Saga() = default;
  virtual const std::string& id() const = 0;
  virtual const std::string& route() const = 0;  // that began it
  virtual bool decided() const = 0;
  // Records a step before its action runs. Fails once the outcome is decided.
  virtual async<Result<void>> enlist(const SagaStep& step, Object options, const Exchange& by) = 0;
  // The same, but the calls get `input`. Only a saga in memory can do that.
  virtual async<Result<void>> enlist_with(const SagaStep& step, std::shared_ptr<SagaInput> input,
                                          const Exchange& by);
  // Decides the outcome; the calls that follow do not depend on the caller. Can be repeated. Fails
  // if the other outcome was decided.
  virtual async<Result<void>> end(SagaOutcome outcome, const Exchange& by) = 0;
  // The block that began a manual saga has ended.
  virtual async<Result<void>> leave(const Exchange& /*by*/) { co_return Result<void>(); }
};
using SagaPtr = std::shared_ptr<Saga>;

class SagaService {
 public:
  virtual ~SagaService() = default;
  virtual async<Result<SagaPtr>> begin(const SagaStep& step, const Exchange& by) = 0;
  // Null: unknown or ended.
  virtual async<Result<SagaPtr>> find(std::string id) = 0;
  // Load time: the key by which a later process finds a target. `place` is stable and has no secret.
  virtual std::string key_of(const std::string& /*place*/, const std::string& /*uri*/,
                             AsyncProcessor* /*target*/) {
    return {};
  }
  // Load time: a block of these routes, with its keys.
  virtual void declare(const SagaStep& /*step*/) {}
};

// The saga of an exchange; null if it has none. Fails if a copy (seda, wireTap) has outlived it.
async<Result<SagaPtr>> saga_of(const Exchange& exchange, const Registry& registry);
// Null takes the exchange out of its saga.
void set_saga(Exchange& exchange, const SagaPtr& saga);

// Fails a call that has ended without its effect: a handled error has skipped the rest of it, or its
// transaction will roll back.
void fail_if_cut_short(Exchange& exchange);

// An IllegalStateException: the saga cannot do what was asked.
Error saga_error(std::string what, std::string hint);

}  // namespace drom
