// timer: starts a route at intervals of the engine's clock. Ticks that come while the route is
// still busy are merged into one.
#include "base/moment.hpp"
#include "drom/spi/build_context.hpp"
#include "drom/spi/registry.hpp"
#include "expr/time_guess.hpp"
#include "machines/due_work.hpp"
#include "spi/capabilities.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/traits.hpp"

namespace drom {
namespace {

struct TimerOptions {
  std::string name;
  milliseconds period{1000};
  milliseconds delay{1000};
  std::optional<WallTime> time;  // the first tick; instead of delay
  int64_t repeat_count = 0;      // 0: unlimited
  bool fixed_rate = false;
  bool include_metadata = false;
};

class TimerConsumer final : public Consumer, public KnowsDueWork {
 public:
  TimerConsumer(TimerOptions options, Clock& clock, Log& log)
      : options_(std::move(options)), clock_(clock), log_(log), alarm_(clock.make_alarm()) {}

  // A series that has an end is a job, unless it waits for a date.
  DueWork due_work() const override {
    const bool ends = options_.repeat_count > 0 || options_.period == milliseconds(0);
    return {.pending = ends && !options_.time && !exhausted(), .forgets_failures = true};
  }

  async<Result<void>> open() override {
    stopped_ = false;
    if (!due_) due_ = first_tick();
    co_return Result<void>();
  }

  async<Result<Batch>> poll(size_t) override {
    while (!stopped_) {
      const milliseconds left = time_left();
      if (left <= milliseconds(0)) break;
      co_await alarm_->wait(left);
    }
    Batch batch;
    if (stopped_) co_return batch;
    advance();
    batch.push_back(tick());
    co_return batch;
  }

  // A failed tick is left to the error handler; the schedule is unaffected.
  async<Result<void>> settle(std::vector<Receipt>) override { co_return Result<void>(); }
  void stop() override {
    stopped_ = true;
    alarm_->ring();
  }
  // A route that is started again begins a new series, as in Camel.
  async<> close() override {
    due_.reset();
    counter_ = 0;
    co_return;
  }

 private:
  // If the series began in the past, use its next tick; otherwise every restart would fire one.
  SteadyTime first_tick() const {
    const SteadyTime now = clock_.steady();
    if (!options_.time) return now + options_.delay;
    const auto left = std::chrono::ceil<milliseconds>(*options_.time - clock_.wall());
    if (left >= milliseconds(0)) return now + left;
    if (options_.period > milliseconds(0))
      return now + (options_.period + left % options_.period) % options_.period;
    log_.warn("timer:" + options_.name, "its time has passed and it has no period: it never ticks");
    return SteadyTime::max();
  }
  bool exhausted() const {
    return (options_.repeat_count > 0 && counter_ >= options_.repeat_count) ||
           (options_.period == milliseconds(0) && counter_ > 0);
  }
  milliseconds time_left() const {
    if (exhausted()) return milliseconds::max();
    return std::chrono::ceil<milliseconds>(*due_ - clock_.steady());
  }
  void advance() {
    const SteadyTime now = clock_.steady();
    if (!options_.fixed_rate || options_.period == milliseconds(0)) {
      due_ = now + options_.period;
      return;
    }
    const auto missed = (now - *due_) / nanoseconds(options_.period);
    due_ = *due_ + (missed + 1) * nanoseconds(options_.period);
  }
  Exchange tick() {
    ++counter_;
    Exchange exchange;
    if (!options_.include_metadata) return exchange;
    const WallTime now = clock_.wall();
    exchange.created = now;
    exchange.properties.set("CamelTimerName", options_.name);
    exchange.properties.set("CamelTimerCounter", counter_);
    exchange.properties.set("CamelTimerPeriod", int64_t{options_.period.count()});
    if (options_.time) exchange.properties.set("CamelTimerTime", *options_.time);
    exchange.properties.set("CamelTimerFiredTime", now);
    exchange.message.headers.append("CamelTimerFiredTime", now);
    exchange.message.headers.append(
        "CamelMessageTimestamp",
        int64_t{std::chrono::floor<milliseconds>(now.time_since_epoch()).count()});
    return exchange;
  }

  TimerOptions options_;
  Clock& clock_;
  Log& log_;
  std::unique_ptr<Alarm> alarm_;
  std::optional<SteadyTime> due_;
  int64_t counter_ = 0;
  bool stopped_ = false;
};

class TimerEndpoint final : public Endpoint {
 public:
  TimerEndpoint(TimerOptions options, BuildContext& context)
      : options_(std::move(options)), clock_(context.clock()), log_(context.log()) {}
  std::string uri() const override { return "timer:" + options_.name; }
  EndpointTraits traits() const override { return {.only_clock = true}; }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    return std::unique_ptr<Consumer>(std::make_unique<TimerConsumer>(options_, clock_, log_));
  }

