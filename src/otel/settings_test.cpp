#include "otel/settings.hpp"

#include <gtest/gtest.h>

#include "support/harness.hpp"

namespace drom::otel {
namespace {

using Variables = std::map<std::string, std::string>;

Settings settings_of(const Variables& variables) {
  drom::testing::Harness harness;
  for (const auto& [name, value] : variables) harness.environment_map["OTEL_" + name] = value;
  return read_settings(harness, "node-1");
}

Settings with_endpoint(Variables variables) {
  variables.emplace("EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:9");
  return settings_of(variables);
}

TEST(OtelSettings, NothingIsExportedWithoutAnEndpoint) {
  for (const Settings& off : {settings_of({}), settings_of({{"SERVICE_NAME", "shop"}}),
                              settings_of({{"EXPORTER_OTLP_ENDPOINT", " "}}),
                              with_endpoint({{"SDK_DISABLED", "TRUE"}})}) {
    EXPECT_FALSE(off.traces || off.metrics);
    EXPECT_TRUE(off.warnings.empty());
  }
  const Settings asked = settings_of({{"TRACES_EXPORTER", "otlp"}});
  EXPECT_FALSE(asked.traces);
  EXPECT_EQ(asked.warnings.size(), 1U);
}

TEST(OtelSettings, OnlyTheGeneralEndpointGetsAPath) {
  for (const auto& [given, path] : Variables{{"", "/v1/traces"},
                                             {"/", "/v1/traces"},
                                             {"/otlp", "/otlp/v1/traces"},
                                             {"/otlp/", "/otlp/v1/traces"},
                                             {"/a?key=b", "/a/v1/traces?key=b"}})
    EXPECT_EQ(settings_of({{"EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:9" + given}})
                  .traces.value()
                  .url.path,
              path);
  const Settings own = with_endpoint({{"EXPORTER_OTLP_TRACES_ENDPOINT", "https://127.0.0.1?k=v"}});
  EXPECT_EQ(own.traces.value().shown(), "https://127.0.0.1/");
  EXPECT_EQ(own.metrics.value().shown(), "http://127.0.0.1:9/v1/metrics");
  EXPECT_FALSE(settings_of({{"EXPORTER_OTLP_TRACES_ENDPOINT", "http://127.0.0.1:9"}}).metrics);
}

TEST(OtelSettings, ASignalCanBeOffOrDiffer) {
  EXPECT_FALSE(with_endpoint({{"METRICS_EXPORTER", "None"}}).metrics);
  EXPECT_FALSE(with_endpoint({{"METRICS_EXPORTER", "prometheus"}}).metrics);
  EXPECT_TRUE(with_endpoint({{"TRACES_EXPORTER", "console,otlp"}}).traces);
  const Settings mixed = with_endpoint({{"EXPORTER_OTLP_COMPRESSION", "gzip"},
                                        {"EXPORTER_OTLP_METRICS_COMPRESSION", "none"},
                                        {"EXPORTER_OTLP_TRACES_TIMEOUT", "250"}});
  EXPECT_TRUE(mixed.traces.value().gzip);
  EXPECT_FALSE(mixed.metrics.value().gzip);
  EXPECT_EQ(mixed.traces.value().request_timeout, milliseconds(250));
  EXPECT_EQ(mixed.metrics.value().request_timeout, milliseconds(10'000));
}

TEST(OtelSettings, GrpcExportsNothingAndSaysWhatToWrite) {
  const Settings grpc = with_endpoint({{"EXPORTER_OTLP_PROTOCOL", "grpc"}});
  EXPECT_FALSE(grpc.traces || grpc.metrics);
  ASSERT_EQ(grpc.warnings.size(), 1U);
  EXPECT_NE(grpc.warnings[0].find("http/protobuf"), std::string::npos);
}

TEST(OtelSettings, AWrongValueWarnsOnceAndLeavesTheDefault) {
  for (const auto& [name, value] : Variables{{"SDK_DISABLED", "yes"},
                                             {"TRACES_EXPORTER", "oltp"},
                                             {"LOGS_EXPORTER", "otlp"},
                                             {"EXPORTER_OTLP_PROTOCOL", "http/json"},
                                             {"EXPORTER_OTLP_TIMEOUT", "10s"},
                                             {"EXPORTER_OTLP_COMPRESSION", "zstd"},
                                             {"EXPORTER_OTLP_CLIENT_KEY", "a.key"},
                                             {"TRACES_SAMPLER", "xray"},
                                             {"PROPAGATORS", "b3"},
                                             {"BSP_MAX_QUEUE_SIZE", "0"},
                                             {"BSP_SCHEDULE_DELAY", "-1"},
                                             {"METRIC_EXPORT_INTERVAL", "99999999999999999999"},
                                             {"RESOURCE_ATTRIBUTES", "a=b,c"}}) {
    const Settings read = with_endpoint({{name, value}});
    ASSERT_EQ(read.warnings.size(), 1U) << name;
    EXPECT_TRUE(read.warnings[0].starts_with("OTEL_" + name + " ")) << read.warnings[0];
    EXPECT_EQ(read.traces.value().request_timeout, milliseconds(10'000));
    EXPECT_EQ(read.queue.spans, QueueLimits().spans);
    EXPECT_EQ(read.resource.size(), 5U);
  }
}

TEST(OtelSettings, HeadersAreDecodedAndNeverShown) {
  const Settings read = with_endpoint(
      {{"EXPORTER_OTLP_HEADERS",
        "Authorization=Basic%20YQ+b==, x-team = a%2Cb,hunter2,x=hunter2%0D%0Ay: z,Host=hunter2"}});
  EXPECT_EQ(read.traces.value().headers,
            (Envelope::Attributes{{"Authorization", "Basic YQ+b=="}, {"x-team", "a,b"}}));
  ASSERT_EQ(read.warnings.size(), 3U);
  for (const std::string& line : read.warnings) EXPECT_EQ(line.find("hunter2"), std::string::npos);
  const std::string token(32, 'k');
  EXPECT_EQ(settings_of({{"EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:9/in/" + token}})
                .traces.value()
                .shown(),
            "http://127.0.0.1:9/in/***/v1/traces");
  const Settings login = settings_of({{"EXPORTER_OTLP_ENDPOINT", "http://a:hunter2@127.0.0.1:9"}});
  EXPECT_FALSE(login.traces);
  EXPECT_EQ(login.warnings.at(0).find("hunter2"), std::string::npos);
}

TEST(OtelSettings, TheServiceNameWinsOverTheResourceAttributes) {
  const Settings read = with_endpoint(
      {{"SERVICE_NAME", "shop"}, {"RESOURCE_ATTRIBUTES", "service.name=other,team=a%3Db+c"}});
  const Variables resource(read.resource.begin(), read.resource.end());
  EXPECT_EQ(resource.size(), read.resource.size());
  EXPECT_EQ(resource.at("service.name"), "shop");
  EXPECT_EQ(resource.at("team"), "a=b+c");
  EXPECT_EQ(resource.at("service.instance.id"), "node-1");
}

TEST(OtelSettings, ABatchIsNoLargerThanTheQueue) {
  EXPECT_EQ(with_endpoint({{"BSP_MAX_QUEUE_SIZE", "100"}}).queue.batch_spans, 100U);
}

TEST(OtelSettings, SamplersDecideByTheParentOrByTheId) {
  const auto sampler = [](const std::string& name, const std::string& ratio = "") {
    return with_endpoint({{"TRACES_SAMPLER", name}, {"TRACES_SAMPLER_ARG", ratio}}).sampler;
  };
  const SpanContext yes{.sampled = true};
  const SpanContext no{.sampled = false};
  TraceId highest{};
  highest.fill(0xFF);
  EXPECT_TRUE(sampler("")({}, nullptr));
  EXPECT_FALSE(sampler("")({}, &no));
  EXPECT_TRUE(sampler("ALWAYS_ON")({}, &no));
  EXPECT_FALSE(sampler("always_off")(highest, &yes));
  EXPECT_TRUE(sampler("parentbased_always_off")({}, &yes));
  EXPECT_TRUE(sampler("traceidratio", "1.5")({}, nullptr));
  const Sampler quarter = sampler("parentbased_traceidratio", "0.25");
  int sampled = 0;
  for (int i = 0; i < 256; ++i) {
    TraceId trace{};
    trace[9] = static_cast<uint8_t>(i);
    sampled += quarter(trace, nullptr) ? 1 : 0;
  }
  EXPECT_EQ(sampled, 64);
}

}  // namespace
}  // namespace drom::otel
