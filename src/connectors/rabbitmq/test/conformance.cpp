#include "conformance/connectors/proxied.hpp"

namespace drom::conformance {
namespace {

class Rabbit final : public OnServer {
 public:
  Rabbit() : OnServer("DROM_TEST_RABBITMQ", "DROM_TEST_RABBITMQ_PID") {}
  std::string name() const override { return "rabbitmq"; }
  void create(const std::string&) override {
    proxy_ = std::make_unique<chaos::FaultProxy>(port_in("DROM_TEST_RABBITMQ"));
  }
  void prepare(Routes& routes, const std::string&) override {
    routes.bean("broker", "drom.rabbitmq",
                {{"addresses", "127.0.0.1:" + std::to_string(proxy_->port())}});
  }
  // Both ends declare the queue: a message may be sent before the source is there.
  std::string source(const std::string& queue) const override {
    return "rabbitmq:default?requeueDelay=50ms&queues=" + queue;
  }
  std::string sink(const std::string& queue) const override {
    return "rabbitmq:default?autoDeclareProducer=true&queues=" + queue + "&routingKey=" + queue;
  }
};

}  // namespace

void register_rabbitmq(Connectors& all) { all.add<Rabbit>("rabbitmq"); }

}  // namespace drom::conformance
