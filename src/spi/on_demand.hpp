// A second interface of an Endpoint whose source can be read at any moment. `poll` and `pollEnrich`
// prefer it to the consumer of a route, which follows a schedule or prefetches. Event loop thread.
#pragma once

#include "drom/spi/endpoint.hpp"
#include "rt/wait_list.hpp"

namespace drom {

class OnDemand {
 public:
  virtual ~OnDemand() = default;
  // Its poll() looks once and does not wait for messages. One poll() and one settle() can
  // overlap. Any number of exchanges can be unsettled.
  virtual Result<std::unique_ptr<Consumer>> make_poller() = 0;
  // True if the outcome of a message changes nothing in the source, so nothing waits for it.
  virtual bool only_reads() const { return false; }
  // Rung when a message arrives. Null: the caller looks again after a pause.
  virtual WaitList* arrivals() { return nullptr; }
};

}  // namespace drom
