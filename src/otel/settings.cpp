#include "otel/settings.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "base/to_number.hpp"
#include "config/option_value.hpp"
#include "net/http/wire/http_text.hpp"

namespace drom::otel {
namespace {

constexpr milliseconds kNoLimit = std::chrono::hours(24 * 365);

struct Variable {
  std::string name;
  std::string value;  // empty: unset

  explicit operator bool() const { return !value.empty(); }
};

bool is_among(std::string_view value, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&](std::string_view word) { return iequals(value, word); });
}

// NAME=VALUE with percent escapes. nullopt: it is not well formed.
std::optional<std::pair<std::string, std::string>> read_pair(std::string_view item) {
  const size_t equals = item.find('=');
  if (equals == kNone) return std::nullopt;
  auto name = http::percent_decode(trim(item.substr(0, equals)), false);
  auto value = http::percent_decode(trim(item.substr(equals + 1)), false);
  if (!name || !value || name->empty()) return std::nullopt;
  return std::pair(std::move(*name), std::move(*value));
}

class SettingsReader {
 public:
  explicit SettingsReader(const PropertySource& properties) : properties_(properties) {}

  Settings read(std::string_view instance) {
    if (is_true(variable("SDK_DISABLED"))) return std::move(out_);
    out_.traces = destination("TRACES", "traces", "BSP_EXPORT_TIMEOUT");
    out_.metrics = destination("METRICS", "metrics", "METRIC_EXPORT_TIMEOUT");
    if (out_.traces) read_traces();
    if (out_.metrics) read_metrics();
    if (const Variable file = variable("CONFIG_FILE"))
      warn(file, "is not read", "set OTEL_EXPORTER_OTLP_ENDPOINT and the other variables");
    if (!out_.traces && !out_.metrics) return std::move(out_);
    if (const Variable logs = variable("LOGS_EXPORTER"); logs && !iequals(logs.value, "none"))
      warn(logs, "has no effect", "collect the standard error; its lines carry the trace id");
    read_resource(instance);
    return std::move(out_);
  }

 private:
  Variable variable(const std::string& name) const {
    Variable out{"OTEL_" + name, ""};
    out.value = trimmed(properties_.environment(out.name).value_or(""));
    return out;
  }
  Variable first_of(const std::string& special, const std::string& general) const {
    const Variable own = variable(special);
    return own ? own : variable(general);
  }
  Variable option(const std::string& signal, const std::string& name) const {
    return first_of("EXPORTER_OTLP_" + signal + "_" + name, "EXPORTER_OTLP_" + name);
  }

  void warn(const Variable& about, const std::string& what, const std::string& hint) {
    std::string line = about.name + " " + what + ": " + hint + " [E0615]";
    if (std::ranges::count(out_.warnings, line) == 0) out_.warnings.push_back(std::move(line));
  }
  void ignore(const Variable& wrong, const std::string& expected) {
    warn(wrong, "is " + in_quotes(wrong.value) + ", which is ignored", "write " + expected);
  }

  bool is_true(const Variable& flag) {
    if (flag && !is_among(flag.value, {"true", "false"})) ignore(flag, "true or false");
    return iequals(flag.value, "true");
  }
  size_t count(const Variable& given, size_t fallback, int32_t minimum) {
    int32_t value = 0;
    if (to_number(given.value, value) && value >= minimum) return static_cast<size_t>(value);
    if (given) ignore(given, "a whole number from " + std::to_string(minimum) + " to 2147483647");
    return fallback;
  }
  milliseconds duration(const Variable& given, milliseconds fallback, milliseconds for_zero) {
    int32_t value = 0;
    if (to_number(given.value, value) && value >= 0)
      return value == 0 ? for_zero : milliseconds(value);
    if (given) ignore(given, "milliseconds, without a unit");
    return fallback;
  }

  bool wants_otlp(const Variable& exporters) {
    bool otlp = false;
    bool other = false;
    for (const std::string& name : split_list(exporters.value)) {
      const bool foreign =
          is_among(name, {"zipkin", "jaeger", "prometheus", "console", "logging", "otlp/stdout"});
      otlp = otlp || iequals(name, "otlp");
      other = other || foreign || iequals(name, "none");
      if (!is_among(name, {"otlp", "none"}))
        warn(exporters, "names " + in_quotes(name) + ", which this program does not have",
             "write otlp or none; Prometheus can read /metrics");
    }
    return otlp || !other;
  }

