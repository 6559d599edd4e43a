#include "conformance/connectors/connector.hpp"

namespace drom::conformance {
namespace {

class Seda final : public Connector {
 public:
  std::string name() const override { return "seda"; }
  Features features() const override { return {.bytes = true, .holds_up = true}; }
  std::string source(const std::string& queue) const override { return "seda:" + queue; }
  std::string sink(const std::string& queue) const override {
    return "seda:" + queue + "?blockWhenFull=true";
  }
};

}  // namespace

void register_seda(Connectors& all) { all.add<Seda>("seda"); }

}  // namespace drom::conformance
