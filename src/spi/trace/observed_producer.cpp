#include "spi/trace/observed_producer.hpp"
#include "model/attachment.hpp"
#include "spi/attachments/crash_suspect.hpp"

namespace drom {

// NOLINTBEGIN(bugprone-parent-virtual-call): the defaults of Producer do nothing
async<Result<void>> ObservedProducer::open() { return owned_ ? owned_->open() : Producer::open(); }

async<> ObservedProducer::close() { return owned_ ? owned_->close() : Producer::close(); }
// NOLINTEND(bugprone-parent-virtual-call)

std::unique_ptr<ObservedProducer> ObservedProducer::at(Probe& probe,
                                                       std::shared_ptr<const SendWay> way) const {
  Options options = options_;
  if (options.way) options.way = std::move(way);
  if (!options.computed) options.computed = {probe_.place.endpoint, probe_.place.describer};
  return std::make_unique<ObservedProducer>(*inner_, nullptr, probe, std::move(options));
}

async<> ObservedProducer::send(Batch& batch, Scope& scope) {
  if (batch.empty() || !batch.front().attachments) return inner_->run(batch, scope);
  const auto all = options_.way ? attached<Destinations>(batch.front()) : nullptr;
  async<> work = all && !all->closed()
                     ? all->send(options_.address, *options_.way, *inner_, batch, scope)
                     : inner_->run(batch, scope);
  const auto suspect = options_.carries ? attached<CrashSuspect>(batch.front()) : nullptr;
  if (suspect) return send_as_suspect(suspect, std::move(work), scope.clock);
  return work;
}

async<> ObservedProducer::run_in_spans(Batch& batch, Scope& scope) {
  const SpanOptions options{.target = options_.computed ? &*options_.computed : nullptr};
  OpenSpans spans(&probe_, batch, scope.clock, options);
  std::vector<CarriedTrace> carried;
  if (options_.carries && probe_.board.traces()) {
    carried.reserve(batch.size());
    for (Exchange& exchange : batch) carried.emplace_back(exchange);
  }
  co_await send(batch, scope);
  for (size_t i = 0; i < carried.size(); ++i) carried[i].restore(batch[i]);
  const auto state = co_await boost::asio::this_coro::cancellation_state;
  spans.end(state);
}

}  // namespace drom
