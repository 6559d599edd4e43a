// A producer in the place of one that leaves the process. It waits for commits, names its calls and
// takes policies as that one does, but never opens or runs it. Event loop thread only.
#pragma once

#include "testing/mock_reply.hpp"

namespace drom {

// It is a BoundedCall so that no caller finds the real one behind it.
class StandInProducer : public ForwardingProducer, public BoundedCall {
 public:
  using ForwardingProducer::ForwardingProducer;

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch)
      if (exchange.running()) co_await send(exchange, scope, nullptr);
  }
  async<> attempt(Exchange& exchange, Scope& scope, Attempt& attempt) override {
    const auto* const remote = interface_of<RemoteCall>(wrapped());
    attempt.repeatable = remote && remote->repeatable(exchange);
    if (attempt.number > 1) text_test::MockReply::forget_failure(exchange);
    co_await send(exchange, scope, &attempt);
    attempt.sent = !exchange.failed() || exchange.error->kind != ErrorKind::not_connected;
  }
  bool takes_streams() const override { return false; }
  async<Result<void>> open() override { co_return Result<void>(); }
  async<> close() override { co_return; }

 protected:
  // `attempt` is null without a resilience policy.
  virtual async<> send(Exchange& exchange, Scope& scope, Attempt* attempt) = 0;
};

}  // namespace drom
