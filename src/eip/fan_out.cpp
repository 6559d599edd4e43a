#include "eip/fan_out.hpp"

#include <map>

#include "drom/rt/body_stream.hpp"
#include "rt/completions.hpp"
#include "rt/run_all.hpp"

namespace drom {
namespace {

constexpr std::string_view kCorrelation = "CamelCorrelationId";

// Merges in the order of the parts, whatever the order of arrival.
class Gathering {
 public:
  Gathering(const FanOutOptions& options, bool stop_on_error)
      : options_(options), stop_on_error_(stop_on_error) {}

  void arrived(size_t index, Exchange&& part) {
    if (ends(part)) stopped_ = true;
    if (index != next_) {
      waiting_.emplace(index, std::move(part));
      return;
    }
    take(std::move(part));
    ++next_;
    while (!waiting_.empty() && waiting_.begin()->first == next_) {
      take(std::move(waiting_.begin()->second));
      waiting_.erase(waiting_.begin());
      ++next_;
    }
  }
  bool stopped() const { return stopped_; }

  // When all parts that were started have arrived.
  void finish(Exchange& original) {
    DROM_ASSERT(waiting_.empty());
    if (error_) {
      original.fail(std::move(*error_));
      original.error_exhausted = exhausted_;
    } else if (merged_ && merged_->failed()) {
      original.fail(std::move(*merged_->error));
      original.error_exhausted = merged_->error_exhausted;
    } else if (merged_ && (ended_early_ || !options_.merge.keeps_original)) {
      copy_results(original, *merged_);
      original.stop_like(*merged_);
    }
    if (handled_ && options_.shares_unit_of_work && !original.failed()) original.stop_handled();
  }

 private:
  // True if no later part must start. With stopOnException a part that stopped early also ends the
  // step, as in Camel.
  bool ends(const Exchange& part) const {
    if (part.failed()) return stop_on_error_;
    return options_.stop_on_exception && part.flow == Flow::stopped;
  }

  void take(Exchange&& part) {
    if (error_ || ended_early_) return;
    handled_ = handled_ || (part.flow == Flow::stopped && part.handled);
    if (!part.failed() && ends(part)) {
      ended_early_ = true;
      merged_ = std::move(part);
      return;
    }
    if (part.failed() && stop_on_error_) return end(std::move(*part.error), part.error_exhausted);
    if (options_.merge.keeps_original && !part.failed()) return;  // only errors are merged
    Result<Exchange> merged = merge(*options_.merge.strategy, std::move(merged_), std::move(part));
    if (!merged) return end(std::move(merged.error()), false);
    merged_ = std::move(*merged);
  }
  void end(Error error, bool exhausted) {
    error_ = std::make_unique<Error>(std::move(error));
    exhausted_ = exhausted;
    stopped_ = true;
  }

  // A part's split properties must not overwrite those of the original, which can be a part too.
  static bool is_of_part(std::string_view property) {
    return property.starts_with("CamelSplit") || property == kCorrelation;
  }

  static void copy_results(Exchange& original, Exchange& merged) {
    original.message = std::move(merged.message);
    for (auto& [name, value] : merged.properties)
      if (!is_of_part(name)) original.properties.set(name, value);
    for (auto& [name, value] : merged.variables) original.variables.set(name, value);
  }

  const FanOutOptions& options_;
  const bool stop_on_error_;
  std::map<size_t, Exchange> waiting_;
  std::optional<Exchange> merged_;
  std::unique_ptr<Error> error_;  // ended the step
  bool exhausted_ = false;
  bool ended_early_ = false;  // by the part in `merged_`
  bool handled_ = false;      // an error of some part
  size_t next_ = 0;
  bool stopped_ = false;
};

// Processes parts until none are left. Workers can share `parts` and `gathering`: they run on one
// thread and do not suspend between taking a part and numbering it.
async<> work(PartSource& parts, const Value& whole, size_t& taken, Gathering& gathering,
             bool shares_unit_of_work, Scope& route_scope) {
  Scope scope = route_scope;
  Batch batch;
  while (!gathering.stopped()) {
    std::optional<Part> part = parts.next();
    if (!part) co_return;
    const size_t index = taken++;
    Exchange& exchange = part->exchange;
    exchange.completions = nullptr;
    exchange.properties.set(kCorrelation, whole);
    // A part's original message is the part itself, not the whole.
    if (exchange.original && !shares_unit_of_work)
      exchange.original = std::make_shared<const Message>(exchange.message);
    batch.push_back(std::move(exchange));
    co_await part->children->run(batch, scope);
    if (batch.front().completions) co_await Completions::run(batch);
    if (has_streams(batch)) co_await read_in(batch);  // to be merged
    gathering.arrived(index, std::move(batch.front()));
    batch.clear();
  }
}

}  // namespace

async<> fan_out(Exchange& original, PartSource& parts, const FanOutOptions& options, Scope& scope) {
  const bool in_transaction = original.unit != nullptr;
  Gathering gathering(options, options.stop_on_exception || in_transaction);
  const Value whole(std::string(scope.env.instance()) + "-" + std::to_string(original.serial));
  size_t taken = 0;
  const size_t at_once =
      options.parallel && !in_transaction ? std::min(parts.size(), kParallelMax) : 1;
  if (at_once > 1) {
    std::vector<async<>> workers;
    for (size_t i = 0; i < at_once; ++i)
      workers.push_back(work(parts, whole, taken, gathering, options.shares_unit_of_work, scope));
    co_await run_all(std::move(workers));
  } else {
    co_await work(parts, whole, taken, gathering, options.shares_unit_of_work, scope);
  }
  gathering.finish(original);
}

}  // namespace drom
