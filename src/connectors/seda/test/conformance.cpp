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

class Durable final : public Connector {
 public:
  std::string name() const override { return "seda"; }
  Features features() const override {
    return {
        .again = true, .again_in_order = true, .bytes = true, .retries = true, .gives_up = true};
  }
  void prepare(Routes& routes, const std::string&) override {
    routes.bean("db", "drom.sqlite", {{"file", ":memory:"}});
  }
  std::string source(const std::string& queue) const override {
    return "seda:" + queue + "?durable=true&recoveryInterval=" +
           (is_limited(queue) ? "1&maximumRedeliveries=1" : "50");
  }
  std::string sink(const std::string& queue) const override {
    return "seda:" + queue + "?durable=true&key=${header.key ?: null}";
  }
};

}  // namespace

void register_seda(Connectors& all) {
  all.add<Seda>("seda");
  all.add<Durable>("seda_durable");
  all.add<Vm>("vm");
}

}  // namespace drom::conformance
