#include "otel/otel.hpp"

#include "credentials/layered_login.hpp"
#include "engine/context.hpp"
#include "net/http/client/client_checkup.hpp"
#include "observe/all_shards.hpp"
#include "otel/metric_exporter.hpp"
#include "otel/span_exporter.hpp"
#include "rt/run_all.hpp"

namespace drom::otel {
namespace {

constexpr milliseconds kFlushLimit(2000);

// The exporters of one shard. Its engine owns them.
class Exporters {
 public:
  explicit Exporters(BuildContext& context) : context_(context) {}

  // False after a warning.
  bool add_spans(Settings settings, const EngineProperties& properties) {
    if (!log_in(*settings.traces)) return false;
    if (!adopt(std::make_unique<SpanExporter>(context_.shard(), settings, properties), spans_))
      return false;
    SpanExport::of(context_).on = true;
    ObserverBoard::of(context_).sampler = settings.sampler;
    ObserverBoard::of(context_).add(*spans_);
    return true;
  }
  bool add_metrics(Settings settings, const EngineProperties& properties) {
    if (!log_in(*settings.metrics)) return false;
    return adopt(std::make_unique<MetricExporter>(context_, settings, properties), metrics_);
  }

  async<Result<void>> start() {
    if (spans_) spans_->start();
    if (metrics_) metrics_->start();
    co_return Result<void>();
  }
  async<> stop() {
    std::vector<async<>> both;
    if (spans_) ObserverBoard::of(context_).remove(*spans_);
    if (spans_) both.push_back(spans_->stop(kFlushLimit));
    if (metrics_) both.push_back(metrics_->stop(kFlushLimit));
    co_await run_all(std::move(both));
  }

 private:
  bool log_in(Destination& to) {
    const std::string bean =
        resolved_property(context_.properties(), "drom.tracing.credentialsProvider").value_or("");
    if (bean.empty()) return true;
    const http::Target& server = to.url.target;
    Result<credentials::Login> login =
        credentials::login_of_bean(bean, context_, {server.host, server.port, server.tls});
    if (login)
      to.login = std::move(*login);
    else
      context_.log().warn("otel", "nothing is exported: " + login.error().message() + " [E0615]");
    return login.ok();
  }

  template <class T>
  bool adopt(std::unique_ptr<T> made, std::unique_ptr<T>& place) {
    if (const Result<void> prepared = made->prepare(); !prepared) {
      context_.log().warn("otel", "nothing is exported: " + prepared.error().what +
                                      ": check OTEL_EXPORTER_OTLP_CERTIFICATE, _CLIENT_CERTIFICATE "
                                      "and _CLIENT_KEY [E0615]");
      return false;
    }
    place = std::move(made);
    const T* const exporter = place.get();
    SampleBoard::of(context_).add_for_all(
        exporter, {.read = [exporter](Samples& out, const Labels&, int) { exporter->read(out); }});
    return true;
  }

  BuildContext& context_;
  std::unique_ptr<SpanExporter> spans_;
  std::unique_ptr<MetricExporter> metrics_;
};

Exporters& exporters_of(BuildContext& context) {
  return context.shared<Exporters>([&] {
    auto made = std::make_shared<Exporters>(context);
    Exporters* const own = made.get();
    context.on_start("otel", [own] { return own->start(); });
    // Hooks stop in reverse order. This one is last, because sagas end spans in theirs.
    auto& stops = dynamic_cast<EngineContext&>(context).stops();
    stops.insert(stops.begin(), {"otel", [own] { return own->stop(); }});
    return made;
  });
}

}  // namespace

void add_collector_checks(BuildContext& context) {
  const Settings settings = read_settings(context.properties(), context.env().instance());
  for (const std::optional<Destination>& destination : {settings.traces, settings.metrics}) {
    if (!destination) continue;
    http::ClientOptions options;
    options.target = destination->url.target;
    options.tls = destination->tls;
    DoctorCheck check = http::client_check(context, options);
    check.subject.insert(0, "OpenTelemetry collector ");
    add_check(context, std::move(check));
  }
}

void export_from(Engine& engine) {
  BuildContext& home = engine.context();
  const Settings settings = read_settings(home.properties(), home.env().instance());
  for (const std::string& warning : settings.warnings) engine.log().warn("otel", warning);
  const auto properties = [](BuildContext& shard) -> const EngineProperties& {
    return dynamic_cast<const EngineProperties&>(shard.properties());
  };
  const auto add_spans = [&](BuildContext* shard) {
    return exporters_of(*shard).add_spans(settings, properties(*shard));
  };
  if (settings.traces && std::ranges::all_of(shard_contexts(home), add_spans))
    engine.log().info("otel", "spans go to " + settings.traces->shown());
  if (settings.metrics && exporters_of(home).add_metrics(settings, properties(home)))
    engine.log().info("otel", "metrics go to " + settings.metrics->shown());
}

}  // namespace drom::otel
