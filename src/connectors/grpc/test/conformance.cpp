#include "conformance/connectors/proxied.hpp"

namespace drom::conformance {
namespace {

class Grpc final : public Proxied {
 public:
  std::string name() const override { return "grpc"; }
  Features features() const override {
    return {.again = true, .unicode_headers = false, .holds_up = true, .cuttable = true};
  }
  void create(const std::string&) override { proxy_ = std::make_unique<chaos::FaultProxy>(port_); }
  std::vector<std::pair<std::string, std::string>> properties() const override {
    return {
        {"camel.component.grpc.protoFile", DROM_SOURCE_DIR "/src/connectors/grpc/test/shop.proto"}};
  }
  std::string source(const std::string&) const override {
    return "grpc:127.0.0.1:" + std::to_string(port_) +
           "/shop.Texts?maxMessageSize=16MB&queueSize=4000";
  }
  std::string sink(const std::string&) const override {
    return "grpc:127.0.0.1:" + std::to_string(proxy_->port()) + "/shop.Texts?method=Put";
  }

 private:
  uint16_t port_ = chaos::free_port();
};

}  // namespace

void register_grpc(Connectors& all) { all.add<Grpc>("grpc"); }

}  // namespace drom::conformance
