#include "otel/span_exporter.hpp"

#include <gtest/gtest.h>

#include "support/scripted_server.hpp"

namespace drom::otel {
namespace {

using std::chrono::seconds;

std::string reply(int status, const std::string& headers = "", const std::string& body = "") {
  return "HTTP/1.1 " + std::to_string(status) + " X\r\n" + headers +
         "Content-Type: application/x-protobuf\r\nContent-Length: " + std::to_string(body.size()) +
         "\r\n\r\n" + body;
}

class SpanExporting : public ::testing::Test {
 protected:
  ~SpanExporting() override { stop(); }

  // The collector gives these answers, and then none.
  void start(std::vector<std::string> answers) {
    server.script = std::move(answers);
    settings.traces.emplace().url = {{false, "127.0.0.1", server.port()}, "/v1/traces"};
    settings.traces->headers = {{"Authorization", "Bearer hunter2"}};
    exporter = std::make_unique<SpanExporter>(harness.shard(), settings, properties);
    exporter->start();
  }
  void stop() {
    if (!std::exchange(stopped, true)) harness.spawn(exporter->stop(seconds(2)));
    pass(seconds(3));
    server.stop();
    harness.settle();
  }
  void end_spans(size_t count, bool sampled = true) {
    for (size_t i = 0; i < count; ++i)
      exporter->ended(place, exchange, {.context = {.id = i + 1, .sampled = sampled}});
  }
  void pass(milliseconds time) {
    for (; time.count() > 0; time -= milliseconds(100)) harness.advance(milliseconds(100));
  }
  // Exported, queued; dropped by a full queue, refused, undelivered.
  std::vector<double> counts() const {
    Samples samples;
    exporter->read(samples);
    std::vector<double> out;
    for (const std::string name : {"exported_total", "queued", "dropped_total"})
      for (const Samples::Sample& one : samples.named("drom_otel_spans_" + name))
        out.push_back(one.value);
    return out;
  }
  using Counts = std::vector<double>;

  drom::testing::Harness harness;
  drom::testing::ScriptedServer server{harness, {}};
  EngineProperties properties{nullptr, &harness.registry()};
  Settings settings{.traces = {},
                    .metrics = {},
                    .resource = {},
                    .sampler = {},
                    .limits = {},
                    .queue = {.spans = 20, .batch_spans = 5},
                    .warnings = {}};
  StepPlace place{.route = "r", .name = "split", .traits = {.has_span = true}};
  Exchange exchange;
  std::unique_ptr<SpanExporter> exporter;
  bool stopped = false;
};

TEST_F(SpanExporting, AFullBatchGoesAtOnceAndTheRestAfterTheDelay) {
  start({reply(200), reply(200)});
  end_spans(7);
  end_spans(9, false);
  pass(seconds(1));
  EXPECT_EQ(counts(), (Counts{5, 2, 0, 0, 0}));
  pass(seconds(60));
  EXPECT_EQ(counts(), (Counts{7, 0, 0, 0, 0}));
  EXPECT_EQ(server.requests.size(), 2U);
  EXPECT_TRUE(harness.captured.lines.empty());
}

TEST_F(SpanExporting, TheStopSendsWhatIsQueued) {
  start({reply(200)});
  end_spans(2);
  stop();
  EXPECT_EQ(counts(), (Counts{2, 0, 0, 0, 0}));
}

TEST_F(SpanExporting, OverloadAndBrokenConnectionsAreRepeated) {
  start({reply(429), reply(502), "", reply(504), reply(200)});
  end_spans(5);
  pass(seconds(20));
  EXPECT_EQ(counts(), (Counts{5, 0, 0, 0, 0}));
  EXPECT_EQ(server.requests.back(), server.requests.front());
  EXPECT_EQ(harness.captured.lines.size(), 2U);  // the first failure and the recovery
}

TEST_F(SpanExporting, RetryAfterHoldsBackAllRequests) {
  start({reply(503, "Retry-After: 20\r\n"), reply(200), reply(200)});
  end_spans(5);
  pass(seconds(1));
  end_spans(5);
  pass(seconds(18));
  EXPECT_EQ(server.requests.size(), 1U);
  pass(seconds(3));
  EXPECT_EQ(counts(), (Counts{10, 0, 0, 0, 0}));
}

TEST_F(SpanExporting, RefusalsAreNotRepeated) {
  std::string partial;
  WireWriter out(partial);
  const size_t begin = out.open(1);
  out.integer(1, 2);
  out.bytes(2, "too old for hunter2");
  out.close(begin);
  start({reply(200, "", partial), reply(500), reply(400), reply(408)});
  end_spans(20);
  pass(seconds(40));
  EXPECT_EQ(server.requests.size(), 4U);
  EXPECT_EQ(counts(), (Counts{3, 0, 0, 17, 0}));
  EXPECT_TRUE(harness.captured.contains("the collector has rejected 2"));
  EXPECT_FALSE(harness.captured.contains("hunter2"));
}

TEST_F(SpanExporting, ASilentCollectorCostsABoundedQueueAndAShortStop) {
  start({});
  for (int second = 0; second < 10; ++second) {
    end_spans(100);
    pass(seconds(1));
  }
  EXPECT_EQ(counts(), (Counts{0, 40, 960, 0, 0}));  // the queue, and four requests
  stop();
  EXPECT_EQ(counts(), (Counts{0, 0, 960, 0, 40}));
  EXPECT_TRUE(harness.captured.contains("960 by a full queue, 0 refused, 40 not delivered"));
  EXPECT_LE(harness.captured.lines.size(), 3U);
}

TEST_F(SpanExporting, AnAbsentCollectorLosesABatchAfterTheExportTimeout) {
  start({});
  server.stop();
  end_spans(5);
  pass(seconds(31));
  EXPECT_EQ(counts(), (Counts{0, 0, 0, 0, 5}));
}

TEST_F(SpanExporting, LargeSpansFillTheQueueByTheirBytes) {
  settings.queue = {.spans = 1000, .batch_spans = 1000};
  settings.limits.value_characters = 1 << 20;
  exchange.key.assign(1 << 20, 'k');
  start({});
  server.stop();
  end_spans(30);
  EXPECT_EQ(counts(), (Counts{0, 16, 14, 0, 0}));
}

}  // namespace
}  // namespace drom::otel
