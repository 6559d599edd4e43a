// A producer behind interceptSendToEndpoint. In a transaction the interceptors run at once, and only
// the send to the target waits for the commit. Event loop thread only.
#pragma once

#include "drom/spi/endpoint.hpp"
#include "spi/wrapper.hpp"

namespace drom {

class InterceptedProducer : public Producer, public Wrapper<Producer> {
 public:
  Producer& target() const { return wrapped(); }
  // Runs the interceptors, with `send` in place of the target.
  virtual async<> run_around(AsyncProcessor& send, Exchange& exchange, Scope& scope) = 0;
};

}  // namespace drom
