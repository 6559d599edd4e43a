#include "conformance/connectors/proxied.hpp"

namespace drom::conformance {
namespace {

class Http : public Proxied {
 public:
  std::string name() const override { return "http"; }
  Features features() const override {
    return {.again = true, .unicode_headers = false, .holds_up = true, .cuttable = true};
  }
  void create(const std::string&) override { proxy_ = std::make_unique<chaos::FaultProxy>(port_); }
  std::vector<std::pair<std::string, std::string>> properties() const override {
    return {{"drom.http.host", "127.0.0.1"}, {"drom.http.port", std::to_string(port_)}};
  }
  std::string source(const std::string& queue) const override {
    return "platform-http:/" + queue + "?maxBodySize=16MB";
  }
  std::string sink(const std::string& queue) const override {
    return "http://127.0.0.1:" + std::to_string(proxy_->port()) + "/" + queue +
           "?httpMethod=POST&responseTimeout=30s&maxResponseSize=16MB";
  }

 private:
  uint16_t port_ = chaos::free_port();
};

class HttpOnThreads final : public Http {
 public:
  Features features() const override {
    return {.again = true, .unicode_headers = false, .cuttable = true, .spreads = true};
  }
};

}  // namespace

void register_http(Connectors& all) {
  all.add<Http>("http");
  all.add<HttpOnThreads>("http_threads");
}

}  // namespace drom::conformance
