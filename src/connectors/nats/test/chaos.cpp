#include <nats/nats.h>

#include <cstdlib>
#include <stdexcept>

#include "chaos/broker.hpp"

namespace drom::chaos {
namespace {

// The library's own JetStream client, which the connector does not use.
struct NatsSession {
  explicit NatsSession(const char* address) {
    if (natsConnection_ConnectTo(&connection, address) == NATS_OK)
      natsConnection_JetStream(&js, connection, nullptr);
  }
  NatsSession(const NatsSession&) = delete;
  NatsSession& operator=(const NatsSession&) = delete;
  ~NatsSession() {
    jsCtx_Destroy(js);
    natsConnection_Destroy(connection);
  }

  natsConnection* connection = nullptr;
  jsCtx* js = nullptr;  // null after a failure
};

std::string header_of(natsMsg* message, const char* name) {
  const char* value = nullptr;
  return natsMsgHeader_Get(message, name, &value) == NATS_OK ? value : "";
}

class Nats final : public Broker {
 public:
  Nats() : Broker("DROM_TEST_NATS_PID") {}
  std::string name() const override { return "nats"; }
  uint16_t port() const override {
    return static_cast<uint16_t>(std::stoi(address_.substr(address_.rfind(':') + 1)));
  }
  bool answers() override { return NatsSession(address_.c_str()).js != nullptr; }
  void create() override {
    const NatsSession session(address_.c_str());
    if (!session.js) throw std::runtime_error("NATS does not answer");
    js_DeleteStream(session.js, "chaos", nullptr, nullptr);  // fails if there is none
    jsStreamConfig config;
    jsStreamConfig_Init(&config);
    config.Name = "chaos";
    if (js_AddStream(nullptr, session.js, &config, nullptr, nullptr) != NATS_OK)
      throw std::runtime_error("the stream cannot be created");
  }

  // Acknowledged messages stay in the stream.
  std::vector<Delivered> delivered() override {
    const NatsSession session(address_.c_str());
    jsStreamInfo* info = nullptr;
    if (js_GetStreamInfo(&info, session.js, "chaos", nullptr, nullptr) != NATS_OK)
      throw std::runtime_error("the stream cannot be read");
    const uint64_t last = info->State.LastSeq;
    jsStreamInfo_Destroy(info);
    const std::chrono::nanoseconds wall = std::chrono::system_clock::now().time_since_epoch();
    const int64_t epoch_ns = now_ns() - wall.count();
    std::vector<Delivered> out;
    for (uint64_t sequence = 1; sequence <= last; ++sequence) {
      natsMsg* message = nullptr;
      if (js_GetMsg(&message, session.js, "chaos", sequence, nullptr, nullptr) != NATS_OK)
        throw std::runtime_error("the stream lacks message " + std::to_string(sequence));
      const std::string_view body(natsMsg_GetData(message),
                                  static_cast<size_t>(natsMsg_GetDataLength(message)));
      Delivered& one = out.emplace_back(delivered_of(body, header_of(message, "seq")));
      if (header_of(message, "drom.key") != one.key) one.key = "the key differs from " + one.key;
      one.at_ns = epoch_ns + natsMsg_GetTime(message);
      natsMsg_Destroy(message);
    }
    return out;
  }

  std::string sink() const override {
    return "uri: nats:chaos?servers=127.0.0.1:{{broker}}&jetstreamEnabled=true"
           "&requestTimeout=1s&connectionTimeout=1s";
  }
  // The timeout, and then a ping.
  milliseconds confirm_timeout() const override { return std::chrono::seconds(2); }
  std::string source() const override {
    return sink() + "&durableName=apply&ackWait=1s&nackWait=50ms&pullFetchTimeout=200ms";
  }

 private:
  std::string address_ = std::getenv("DROM_TEST_NATS");
};

}  // namespace

void register_nats(Brokers& all) {
  all["nats"] = [] { return std::make_unique<Nats>(); };
}

}  // namespace drom::chaos
