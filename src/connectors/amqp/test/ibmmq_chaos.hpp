// ibmmq: on its mock, for a chaos campaign.
#pragma once

#include "chaos/mock_broker.hpp"

namespace drom::chaos {

class IbmMq final : public MockBroker {
 public:
  IbmMq() : MockBroker("DROM_TEST_IBMMQ") {}
  std::string name() const override { return "ibmmq"; }
  std::string sink() const override {
    return "uri: ibmmq:chaos?sendTimeout=2s&brokerUrl=RAW(amqp://127.0.0.1:{{broker}}"
           "?transport.connectTimeout=1000&amqp.idleTimeout=4000)";
  }
  std::string source() const override { return sink() + "&redeliveryDelay=50ms"; }
};

}  // namespace drom::chaos
