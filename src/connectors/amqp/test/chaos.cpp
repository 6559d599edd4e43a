#include "chaos/broker.hpp"
#include "connectors/amqp/test/bare_proton.hpp"
#include "connectors/amqp/test/ibmmq_chaos.hpp"

namespace drom::chaos {
namespace {

std::string text_at(pn_data_t* data) {
  switch (pn_data_type(data)) {
    case PN_INT: return std::to_string(pn_data_get_int(data));
    case PN_LONG: return std::to_string(pn_data_get_long(data));
    default: return {pn_data_get_bytes(data).start, pn_data_get_bytes(data).size};
  }
}

pn_data_t* first(pn_data_t* data) {
  pn_data_rewind(data);
  pn_data_next(data);
  return data;
}

std::string entry(pn_data_t* map, const std::string& key) {
  pn_data_enter(first(map));
  while (pn_data_next(map)) {
    const bool found = text_at(map) == key;
    pn_data_next(map);
    if (found) return text_at(map);
  }
  return "";
}

// The address `chaos` has two queues (Artemis.java): one for the consumer, one for the judge.
class Artemis final : public Broker {
 public:
  Artemis() : Broker("DROM_TEST_AMQP_PID") {}
  std::string name() const override { return "amqp"; }
  uint16_t port() const override { return testing::artemis_port(); }
  void create() override {}

  bool answers() override {
    try {
      testing::BareProton().close();
      return true;
    } catch (const std::runtime_error&) {
      return false;
    }
  }

  std::vector<Delivered> delivered() override {
    const nanoseconds wall = std::chrono::system_clock::now().time_since_epoch();
    const int64_t offset_ns = now_ns() - wall.count();
    testing::BareProton client;
    pn_message_t* const message = client.message();
    std::vector<Delivered> out;
    client.drain(client.receiver("chaos::audit", "topic"), [&] {
      out.push_back(delivered_of(text_at(first(pn_message_body(message))),
                                 entry(pn_message_properties(message), "seq")));
      const int64_t at_ms =
          std::stoll(entry(pn_message_annotations(message), "x-opt-ingress-time"));
      out.back().at_ns = (at_ms + 1) * 1'000'000 + offset_ns;
    });
    client.close();
    return out;
  }

  std::string sink() const override {
    return "uri: amqp:topic:chaos\n            " + parameters("sendTimeout: 2s");
  }
  std::string source() const override {
    return "uri: amqp:topic:chaos::apply\n      " +
           parameters("redeliveryDelay: 20ms, maximumDeliveries: 0");
  }
  milliseconds confirm_timeout() const override { return std::chrono::seconds(2); }

 private:
  static std::string parameters(const std::string& more) {
    return "parameters: { brokerUrl: \"amqp://127.0.0.1:{{broker}}?transport.connectTimeout=1000&amqp.idleTimeout=4000\", " +
           more + " }";
  }
};

}  // namespace

void register_amqp(Brokers& all) {
  all["ibmmq"] = [] { return std::make_unique<IbmMq>(); };
  all["amqp"] = [] { return std::make_unique<Artemis>(); };
}

}  // namespace drom::chaos
