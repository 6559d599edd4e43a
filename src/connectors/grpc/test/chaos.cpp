// The relays call gateway.py, which calls the gRPC server of one of the engines.
#include <cstdlib>
#include <fstream>

#include "chaos/broker.hpp"
#include "chaos/http_io.hpp"

namespace drom::chaos {
namespace {

std::string setting(const std::string& suffix) {
  const char* const text = std::getenv(("DROM_TEST_GRPC" + suffix).c_str());
  return text ? text : "";
}

class Grpc final : public Broker {
 public:
  Grpc() : Broker("DROM_TEST_GRPC_PID") {}

  std::string name() const override { return "grpc"; }
  uint16_t port() const override { return static_cast<uint16_t>(std::stoi(setting(""))); }
  void create() override { const std::ofstream emptied(setting("_RECORD")); }
  bool answers() override { return Socket::connect(port(), milliseconds(500)).valid(); }

  std::vector<Delivered> delivered() override {
    std::vector<Delivered> out;
    std::ifstream record(setting("_RECORD"));
    int64_t at = 0;
    for (std::string seq, payload; std::getline(record >> at >> seq, payload);)
      out.emplace_back(delivered_of(payload, seq)).at_ns = at;
    return out;
  }

  std::string sink() const override { return uri("{{broker}}") + "&method=Put&deadline=1s"; }
  // Engine N listens N ports above the gateway, whose port ends in 0.
  std::string source() const override { return uri(std::to_string(port() / 10) + "{{engine}}"); }
  milliseconds confirm_timeout() const override { return std::chrono::seconds(1); }

 private:
  static std::string uri(const std::string& port) {
    return "uri: grpc:127.0.0.1:" + port + "/shop.Texts?protoFile=" + setting("_PROTO");
  }
};

}  // namespace

void register_grpc(Brokers& all) {
  all["grpc"] = [] { return std::make_unique<Grpc>(); };
}

}  // namespace drom::chaos
