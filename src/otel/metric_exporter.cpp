#include "otel/metric_exporter.hpp"

#include "observe/all_shards.hpp"
#include "rt/process_stats.hpp"

namespace drom::otel {

MetricExporter::MetricExporter(BuildContext& home, const Settings& settings,
                               const EngineProperties& properties)
    : home_(home),
      interval_(settings.metric_interval),
      process_{DROM_VERSION, home.clock().wall()},
      envelope_(settings.resource),
      encoder_(process_.started, std::bind_front(&EngineProperties::masked_label, &properties)),
      collector_(home.shard(), settings.metrics.value_or(Destination())),
      task_(home.clock(), home.log(),
            {.round = [this] { return export_once(); },
             .retry = interval_,
             .category = "otel",
             .failure = "cannot export metrics [E0616]: ",
             .recovery = "the collector takes metrics again",
             .final_round = true}),
      tasks_(home.io(), home.clock(), home.log()) {}

async<Result<milliseconds>> MetricExporter::export_once() {
  const std::shared_ptr<const AllShards> all = co_await read_all_shards(home_);
  process_.resident_bytes = resident_memory_bytes();
  std::string request =
      encoder_.encode(metrics_text(process_, all->counters, all->board), home_.clock().wall());
  envelope_.wrap(request);
  const Result<Accepted> outcome = co_await collector_.send(request);
  if (outcome && outcome->rejected == 0) co_return interval_;
  ++failed_;
  if (!outcome) co_return outcome.error();
  co_return Error(ErrorKind::rejected,
                  "the collector has rejected " + std::to_string(outcome->rejected) + " values",
                  outcome->reason);
}

async<> MetricExporter::stop(milliseconds limit) {
  task_.stop();
  collector_.hurry();
  co_await tasks_.stop(limit, milliseconds::max());
  co_await collector_.close();
}

void MetricExporter::read(Samples& out) const {
  out.add({}, {{"drom_otel_metric_exports_failed_total",
                "Exports of the metrics that the collector has not taken in full.", failed_}});
}

}  // namespace drom::otel
