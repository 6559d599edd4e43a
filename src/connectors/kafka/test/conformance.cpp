#include "conformance/connectors/proxied.hpp"
#include "connectors/kafka/test/kafka_admin.hpp"

namespace drom::conformance {
namespace {

class Kafka : public OnServer {
 public:
  Kafka() : OnServer("DROM_TEST_KAFKA", "DROM_TEST_KAFKA_PIDFILE") {}
  std::string name() const override { return "kafka"; }
  Features features() const override {
    Features out = OnServer::features();
    out.again_in_order = true;
    out.gives_up = false;  // a record is never skipped
    return out;
  }
  void create(const std::string& queue) override {
    proxy_ = std::make_unique<chaos::FaultProxy>(port_in("DROM_TEST_KAFKA_BEHIND"),
                                                 port_in("DROM_TEST_KAFKA_PROXY"));
    testing::make_kafka_topic(std::getenv("DROM_TEST_KAFKA"), queue, features().spreads ? 8 : 1,
                              {{"max.message.bytes", "16000000"}});
  }
  void prepare(Routes& routes, const std::string&) override {
    routes.bean("cluster", "drom.kafka",
                {{"brokers", std::getenv("DROM_TEST_KAFKA_PROXY")},
                 {"maxRequestSize", "16MB"},
                 {"reconnectBackoffMaxMs", "500ms"},
                 {"messageTimeoutMs", "20s"},
                 {"sessionTimeoutMs", "6s"},
                 {"heartbeatIntervalMs", "500ms"}});
  }
  std::string source(const std::string& queue) const override {
    return "kafka:" + queue + "?groupId=" + queue + "&autoOffsetReset=earliest&window=100&" +
           (is_limited(queue) ? "retryBackoffMs=1ms"
                              : "retryBackoffMs=50ms&retryBackoffMaxMs=200ms");
  }
  std::string sink(const std::string& queue) const override {
    return "kafka:" + queue + "?key=${header.key ?: null}&lingerMs=0ms";
  }
};

class KafkaOnThreads final : public Kafka {
 public:
  Features features() const override {
    return {.keeps = true,
            .again = true,
            .again_in_order = true,
            .retries = true,
            .spreads = true,
            .rebalances = true};
  }
  std::string source(const std::string& queue) const override {
    return Kafka::source(queue) + "&consumersCount=4";
  }
};

}  // namespace

void register_kafka(Connectors& all) {
  all.add<Kafka>("kafka");
  all.add<KafkaOnThreads>("kafka_threads");
}

}  // namespace drom::conformance
