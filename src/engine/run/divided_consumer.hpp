// One of several consumers of a route, each on its own shard. Together they run as many exchanges at
// once as a single one would. Event loop thread only.
#pragma once

#include "rt/crew.hpp"
#include "spi/forwarding.hpp"

namespace drom {

class DividedConsumer final : public ForwardingConsumer {
 public:
  DividedConsumer(std::unique_ptr<Consumer> consumer, ShardShare share)
      : ForwardingConsumer(std::move(consumer)), share_(share) {}

  // A source that gives several sizes the same value has one limit for all of them.
  ConsumerTraits traits() const override {
    ConsumerTraits out = inner_->traits();
    const size_t whole = out.in_flight_max;
    for (size_t* const size : {&out.in_flight_max, &out.poll_max, &out.window, &out.together_max})
      if (*size == whole) *size = share_.of(whole);
    return out;
  }

 private:
  ShardShare share_;
};

}  // namespace drom
