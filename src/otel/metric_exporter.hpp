// Sends the metrics of all shards at an interval, and once more at the stop. They are cumulative, so
// a failed export loses no count. Home thread only.
#pragma once

#include "engine/engine_properties.hpp"
#include "observe/metrics.hpp"
#include "otel/collector.hpp"
#include "otel/metric_encoder.hpp"
#include "rt/periodic_task.hpp"
#include "rt/task_group.hpp"

namespace drom::otel {

class MetricExporter {
 public:
  // `settings` has a destination for metrics.
  MetricExporter(BuildContext& home, const Settings& settings, const EngineProperties& properties);

  Result<void> prepare() { return collector_.prepare(); }
  void start() { tasks_.spawn("otel", task_.run(interval_)); }
  // Gives up after `limit`.
  async<> stop(milliseconds limit);
  void read(Samples& out) const;

 private:
  async<Result<milliseconds>> export_once();

  BuildContext& home_;
  milliseconds interval_;
  ProcessFigures process_;
  Envelope envelope_;
  MetricEncoder encoder_;
  Collector collector_;
  PeriodicTask task_;
  TaskGroup tasks_;
  uint64_t failed_ = 0;
};

}  // namespace drom::otel
