// How fast a route forwards 100,000 messages of 200 B from one JetStream stream to another, each
// confirmed with an id before it is acknowledged, against a pipelined libnats loop with the same
// window. Promise: 70 % of the bare loop.
#ifdef DROM_NATS
#include <nats/nats.h>

#include <cstdlib>
#include <span>

#include "bare/stores.hpp"
#include "bare/verdict.hpp"
#include "observe/counters.hpp"

namespace drom::bench {
namespace {

constexpr int kWindow = 1000;

void must(natsStatus status, const char* what) {
  check(status == NATS_OK, what, natsStatus_GetText(status));
}

class Bare {
 public:
  explicit Bare(const char* address) {
    must(natsConnection_ConnectTo(&connection_, address), "connecting");
    must(natsConnection_JetStream(&js_, connection_, nullptr), "JetStream");
  }
  Bare(const Bare&) = delete;
  Bare& operator=(const Bare&) = delete;
  ~Bare() {
    jsCtx_Destroy(js_);
    natsConnection_Destroy(connection_);
  }

  void fill(size_t count) {
    for (const char* const name : {"in", "out"}) {
      jsStreamConfig config;
      jsStreamConfig_Init(&config);
      config.Name = name;
      must(js_AddStream(nullptr, js_, &config, nullptr, nullptr), "creating a stream");
    }
    jsConsumerConfig consumer;
    jsConsumerConfig_Init(&consumer);
    consumer.Durable = "bench";
    consumer.AckPolicy = js_AckExplicit;
    consumer.FilterSubject = "in";
    consumer.MaxAckPending = -1;
    must(js_AddConsumer(nullptr, js_, "in", &consumer, nullptr, nullptr), "creating the consumer");
    const std::string body(200, 'x');
    for (size_t i = 1; i <= count; ++i) {
      must(js_PublishAsync(js_, "in", body.data(), 200, nullptr), "filling");
      if (i % kWindow == 0 || i == count) must(js_PublishAsyncComplete(js_, nullptr), "filling");
    }
  }

  // Two round trips for each window. Nothing waits for the acknowledgements but the end.
  double forward(size_t count) {
    natsSubscription* pulls = nullptr;
    const auto start = std::chrono::steady_clock::now();
    must(js_PullSubscribe(&pulls, js_, "in", "bench", nullptr, nullptr, nullptr), "subscribing");
    for (size_t done = 0; done < count;) {
      natsMsgList window{};
      const auto wanted = static_cast<int>(std::min<size_t>(kWindow, count - done));
      must(natsSubscription_Fetch(&window, pulls, wanted, 10'000, nullptr), "fetching");
      const std::span messages(window.Msgs, static_cast<size_t>(window.Count));
      for (natsMsg* const message : messages) {
        const std::string id = std::to_string(++done);
        jsPubOptions options;
        jsPubOptions_Init(&options);
        options.MsgId = id.c_str();
        must(js_PublishAsync(js_, "out", natsMsg_GetData(message), natsMsg_GetDataLength(message),
                             &options),
             "publishing");
      }
      must(js_PublishAsyncComplete(js_, nullptr), "confirming");
      for (natsMsg* const message : messages) must(natsMsg_Ack(message, nullptr), "acknowledging");
      natsMsgList_Destroy(&window);
    }
    must(natsConnection_Flush(connection_), "flushing");
    const double out = static_cast<double>(count) / seconds_since(start);
    natsSubscription_Destroy(pulls);
    return out;
  }

  void check_and_clear(size_t count) {
    jsStreamInfo* stream = nullptr;
    must(js_GetStreamInfo(&stream, js_, "out", nullptr, nullptr), "counting");
    check(stream->State.Msgs == count, "not every message has arrived once");
    jsStreamInfo_Destroy(stream);
    int64_t pending = 1;
    for (int tries = 0; pending > 0 && tries < 1000; ++tries) {
      jsConsumerInfo* consumer = nullptr;
      must(js_GetConsumerInfo(&consumer, js_, "in", "bench", nullptr, nullptr), "counting");
      pending = consumer->NumAckPending;
      jsConsumerInfo_Destroy(consumer);
    }
    check(pending == 0, "not every message is acknowledged");
    for (const char* const name : {"in", "out"})
      must(js_DeleteStream(js_, name, nullptr, nullptr), "deleting a stream");
  }

 private:
  natsConnection* connection_ = nullptr;
  jsCtx* js_ = nullptr;
};

double with_engine(const std::string& address, size_t count) {
  App app;
  const std::string options = "?jetstreamEnabled=true&servers=" + address;
  app.routes()
      .from("nats:in" + options + "&durableName=bench&pullBatchSize=" + std::to_string(kWindow))
      .route_id("forward")
      .to("nats:out" + options);
  Engine& engine = app.engine();
  const bool built = app.build();
  check(built, "the route", engine.diagnostics().render());
  const auto start = std::chrono::steady_clock::now();
  check(engine.start_now().ok(), "start");
  const RouteCounters& route = engine.counters().routes().at("forward");
  engine.drive_until([&] { return route.completed >= count; }, std::chrono::minutes(10));
  const double out = static_cast<double>(count) / seconds_since(start);
  engine.stop_now();
  return out;
}

bool bench() {
  const char* const address = std::getenv("DROM_TEST_NATS");
  check(address, "DROM_TEST_NATS is not set");
  const size_t count = scaled(100'000);
  Bare bare(address);
  Race race;
  for (size_t round = 0; round < rounds(); ++round) {
    bare.fill(count);
    race.bare.push_back(bare.forward(count));
    bare.check_and_clear(count);
    bare.fill(count);
    race.engine.push_back(with_engine(address, count));
    bare.check_and_clear(count);
  }
  return race.report("forward NATS", "messages/s", 0.7);
}

}  // namespace
}  // namespace drom::bench

int main() { return drom::bench::verdict(drom::bench::bench()); }
#else
int main() { return 0; }
#endif