 private:
  TimerOptions options_;
  Clock& clock_;
  Log& log_;
};

ConfigSpec timer_spec() {
  ConfigSpec spec;
  spec.name = "timer";
  spec.title = "Timer";
  spec.doc =
      "Starts a route at regular intervals, with an empty body. Ticks that fall "
      "due while the route still works on an earlier one are merged into one "
      "tick.";
  spec.syntax = "timer:timerName";
  spec.consumes = true;
  spec.options = {
      {.name = "timerName",
       .doc = "Name of the timer, for logs and metadata.",
       .example = "every-minute",
       .required = true,
       .path = true},
      {.name = "period",
       .type = OptionType::duration,
       .doc = "Time between two ticks; 0 and -1 mean a single tick.",
       .fallback = "1000",
       .example = "30s",
       .minimum = -1},
      {.name = "delay",
       .type = OptionType::duration,
       .doc =
           "Time from the start to the first tick; not used together with time. -1 ticks at once and then every millisecond, whatever the period.",
       .fallback = "1000",
       .example = "0",
       .minimum = -1},
      {.name = "repeatCount",
       .type = OptionType::integer,
       .doc = "How many ticks in all; 0 means no end.",
       .fallback = "0",
       .example = "1",
       .minimum = 0},
      {.name = "fixedRate",
       .type = OptionType::boolean,
       .doc =
           "Whether the period is kept from tick to tick on a fixed grid, instead of being counted "
           "from the last tick.",
       .fallback = "false"},
      {.name = "time",
       .doc =
           "When the first tick is due, in ISO 8601 form (UTC unless an offset is given) or in "
           "milliseconds since 1970. When it has passed, the timer goes on with the next tick of "
           "its series.",
       .example = "2026-12-01T08:00:00+01:00"},
      {.name = "daemon",
       .type = OptionType::boolean,
       .doc = "Accepted for compatibility with Camel; timers here have no thread of their own.",
       .fallback = "true"},
      {.name = "includeMetadata",
       .type = OptionType::boolean,
       .doc = "Whether each tick carries the properties CamelTimerName, CamelTimerCounter, "
              "CamelTimerPeriod, CamelTimerTime and CamelTimerFiredTime, and the headers "
              "CamelTimerFiredTime and CamelMessageTimestamp.",
       .fallback = "false"},
      nothing_to_bridge(),
  };
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: timer:hello\n"
      "      parameters: {period: 5s, repeatCount: 3}\n"
      "      steps:\n"
      "        - log: \"hello from ${routeId}\"\n";
  return spec;
}

Result<std::unique_ptr<Endpoint>> make_timer(const Config& config, BuildContext& context) {
  TimerOptions options;
  options.name = config.text("timerName");
  options.period = std::max(config.duration("period"), milliseconds(0));
  if (const int64_t number = options.period.count();
      number >= 2 && number <= 60 && config.text("period") == std::to_string(number))
    context.diagnostics().warning(
        code_of({Guess::unclear_time, "bare-period", Certainty::uncertain}), config.where("period"),
        "the period has no unit, so it counts in milliseconds",
        "write " + config.text("period") + "s for seconds, or " + config.text("period") + "ms");
  options.delay = config.duration("delay");
  if (options.delay < milliseconds(0)) options.period = milliseconds(1);
  options.repeat_count = config.integer("repeatCount");
  options.fixed_rate = config.flag("fixedRate");
  options.include_metadata = config.flag("includeMetadata");
  if (config.given("time")) {
    const Result<WallTime> time = to_moment(Value(config.text("time")));
    if (!time) return Error(ErrorKind::config, "time: " + time.error().what, time.error().hint);
    if (expr::is_local_time(config.text("time")))
      context.diagnostics().warning(
          code_of(Guess::unclear_time), config.where("time"),
          "time has no offset, and is read as UTC",
          "write it like 2026-12-01T08:00:00Z or 2026-12-01T08:00:00+01:00");
    options.time = *time;
  }
  return std::unique_ptr<Endpoint>(std::make_unique<TimerEndpoint>(std::move(options), context));
}

}  // namespace

void register_timer_connector(Registry& registry) {
  ComponentInfo info{"timer", timer_spec, make_timer};
  registry.add(std::move(info));
}

}  // namespace drom
