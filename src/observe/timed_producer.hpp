// A producer that records how long its sends take. Steps get their producers wrapped in this, so
// that sends after a commit, from an outbox and to a dead letter channel count as well. Shard
// thread only.
#pragma once

#include "observe/durations.hpp"
#include "spi/forwarding.hpp"

namespace drom {

class TimedProducer final : public ForwardingProducer {
 public:
  // `took` outlives the producer.
  TimedProducer(std::shared_ptr<Producer> inner, Durations& took)
      : ForwardingProducer(std::move(inner)), took_(took) {}

  async<> run(Batch& batch, Scope& scope) override;

 private:
  Durations& took_;
};

}  // namespace drom