  bool speaks(const Variable& protocol) {
    if (iequals(protocol.value, "grpc")) {
      warn(protocol, "is 'grpc', which this program does not export, so nothing is sent",
           "write http/protobuf, and name the collector's HTTP port, usually 4318");
      return false;
    }
    if (protocol && !iequals(protocol.value, "http/protobuf")) ignore(protocol, "http/protobuf");
    return true;
  }

  std::optional<Destination> destination(const std::string& signal, const std::string& path,
                                         const std::string& export_timeout) {
    const Variable endpoint = option(signal, "ENDPOINT");
    const Variable exporters = variable(signal + "_EXPORTER");
    if (!endpoint && iequals(exporters.value, "otlp"))
      warn(exporters, "has no effect without an endpoint", "set OTEL_EXPORTER_OTLP_ENDPOINT");
    if (!endpoint || !wants_otlp(exporters) || !speaks(option(signal, "PROTOCOL")))
      return std::nullopt;
    Result<http::Url> url = http::parse_url(endpoint.value);
    if (!url) {
      warn(endpoint, "is not used, because " + url.error().what,
           "write it like http://collector:4318, with credentials in OTEL_EXPORTER_OTLP_HEADERS");
      return std::nullopt;
    }
    Destination out;
    out.url = std::move(*url);
    if (endpoint.name == "OTEL_EXPORTER_OTLP_ENDPOINT") {
      const size_t end = std::min(out.url.path.find('?'), out.url.path.size());
      out.url.path.insert(end, (out.url.path[end - 1] == '/' ? "v1/" : "/v1/") + path);
    }
    read_headers(option(signal, "HEADERS"), out);
    const Variable compression = option(signal, "COMPRESSION");
    out.gzip = iequals(compression.value, "gzip");
    if (compression && !is_among(compression.value, {"gzip", "none"}))
      ignore(compression, "gzip or none");
    out.request_timeout = duration(option(signal, "TIMEOUT"), out.request_timeout, kNoLimit);
    out.export_timeout = duration(variable(export_timeout), out.export_timeout, kNoLimit);
    read_tls(signal, out.tls);
    return out;
  }

  void read_tls(const std::string& signal, net::ClientTls& tls) {
    const Variable certificate = option(signal, "CLIENT_CERTIFICATE");
    const Variable key = option(signal, "CLIENT_KEY");
    tls.ca_file = option(signal, "CERTIFICATE").value;
    tls.certificate_file = certificate.value;
    tls.key_file = key.value;
    if (!tls.has_half_a_pair()) return;
    warn(key ? key : certificate, "is ignored", "set " + (key ? certificate : key).name + " too");
    tls.drop_identity();
  }

  // A wrong item is named by its position, since any part of it can be a secret.
  void read_headers(const Variable& given, Destination& out) {
    size_t position = 0;
    for (const std::string& item : split_list(given.value)) {
      const std::string which = "item " + std::to_string(++position);
      auto pair = read_pair(item);
      std::string line;
      if (!pair || !http::append_header(line, pair->first, Value(pair->second)))
        warn(given, "has a wrong " + which + ", which is ignored",
             "write NAME=VALUE,NAME=VALUE, with %2C for a comma and %25 for a percent sign");
      else if (http::is_transport_header(pair->first) ||
               is_among(pair->first, {"Content-Type", "Content-Encoding"}))
        warn(given, "sets " + pair->first + ", which is ignored", "remove " + which);
      else
        out.headers.push_back(std::move(*pair));
    }
  }

  void read_sampler() {
    const Variable name = variable("TRACES_SAMPLER");
    constexpr std::string_view kParent = "parentbased_";
    std::string_view root = name.value;
    const bool follows = iequals(root.substr(0, kParent.size()), kParent);
    if (follows) root.remove_prefix(kParent.size());
    if (!is_among(root, {"always_on", "always_off", "traceidratio"})) {
      if (name) ignore(name, "always_on, always_off or traceidratio, also after parentbased_");
      return;
    }
    out_.sampler = {iequals(root, "always_off") ? 0.0 : 1.0, follows};
    const Variable argument = variable("TRACES_SAMPLER_ARG");
    if (!argument || !iequals(root, "traceidratio")) return;
    if (const auto ratio = parse_number(argument.value); ratio && *ratio >= 0 && *ratio <= 1)
      out_.sampler.ratio = *ratio;
    else
      ignore(argument, "a number from 0 to 1");
  }

