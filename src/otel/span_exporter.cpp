#include "otel/span_exporter.hpp"

namespace drom::otel {
namespace {

constexpr size_t kRequestsMax = 4;
// Proxies often refuse more than 1 MiB.
constexpr size_t kBatchBytesMax = size_t{900} * 1024;
constexpr milliseconds kLogPeriod = std::chrono::minutes(1);

// True once in each period.
bool is_time_to_log(std::optional<SteadyTime>& last, SteadyTime now) {
  if (last && now - *last < kLogPeriod) return false;
  last = now;
  return true;
}

}  // namespace

SpanExporter::SpanExporter(const Shard& shard, const Settings& settings,
                           const EngineProperties& properties)
    : shard_(shard),
      limits_(settings.queue),
      all_steps_(settings.all_steps),
      envelope_(settings.resource),
      encoder_(properties, settings.limits),
      collector_(shard, settings.traces.value_or(Destination())),
      alarm_(shard.clock.make_alarm()),
      tasks_(shard.io, shard.clock, shard.log) {
  collector_.on_retry = [this](const Error& error) { complain(error.message()); };
}

void SpanExporter::start() { tasks_.spawn("otel", pump()); }

void SpanExporter::ended(const StepPlace& place, const Exchange& exchange, const Span& span) {
  if (!span.context.sampled) return;
  if (sealed_spans_ + open_.spans >= limits_.spans || sealed_bytes_ >= limits_.bytes()) {
    ++overflowed_;
    return;
  }
  encoder_.encode(place, exchange, span, open_.items);
  if (++open_.spans < limits_.batch_spans && open_.items.size() < kBatchBytesMax) return;
  seal();
  if (requests_ < kRequestsMax) alarm_->ring();
}

void SpanExporter::seal() {
  if (open_.spans == 0) return;
  sealed_spans_ += open_.spans;
  sealed_bytes_ += open_.items.size();
  sealed_.push_back(std::exchange(open_, {}));
  if (spare_.empty()) return;
  open_.items = std::move(spare_.back());
  spare_.pop_back();
}

async<> SpanExporter::pump() {
  SteadyTime due = shard_.clock.steady() + limits_.delay;
  while (true) {
    const SteadyTime now = shard_.clock.steady();
    // While batches wait, the open one goes on filling.
    if (stopping_ || (now >= due && sealed_.empty())) seal();
    if (now >= due) due = now + limits_.delay;
    while (!sealed_.empty() && requests_ < kRequestsMax) send_next();
    if (stopping_ && requests_ == 0) co_return;
    if (overflowed_ + refused_ + undelivered_ > reported_ && is_time_to_log(last_report_, now))
      report_drops();
    co_await alarm_->wait(std::chrono::ceil<milliseconds>(due - now));
  }
}

void SpanExporter::send_next() {
  Encoded batch = std::move(sealed_.front());
  sealed_.pop_front();
  sealed_spans_ -= batch.spans;
  sealed_bytes_ -= batch.items.size();
  in_flight_ += batch.spans;
  ++requests_;
  tasks_.spawn("otel", send(std::move(batch)));
}

async<> SpanExporter::send(Encoded batch) {
  envelope_.wrap(batch.items);
  const Result<Accepted> outcome = co_await collector_.send(batch.items);
  const uint64_t lost = outcome ? std::min<uint64_t>(outcome->rejected, batch.spans) : batch.spans;
  exported_ += batch.spans - lost;
  (outcome || !outcome.error().retryable() ? refused_ : undelivered_) += lost;
  if (!outcome)
    complain(outcome.error().message());
  else if (lost > 0)
    complain("the collector has rejected " + std::to_string(lost) + ": " + outcome->reason);
  else if (std::exchange(complained_, false))
    shard_.log.info("otel", "the collector takes spans again");
  in_flight_ -= batch.spans;
  --requests_;
  batch.items.clear();
  if (spare_.size() < kRequestsMax) spare_.push_back(std::move(batch.items));
  alarm_->ring();
}

async<> SpanExporter::stop(milliseconds limit) {
  stopping_ = true;
  collector_.hurry();
  alarm_->ring();
  const bool in_time = co_await tasks_.wait(limit);
  if (!in_time)
    complain("the collector has not taken them " + to_string(limit) + " after the stop");
  // First, so that no request begins after the cancellation.
  undelivered_ += std::exchange(sealed_spans_, 0) + std::exchange(open_, {}).spans;
  sealed_.clear();
  co_await tasks_.stop(milliseconds(0), milliseconds::max());
  undelivered_ += std::exchange(in_flight_, 0);
  report_drops();
  co_await collector_.close();
}

void SpanExporter::complain(const std::string& problem) {
  if (!is_time_to_log(last_complaint_, shard_.clock.steady())) return;
  complained_ = true;
  shard_.log.warn("otel", "cannot export spans: " + problem + " [E0616]");
}

void SpanExporter::report_drops() {
  const uint64_t dropped = overflowed_ + refused_ + undelivered_;
  if (std::exchange(reported_, dropped) == dropped) return;
  std::string line = "spans dropped so far: " + std::to_string(overflowed_) + " by a full queue, " +
                     std::to_string(refused_) + " refused, " + std::to_string(undelivered_) +
                     " not delivered in time";
  if (overflowed_ > 0)
    line += " (if the collector works, raise OTEL_BSP_MAX_QUEUE_SIZE or set OTEL_TRACES_SAMPLER)";
  shard_.log.warn("otel", line + " [E0617]");
}

void SpanExporter::read(Samples& out) const {
  out.add({}, {{"drom_otel_spans_exported_total", "Spans that the collector has taken.", exported_},
               {"drom_otel_spans_queued", "Spans that wait for the collector.",
                open_.spans + sealed_spans_ + in_flight_, Figure::Merge::sum}});
  for (const auto& [reason, count] :
       {std::pair("queue_full", overflowed_), std::pair("refused", refused_),
        std::pair("undelivered", undelivered_)})
    out.add({{"reason", reason}},
            {{"drom_otel_spans_dropped_total", "Spans that were given up.", count}});
}

}  // namespace drom::otel
