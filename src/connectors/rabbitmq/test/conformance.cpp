#include "conformance/connectors/proxied.hpp"

namespace drom::conformance {
namespace {

class Rabbit : public OnServer {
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
    return declared(queue) + (is_limited(queue) ? "&requeueDelay=1ms" : "&requeueDelay=50ms");
  }
  std::string sink(const std::string& queue) const override {
    return declared(queue) + "&autoDeclareProducer=true&routingKey=" + queue;
  }
  std::string given_up(const std::string& queue) const override {
    return "rabbitmq:default?queues=" + queue + ".dead";
  }

 private:
  static std::string declared(const std::string& queue) {
    const std::string plain = "rabbitmq:default?queues=" + queue;
    if (!is_limited(queue)) return plain;
    return plain + "&arg.queue.x-queue-type=quorum&arg.queue.x-delivery-limit=1" +
           "&deadLetterExchange=given-up&deadLetterQueue=" + queue + ".dead";
  }
};

class RabbitOnThreads final : public Rabbit {
 public:
  Features features() const override {
    return {.keeps = true,
            .again = true,
            .retries = true,
            .gives_up = true,
            .in_order = false,
            .spreads = true};
  }
  std::string source(const std::string& queue) const override {
    return Rabbit::source(queue) + "&concurrentConsumers=4";
  }
};

}  // namespace

void register_rabbitmq(Connectors& all) {
  all.add<Rabbit>("rabbitmq");
  all.add<RabbitOnThreads>("rabbitmq_threads");
}

}  // namespace drom::conformance