  void read_traces() {
    read_sampler();
    const Variable propagators = variable("PROPAGATORS");
    const std::vector<std::string> names = split_list(propagators.value);
    const auto is_ours = [](const std::string& name) { return iequals(name, "tracecontext"); };
    const auto travels = [&](const std::string& name) {
      return is_ours(name) || iequals(name, "baggage");
    };
    if (propagators &&
        !(std::ranges::any_of(names, is_ours) && std::ranges::all_of(names, travels)))
      ignore(propagators, "tracecontext,baggage; the context always travels as traceparent");
    QueueLimits& queue = out_.queue;
    queue.spans = count(variable("BSP_MAX_QUEUE_SIZE"), queue.spans, 1);
    queue.batch_spans =
        std::min(count(variable("BSP_MAX_EXPORT_BATCH_SIZE"), queue.batch_spans, 1), queue.spans);
    queue.delay = duration(variable("BSP_SCHEDULE_DELAY"), queue.delay, milliseconds(1));
    SpanLimits& limits = out_.limits;
    const auto limit = [&](const std::string& name, size_t fallback) {
      return count(first_of("SPAN_" + name, name), fallback, 0);
    };
    limits.attributes = limit("ATTRIBUTE_COUNT_LIMIT", limits.attributes);
    limits.value_characters = limit("ATTRIBUTE_VALUE_LENGTH_LIMIT", limits.value_characters);
    limits.links = count(variable("SPAN_LINK_COUNT_LIMIT"), limits.links, 0);
    const std::string steps = "drom.tracing.steps";
    out_.all_steps = is_true({steps, resolved_property(properties_, steps).value_or("")});
  }

  void read_metrics() {
    out_.metric_interval =
        duration(variable("METRIC_EXPORT_INTERVAL"), out_.metric_interval, out_.metric_interval);
    const Variable temporality = variable("EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE");
    if (temporality && !iequals(temporality.value, "cumulative"))
      ignore(temporality, "cumulative; the collector's processor cumulativetodelta converts");
  }

  void describe(const std::string& name, std::string value) {
    std::erase_if(out_.resource, [&](const auto& known) { return known.first == name; });
    out_.resource.emplace_back(name, std::move(value));
  }

  void read_resource(std::string_view instance) {
    describe("service.name",
             resolved_property(properties_, "camel.main.name").value_or("unknown_service:drom"));
    describe("service.instance.id", std::string(instance));
    describe("telemetry.sdk.name", "drom");
    describe("telemetry.sdk.language", "cpp");
    describe("telemetry.sdk.version", DROM_VERSION);
    const Variable given = variable("RESOURCE_ATTRIBUTES");
    const std::vector<std::string> items = split_list(given.value);
    if (std::ranges::all_of(items, [](const auto& item) { return read_pair(item).has_value(); })) {
      for (const std::string& item : items)
        if (auto pair = read_pair(item)) describe(pair->first, std::move(pair->second));
    } else {
      warn(given, "is not well formed and is ignored",
           "write NAME=VALUE,NAME=VALUE, with %2C for a comma and %25 for a percent sign");
    }
    if (const Variable name = variable("SERVICE_NAME")) describe("service.name", name.value);
  }

  const PropertySource& properties_;
  Settings out_;
};

}  // namespace

// Some services have their token as a segment of the path.
std::string Destination::shown() const {
  constexpr size_t kSegmentMax = 20;
  std::string out = (url.target.tls ? "https://" : "http://") + url.target.authority();
  std::string_view path = std::string_view(url.path).substr(0, url.path.find('?'));
  while (!path.empty()) {
    const std::string_view segment = path.substr(0, path.find('/', 1));
    out += segment.size() > kSegmentMax ? "/***" : segment;
    path.remove_prefix(segment.size());
  }
  return out;
}

// W3C Trace Context makes the last seven bytes random, and other samplers compare them likewise.
bool Sampler::operator()(const TraceId& trace, const SpanContext* parent) const {
  if (parent && follows_parent) return parent->sampled;
  uint64_t random = 0;
  for (size_t i = 9; i < trace.size(); ++i) random = random << 8U | trace[i];
  return random >= static_cast<uint64_t>((1 - ratio) * 0x1p56);
}

Settings read_settings(const PropertySource& properties, std::string_view instance) {
  return SettingsReader(properties).read(instance);
}

}  // namespace drom::otel
