// A producer that records how long its sends take. Steps get their producers wrapped in this, so
// that sends after a commit, from an outbox and to a dead letter channel count as well. Shard
// thread only.
#pragma once

#include <memory>

#include "drom/spi/endpoint.hpp"
#include "observe/durations.hpp"
#include "spi/wrapper.hpp"

namespace drom {

class TimedProducer final : public Producer, public Wrapper<Producer> {
 public:
  // `took` outlives the producer.
  TimedProducer(std::shared_ptr<Producer> inner, Durations& took)
      : inner_(std::move(inner)), took_(took) {}

  Producer& wrapped() const override { return *inner_; }

  async<> run(Batch& batch, Scope& scope) override;
  // Must forward every virtual function of Producer, because steps only see this wrapper.
  async<Result<void>> open() override { return inner_->open(); }
  async<> close() override { return inner_->close(); }
  std::string data_source() const override { return inner_->data_source(); }
  bool defers_in_transaction() const override { return inner_->defers_in_transaction(); }
  bool defers_when_in_only() const override { return inner_->defers_when_in_only(); }
  bool takes_batches() const override { return inner_->takes_batches(); }
  bool pipelines() const override { return inner_->pipelines(); }
  bool takes_streams() const override { return inner_->takes_streams(); }

 private:
  std::shared_ptr<Producer> inner_;
  Durations& took_;
};

}  // namespace drom
