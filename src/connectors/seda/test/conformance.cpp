#include "conformance/connectors/connector.hpp"

namespace drom::conformance {
namespace {

class Seda : public Connector {
 public:
  std::string name() const override { return "seda"; }
  Features features() const override { return {.bytes = true, .holds_up = true}; }
  std::string source(const std::string& queue) const override { return name() + ":" + queue; }
  std::string sink(const std::string& queue) const override {
    return name() + ":" + queue + "?blockWhenFull=true";
  }
};

class Vm final : public Seda {
 public:
  std::string name() const override { return "vm"; }
};

}  // namespace

void register_seda(Connectors& all) {
  all.add<Seda>("seda");
  all.add<Vm>("vm");
}

}  // namespace drom::conformance
