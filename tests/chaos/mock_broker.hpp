// A mock of tests/system/amqp_peer as the broker of a campaign. It lists what it has received in a
// file beside that of its process id.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "chaos/broker.hpp"
#include "chaos/http_io.hpp"

namespace drom::chaos {

class MockBroker : public Broker {
 public:
  // The variable holds "host:port".
  explicit MockBroker(const std::string& variable)
      : Broker((variable + "_PID").c_str()),
        address_(std::getenv(variable.c_str())),
        audit_(std::filesystem::path(std::getenv((variable + "_PID").c_str()))
                   .replace_filename("audit")) {}

  uint16_t port() const override {
    return static_cast<uint16_t>(std::stoi(address_.substr(address_.rfind(':') + 1)));
  }
  bool answers() override { return Socket::connect(port(), milliseconds(500)).valid(); }
  void create() override {}  // every queue exists
  milliseconds confirm_timeout() const override { return std::chrono::seconds(2); }

  std::vector<Delivered> delivered() override {
    std::vector<Delivered> out;
    std::ifstream lines(audit_);
    int64_t at_ns = 0;
    for (std::string seq, payload; lines >> at_ns >> seq && std::getline(lines, payload);)
      out.emplace_back(delivered_of(payload, seq)).at_ns = at_ns;
    return out;
  }

 private:
  std::string address_;
  std::filesystem::path audit_;
};

}  // namespace drom::chaos
