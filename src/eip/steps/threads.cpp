// threads: limits how many exchanges run the following steps at once, by the rules of a Java thread
// pool. No thread is started: steps that wait never block one.
#include <algorithm>
#include <list>

#include "drom/spi/build_context.hpp"
#include "model/attachment.hpp"
#include "model/thread_name.hpp"
#include "observe/stalls.hpp"

namespace drom {
namespace {

class Threads final : public AsyncProcessor {
 public:
  struct Options {
    size_t size = 0;
    size_t size_max = 0;  // applies while the queue is full
    size_t queued_max = 0;
    bool rejects = false;
    Value name = {};  // null: none
  };
  Threads(Options options, std::unique_ptr<Pipeline> children, Stalls& stalls)
      : stalls_(stalls), options_(std::move(options)), children_(std::move(children)) {}

  bool takes_streams() const override { return true; }
  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      const Value* const known = exchange.properties.find(kThreadName);
      const Value outer = known ? *known : Value();
      if (!options_.name.is_null()) exchange.properties.set(kThreadName, options_.name);
      // Waiting could deadlock: the exchange holds database locks or a seat of this step.
      if (exchange.unit || is_inside(exchange)) {
        co_await run_one(*children_, exchange, scope);
      } else {
        co_await run_seated(exchange, scope);
      }
      if (options_.name.is_null()) continue;
      if (outer.is_null())
        exchange.properties.erase(kThreadName);
      else
        exchange.properties.set(kThreadName, outer);
    }
  }

 private:
  struct Inside {
    const Threads* step;
    std::shared_ptr<Inside> outer;
  };
  // A place in the queue, then among the running. Cancellation gives it up too.
  struct Seat {
    Threads& step;
    std::unique_ptr<Alarm> alarm = nullptr;
    bool running = false;
    ~Seat() { step.leave(*this); }
  };

  bool is_inside(const Exchange& exchange) const {
    for (const Inside* one = attached<Inside>(exchange).get(); one; one = one->outer.get())
      if (one->step == this) return true;
    return false;
  }
  void admit(Seat& seat) {
    seat.running = true;
    ++running_;
    if (seat.alarm) seat.alarm->ring();
  }
  void leave(Seat& seat) {
    if (!seat.running) {
      queue_.remove(&seat);
    } else if (--running_ < options_.size && !queue_.empty()) {
      admit(*queue_.front());
      queue_.pop_front();
    }
  }
  Error rejection() const {
    Error error(ErrorKind::transient,
                "threads is full: " + std::to_string(running_) + " messages run and " +
                    std::to_string(queue_.size()) + " wait",
                "raise maxPoolSize or maxQueueSize");
    error.type = "java.util.concurrent.RejectedExecutionException";
    error.blame = Blame::nobody;
    return error;
  }

  async<> run_seated(Exchange& exchange, Scope& scope) {
    const bool full = queue_.size() >= options_.queued_max;
    const bool room = running_ < (full ? options_.size_max : options_.size);
    if (!room && full && options_.rejects) co_return exchange.fail(rejection());
    Seat seat{*this};
    if (room) {
      admit(seat);
    } else {
      seat.alarm = scope.clock.make_alarm();
      queue_.push_back(&seat);
    }
    while (!seat.running) {
      const Activity pause(stalls_, exchange);
      co_await seat.alarm->wait(milliseconds::max());
    }
    attach(exchange, std::make_shared<Inside>(Inside{this, attached<Inside>(exchange)}));
    co_await run_one(*children_, exchange, scope);
    detach<Inside>(exchange);
  }

  Stalls& stalls_;
  Options options_;
  std::unique_ptr<Pipeline> children_;
  std::list<Seat*> queue_;
  size_t running_ = 0;
};

ConfigSpec threads_spec() {
  ConfigSpec spec;
  spec.name = "threads";
  spec.title = "Threads";
  spec.doc =
      "Limits how many messages run the steps after it at once. It adds no concurrency: the source "
      "decides how many messages are in flight. Inside a transaction it has no effect.";
  spec.options = {{.name = "poolSize",
                   .type = OptionType::integer,
                   .doc = "How many messages run at once.",
                   .fallback = "10",
                   .minimum = 0},
                  {.name = "maxPoolSize",
                   .type = OptionType::integer,
                   .doc = "How many run at once while the queue is full.",
                   .fallback = "20",
                   .minimum = 1},
                  {.name = "maxQueueSize",
                   .type = OptionType::integer,
                   .doc = "With this many waiting messages the queue is full; -1 means never.",
                   .fallback = "1000",
                   .minimum = -1},
                  {.name = "rejectedPolicy",
                   .type = OptionType::enumeration,
                   .doc = "Abort fails a message that finds no room; with the others it waits.",
                   .values = {"Abort", "CallerRuns", "Block"}},
                  {.name = "callerRunsWhenRejected",
                   .type = OptionType::boolean,
                   .doc = "False makes Abort the default of rejectedPolicy.",
                   .fallback = "true"},
                  {.name = "threadName", .doc = "The value of ${threadName} in these steps."}};
  for (const char* name : {"keepAliveTime", "timeUnit", "allowCoreThreadTimeOut"})
    spec.options.push_back({.name = name, .doc = "Has no effect: no thread is started."});
  spec.foreign = {{"executorService", "write poolSize and maxQueueSize at the step"}};
  spec.steps = StepsRule::optional;
  spec.example = "- threads:\n    poolSize: 4\n";
  return spec;
}

Step make_threads(const StepSpec& spec, const Config& config, BuildContext& context) {
  const auto number = [&](const char* name) { return static_cast<size_t>(config.integer(name)); };
  Threads::Options options{.size = std::max<size_t>(number("poolSize"), 1),
                           .size_max = number("maxPoolSize"),
                           .queued_max = number("maxQueueSize"),
                           .rejects = config.has("rejectedPolicy")
                                          ? config.text("rejectedPolicy") == "Abort"
                                          : !config.flag("callerRunsWhenRejected")};
  if (config.has("threadName")) options.name = config.text("threadName");
  if (config.given("maxPoolSize")) options.size = std::min(options.size, options.size_max);
  options.size_max = std::max(options.size, options.size_max);
  return Step(std::make_unique<Threads>(std::move(options), context.build_pipeline(spec.steps),
                                        Stalls::of(context)));
}

}  // namespace

void register_threads_step(Registry& registry) {
  registry.add(StepInfo{"threads",
                        threads_spec,
                        make_threads,
                        {.takes_rest = true, .has_span = true, .keeps_body = true}});
}

}  // namespace drom
