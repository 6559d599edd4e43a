// Scheduler: a polling source whose route does the polling.
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "spi/endpoint_support.hpp"
#include "spi/poll_schedule.hpp"

namespace drom {
namespace {

class SchedulerConsumer final : public Consumer {
 public:
  SchedulerConsumer(const Config& config, const PollOptions& options, Clock& clock)
      : name_(config.text("name")),
        metadata_(config.flag("includeMetadata")),
        clock_(clock),
        schedule_(options, clock) {}

  async<Result<void>> open() override {
    schedule_.open();
    co_return Result<void>();
  }
  async<Result<Batch>> poll(size_t) override {
    // A greedy route that never waits must not starve the others.
    co_await boost::asio::post(boost::asio::use_awaitable);
    if (!idle_.empty()) co_return std::exchange(idle_, Batch());
    const bool due = co_await schedule_.wait();
    if (!due) co_return Batch();
    Exchange exchange;
    exchange.delivery = 1;
    if (metadata_) {
      exchange.properties.set("CamelTimerName", name_);
      exchange.properties.set("CamelTimerFiredTime", clock_.wall());
    }
    co_return batch_of_one(std::move(exchange));
  }
  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    for (const auto& [exchange, outcome] : receipts) {
      if (exchange.delivery == 0) continue;
      const Value* const polled = exchange.properties.find("CamelSchedulerPolledMessages");
      if (outcome == Outcome::failed)
        schedule_.count_failure();
      else if (!polled || is_truthy(*polled))
        schedule_.found();
      idle_ = schedule_.nothing();
    }
    co_return Result<void>();
  }
  void stop() override {
    schedule_.stop();
    idle_.clear();
  }
  async<> close() override {
    schedule_.reset();
    co_return;
  }

 private:
  std::string name_;
  bool metadata_;
  Clock& clock_;
  PollSchedule schedule_;
  Batch idle_;
};

ConfigSpec scheduler_spec() {
  ConfigSpec spec;
  spec.name = "scheduler";
  spec.title = "Scheduler";
  spec.doc =
      "Starts a route with an empty body, and again a delay after it has ended. For greedy and the backoff, a run is idle if the route sets the property CamelSchedulerPolledMessages to false.";
  spec.syntax = "scheduler:name";
  spec.consumes = true;
  spec.options = {
      {.name = "name",
       .doc = "Name of the scheduler, for logs and metadata.",
       .example = "fetch",
       .required = true,
       .path = true},
      {.name = "includeMetadata",
       .type = OptionType::boolean,
       .doc = "Whether each run carries the properties CamelTimerName and CamelTimerFiredTime.",
       .fallback = "false"},
      inert_option("poolSize", OptionType::integer, "waiting blocks no thread"),
  };
  PollOptions::declare(spec.options);
  spec.example =
      "- from:\n"
      "    uri: scheduler:fetch?delay=5s\n"
      "    steps:\n"
      "      - log: fetching\n";
  return spec;
}

Result<std::unique_ptr<Endpoint>> make_scheduler(const Config& config, BuildContext& context) {
  const Result<PollOptions> options = PollOptions::read(config, context.diagnostics());
  if (!options) return options.error();
  const auto consumer = [config, options, &context] {
    return std::make_unique<SchedulerConsumer>(config, *options, context.clock());
  };
  return endpoint_of({.uri = "scheduler:" + config.text("name"), .consumer = consumer});
}

}  // namespace

void register_scheduler_connector(Registry& registry) {
  registry.add(
      ComponentInfo{.scheme = "scheduler", .spec = scheduler_spec, .make = make_scheduler});
}

}  // namespace drom
