#include "conformance/connectors/proxied.hpp"

namespace drom::conformance {
namespace {

class Nats final : public OnServer {
 public:
  Nats() : OnServer("DROM_TEST_NATS", "DROM_TEST_NATS_PID") {}
  std::string name() const override { return "nats"; }
  Features features() const override {
    Features out = OnServer::features();
    out.again_in_order = out.drops_repeats = true;
    return out;
  }
  void create(const std::string&) override {
    proxy_ = std::make_unique<chaos::FaultProxy>(port_in("DROM_TEST_NATS"));
  }
  std::string source(const std::string& queue) const override {
    return uri(queue) + "&durableName=suite&ackWait=2s&" +
           (is_limited(queue) ? "nackWait=1ms&maxDeliver=2&deadLetterSubject=dead." + queue
                              : "nackWait=50ms");
  }
  std::string sink(const std::string& queue) const override {
    return uri(queue) + "&messageKey=${header.key ?: null}";
  }

 private:
  std::string uri(const std::string& queue) const {
    return "nats:" + queue + "?jetstreamEnabled=true&jetstreamName=" + queue +
           "&servers=127.0.0.1:" + std::to_string(proxy_->port());
  }
};

}  // namespace

void register_nats(Connectors& all) { all.add<Nats>("nats"); }

}  // namespace drom::conformance
