// The OTEL_* variables, by the rules of OpenTelemetry's specification: an empty value is unset, and a
// wrong one is ignored with a warning. No endpoint has a default. Load time.
#pragma once

#include "credentials/login.hpp"
#include "drom/config/config.hpp"
#include "net/http/wire/url.hpp"
#include "net/stream/tls_options.hpp"
#include "otel/wire.hpp"
#include "spi/trace/observer.hpp"

namespace drom::otel {

// Where one signal goes.
struct Destination {
  http::Url url;
  net::ClientTls tls;
  std::vector<std::pair<std::string, std::string>> headers;  // the values are secret
  credentials::Login login{};  // gives a bearer token, if it has a provider
  bool gzip = false;
  milliseconds request_timeout{10'000};
  milliseconds export_timeout{30'000};  // of a request and its retries

  std::string shown() const;  // without what can be a secret
};

struct Sampler {
  double ratio = 1;
  bool follows_parent = true;

  // A trace id gets the same answer in every process, and a greater ratio samples a superset.
  bool operator()(const TraceId& trace, const SpanContext* parent) const;
};

struct SpanLimits {
  size_t attributes = 128;
  size_t links = 128;
  size_t value_characters = 4096;
};

// The specification's 2048 and 512 are too small: a relay ends 10,000 spans in one turn of the loop.
struct QueueLimits {
  size_t spans = 65'536;
  size_t batch_spans = 2048;
  milliseconds delay{5000};

  size_t bytes() const { return std::max<size_t>(spans, 32'768) * 512; }
};

struct Settings {
  std::optional<Destination> traces;
  std::optional<Destination> metrics;
  Envelope::Attributes resource;
  Sampler sampler;
  SpanLimits limits;
  QueueLimits queue;
  bool all_steps = false;
  milliseconds metric_interval{60'000};
  std::vector<std::string> warnings;
};

Settings read_settings(const PropertySource& properties, std::string_view instance);

}  // namespace drom::otel
