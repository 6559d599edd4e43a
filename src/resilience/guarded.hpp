// One target under a policy: a producer, a block of steps or a C++ function. Event loop thread only.
#pragma once

#include "resilience/policy.hpp"
#include "spi/capabilities.hpp"

namespace drom {

class Guarded final : private BoundedCall {
 public:
  struct Target {
    std::shared_ptr<AsyncProcessor> steps;
    std::string id;                  // unique in the engine; can hold secrets
    std::string title;               // for errors
    BoundedCall* bounded = nullptr;  // null: each attempt runs `steps` on a copy
    RemoteCall* remote = nullptr;
    bool standard = false;  // the target names no policy
  };

  Guarded(Policy& policy, Target target) : policy_(policy), target_(std::move(target)) {}

  async<> call(Exchange& exchange, Scope& scope);
  Policy& policy() const { return policy_; }
  const Target& target() const { return target_; }

 private:
  async<> attempt(Exchange& exchange, Scope& scope, Attempt& attempt) override;
  Error timeout_error(milliseconds timeout) const;

  Policy& policy_;
  Target target_;
};

}  // namespace drom
