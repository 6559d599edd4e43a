// Waits for the copies that one exchange leaves in groups and queues in memory, where no route loop
// does so. Event loop thread only.
#pragma once

#include "spi/load/holders.hpp"

namespace drom {

class AwaitedCopies final : public HoldSource {
 public:
  // Call it before the exchange runs. `holders` outlives this object.
  AwaitedCopies(Exchange& exchange, Holders& holders) : holders_(holders) {
    attach(exchange, hold_);
    exchange.redeliverable = true;
  }
  ~AwaitedCopies() override { hold_->settle(false); }
  AwaitedCopies(const AwaitedCopies&) = delete;
  AwaitedCopies& operator=(const AwaitedCopies&) = delete;

  // After its steps. Fails the exchange if a copy fails, or has to return because the engine stops.
  async<> wait(Exchange& exchange, Clock& clock) {
    constexpr milliseconds kLookAgain{200};
    hold_->release();
    while (hold_->claimed() && !hold_->error()) {
      if (exchange.failed() || (holders_.engine_stops && !holders_.works_for(this))) {
        hold_->fail(returned_error());
        holders_.return_stale();
      } else {
        co_await ended_.wait(clock, kLookAgain);
      }
    }
    if (hold_->error() && !exchange.failed()) exchange.fail(*hold_->error());
    for (const AckHold::Sequel& sequel : hold_->take_sequels()) co_await sequel(!hold_->error());
  }

  void ended(uint64_t) override { ended_.ring_all(); }
  void moved(int) override {}
  void keep_order() override {}

 private:
  Holders& holders_;
  WaitList ended_;
  std::shared_ptr<AckHold> hold_ = std::make_shared<AckHold>(*this, 0);
};

}  // namespace drom
