#include "conformance/connectors/proxied.hpp"

namespace drom::conformance {
namespace {

class Redis final : public OnServer {
 public:
  Redis() : OnServer("DROM_TEST_REDIS", "DROM_TEST_REDIS_PID") {}
  std::string name() const override { return "redis"; }
  Features features() const override {
    Features out = OnServer::features();
    out.again_in_order = true;
    return out;
  }
  void create(const std::string&) override {
    proxy_ = std::make_unique<chaos::FaultProxy>(port_in("DROM_TEST_REDIS"));
  }
  void prepare(Routes& routes, const std::string&) override {
    routes.bean("cache", "drom.redis", {{"host", "127.0.0.1:" + std::to_string(proxy_->port())}});
  }
  std::string source(const std::string& queue) const override {
    return "redis:default?command=XREADGROUP&group=suite&key=" + queue +
           (is_limited(queue) ? "&requeueDelay=1ms&maxDeliveries=2&deadLetterKey=" + queue + ".dead"
                              : "&requeueDelay=50ms");
  }
  std::string sink(const std::string& queue) const override {
    return "redis:default?command=XADD&messageKey=${header.key ?: null}&key=" + queue;
  }
};

}  // namespace

void register_redis(Connectors& all) { all.add<Redis>("redis"); }

}  // namespace drom::conformance
