#include "chaos/mock_broker.hpp"

namespace drom::chaos {
namespace {

class ServiceBus final : public MockBroker {
 public:
  ServiceBus() : MockBroker("DROM_TEST_AZURE_SERVICEBUS") {}
  std::string name() const override { return "azure_servicebus"; }
  std::string sink() const override {
    return "uri: azure-servicebus:chaos?connectionString=RAW(Endpoint=sb://127.0.0.1:{{broker}};"
           "SharedAccessKeyName=all;SharedAccessKey=bW9jaytrZXk+/w==;UseDevelopmentEmulator=true)"
           "&sessionEnabled=true&tryTimeout=2s";
  }
  std::string source() const override {
    return sink() +
           "&maxConcurrentCalls=8&prefetchCount=8&sessionIdleTimeout=20ms&requeueDelay=10ms";
  }
};

}  // namespace

void register_azure_servicebus(Brokers& all) {
  all["azure_servicebus"] = [] { return std::make_unique<ServiceBus>(); };
}

}  // namespace drom::chaos
