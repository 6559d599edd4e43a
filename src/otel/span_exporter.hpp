// Collects the spans of one shard in batches, and sends them beside the routes. When the queue is
// full, new spans are dropped and counted; no message ever waits. Event loop thread only.
#pragma once

#include <deque>

#include "observe/samples.hpp"
#include "otel/collector.hpp"
#include "otel/span_encoder.hpp"
#include "rt/task_group.hpp"

namespace drom::otel {

class SpanExporter final : public Observer {
 public:
  // `settings` has a destination for traces.
  SpanExporter(const Shard& shard, const Settings& settings, const EngineProperties& properties);

  Result<void> prepare() { return collector_.prepare(); }
  void start();
  // Sends what is queued, and gives up after `limit`.
  async<> stop(milliseconds limit);
  void read(Samples& out) const;

  bool wants(const StepPlace& place) const override { return is_exported(place, all_steps_); }
  void ended(const StepPlace& place, const Exchange& exchange, const Span& span) override;

 private:
  struct Encoded {
    std::string items;
    size_t spans = 0;
  };

  async<> pump();
  void seal();
  void send_next();
  async<> send(Encoded batch);
  void complain(const std::string& problem);
  void report_drops();

  Shard shard_;
  QueueLimits limits_;
  bool all_steps_;
  Envelope envelope_;
  SpanEncoder encoder_;
  Collector collector_;
  std::unique_ptr<Alarm> alarm_;
  TaskGroup tasks_;

  Encoded open_;
  std::deque<Encoded> sealed_;
  std::vector<std::string> spare_;  // buffers of sent batches
  size_t sealed_spans_ = 0;
  size_t sealed_bytes_ = 0;
  size_t requests_ = 0;   // in flight
  size_t in_flight_ = 0;  // their spans
  bool stopping_ = false;

  uint64_t exported_ = 0;
  uint64_t overflowed_ = 0;
  uint64_t refused_ = 0;
  uint64_t undelivered_ = 0;
  uint64_t reported_ = 0;  // of these three
  bool complained_ = false;
  std::optional<SteadyTime> last_complaint_;
  std::optional<SteadyTime> last_report_;
};

}  // namespace drom::otel
