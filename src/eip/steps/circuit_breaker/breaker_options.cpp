#include "eip/steps/circuit_breaker/breaker_options.hpp"

#include <algorithm>

#include "config/option_value.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

using enum OptionType;

OptionSpec count(const char* name, const char* fallback, const char* doc, int64_t minimum = 1) {
  return number_option(name, doc, fallback, minimum, 1'000'000);
}

OptionSpec span(const char* name, const char* fallback, const char* doc, int64_t minimum = 1) {
  return number_option(name, doc, fallback, minimum, INT32_MAX, duration);
}

void add_shared_options(ConfigSpec& spec, const char* concurrent) {
  spec.options.insert(
      spec.options.end(),
      {{.name = "timeoutEnabled",
        .type = boolean,
        .doc = "Limits the time of a call.",
        .fallback = "false"},
       span("timeoutDuration", "1s", "A call that takes longer has failed."),
       {.name = "bulkheadEnabled",
        .type = boolean,
        .doc = "Limits the calls that run at once.",
        .fallback = "false"},
       count("bulkheadMaxConcurrentCalls", concurrent, "How many calls can run at once."),
       {.name = "throwExceptionWhenHalfOpenOrOpenState",
        .type = boolean,
        .doc =
            "Without onFallback: false lets a refused message skip the steps and go on. Otherwise it fails."}});
}

struct BreakerBean {
  std::string dialect;
  Config config;
};

// The sources of one dialect's settings.
class Layers {
 public:
  Layers(const ConfigSpec& spec, const std::string& prefix, const StepSpec& step,
         const BreakerBean* bean, BuildContext& context)
      : problems_(context.diagnostics()) {
    for (const StepSpec& clause : step.clauses)
      if (clause.name == spec.name) layers_.push_back(clause_config(spec, clause, context));
    if (bean && bean->dialect == spec.name) layers_.push_back(bean->config);
    std::vector<OptionText> found;
    for (const OptionSpec& option : spec.options) {
      std::optional<std::string> value = context.properties().property(prefix + option.name);
      if (!value) value = context.properties().property(prefix + dashed(option.name));
      if (!value) continue;
      OptionText& written = found.emplace_back();
      written.name = option.name;
      written.text = std::move(*value);
      written.where = step.where;
    }
    by_properties_ = !found.empty();
    layers_.push_back(node_config(spec, found, step.where, context));
  }

  bool by_step() const { return layers_.size() > 1; }
  bool by_properties() const { return by_properties_; }
  const Config& of(std::string_view name) const {
    for (const Config& layer : layers_)
      if (layer.given(name)) return layer;
    return layers_.back();
  }
  bool flag(std::string_view name) const { return of(name).flag(name); }
  int64_t whole(std::string_view name) const { return of(name).integer(name); }
  milliseconds time(std::string_view name) const { return of(name).duration(name); }

  double percent(const std::string& name) const {
    const double value = of(name).number(name);
    if (of(name).has(name) && (value <= 0 || value > 100))
      problems_.error("E0505", of(name).where(name), "'" + name + "' is no percentage",
                      "write a number above 0 and up to 100");
    return value;
  }

  // Camel reads a bare number as seconds before 4.22 and as milliseconds from then on.
  milliseconds time_of_either_unit(const std::string& name) const {
    const std::optional<int64_t> bare = parse_integer(of(name).text(name));
    if (!bare || *bare >= 1000 || *bare < 1) return time(name);
    const milliseconds out(*bare < 100 ? *bare * 1000 : *bare);
    problems_.warning("E0511", of(name).where(name),
                      "'" + name + "' has no unit and is taken as " + to_string(out),
                      "add s or ms: Camel reads seconds before 4.22 and milliseconds from then on");
    return out;
  }

 private:
  Diagnostics& problems_;
  std::vector<Config> layers_;  // nearest first
  bool by_properties_ = false;
};

BreakerOptions shared_options(const Layers& in) {
  BreakerOptions out;
  if (in.flag("timeoutEnabled")) out.timeout = in.time("timeoutDuration");
  if (in.flag("bulkheadEnabled"))
    out.concurrent_max = static_cast<size_t>(in.whole("bulkheadMaxConcurrentCalls"));
  const std::string_view fails = "throwExceptionWhenHalfOpenOrOpenState";
  if (in.of(fails).has(fails)) out.fails_when_open = in.flag(fails);
  return out;
}

BreakerOptions from_resilience4j(const Layers& in) {
  BreakerOptions out = shared_options(in);
  const bool timed = in.of("slidingWindowType").text("slidingWindowType") == "TIME_BASED";
  out.rules = {.window = in.whole("slidingWindowSize"),
               .unit = timed ? BreakerRules::Unit::seconds : BreakerRules::Unit::calls,
               .calls_min = in.whole("minimumNumberOfCalls"),
               .failed_percent = in.percent("failureRateThreshold"),
               .slow_percent = in.percent("slowCallRateThreshold"),
               .slow_above = in.time_of_either_unit("slowCallDurationThreshold"),
               .open_for = in.time_of_either_unit("waitDurationInOpenState"),
               .probes = in.whole("permittedNumberOfCallsInHalfOpenState"),
               .half_open_max = in.time("maxWaitDurationInHalfOpenState")};
  out.rules.probe_term = std::max(out.rules.probe_term, out.rules.slow_above);
  out.timeout_recalls = in.flag("timeoutCancelRunningFuture");
  out.wait_max = in.time("bulkheadMaxWaitDuration");
  out.recorded = in.of("recordException").list("recordException");
  out.ignored = in.of("ignoreException").list("ignoreException");
  return out;
}

BreakerOptions from_fault_tolerance(const Layers& in) {
  BreakerOptions out = shared_options(in);
  out.rules = {.window = in.whole("requestVolumeThreshold"),
               .calls_min = in.whole("requestVolumeThreshold"),
               .failed_percent = in.percent("failureRatio"),
               .slow_above = milliseconds(INT32_MAX),
               .open_for = in.time("delay"),
               .probes = in.whole("successThreshold"),
               .every_probe_must_pass = true};
  out.wait_max = milliseconds::max();
  out.waiting_max = static_cast<size_t>(in.whole("bulkheadWaitingTaskQueue"));
  return out;
}

template <ConfigSpec (*Dialect)()>
BeanInfo bean_of(const char* java_class) {
  const auto spec = [] {
    ConfigSpec out = Dialect();
    out.name = "drom." + out.name;
    out.example = "- beans:\n    - name: careful\n      type: " + out.name +
                  "\n      properties: {timeoutEnabled: true}\n";
    return out;
  };
  const auto make = [](const std::string& name, const Config& config, BuildContext& context) {
    context.registry().bind(name,
                            std::make_shared<BreakerBean>(BreakerBean{Dialect().name, config}));
    return Result<void>();
  };
  return {.type = spec().name, .spec = spec, .make = make, .aliases = {java_class}};
}

constexpr const char* kNoJava = "write the settings as options: there are no Java objects here";

}  // namespace

ConfigSpec resilience4j_spec() {
  ConfigSpec spec;
  spec.name = "resilience4jConfiguration";
  spec.title = "Resilience4j Configuration";
  spec.doc = "Settings of a circuit breaker. The properties camel.resilience4j.NAME are defaults.";
  spec.options = {
      {.name = "failureRateThreshold",
       .type = number,
       .doc = "Opens at this percentage of failed calls.",
       .fallback = "50"},
      {.name = "slidingWindowType",
       .type = enumeration,
       .doc = "Whether the window holds the latest calls or the latest seconds.",
       .fallback = "COUNT_BASED",
       .values = {"COUNT_BASED", "TIME_BASED"}},
      count("slidingWindowSize", "100", "The calls or seconds in the window."),
      count("minimumNumberOfCalls", "100", "Fewer calls in the window are not judged."),
      span("waitDurationInOpenState", "60s", "How long it stays open; write the unit."),
      count("permittedNumberOfCallsInHalfOpenState", "10", "The probes after that time."),
      span("maxWaitDurationInHalfOpenState", "0",
           "Opens again if the probes decide nothing in this time; 0 is no limit.", 0),
      {.name = "slowCallRateThreshold",
       .type = number,
       .doc = "Opens at this percentage of slow calls.",
       .fallback = "100"},
      span("slowCallDurationThreshold", "60s", "A call that takes longer is slow; write the unit."),
      {.name = "recordException",
       .type = list,
       .doc = "Only these errors count and lead to the fallback; named as in onException."},
      {.name = "ignoreException",
       .type = list,
       .doc = "These errors do not count: the message goes on as it was before the breaker."}};
  add_shared_options(spec, "25");
  spec.options.insert(
      spec.options.end(),
      {span("bulkheadMaxWaitDuration", "0", "How long a call waits at a full bulkhead.", 0),
       {.name = "timeoutCancelRunningFuture",
        .type = boolean,
        .doc = "Starts no further step of a call after its timeout.",
        .fallback = "true"},
       {.name = "automaticTransitionFromOpenToHalfOpenEnabled",
        .type = boolean,
        .doc = "Ignored: the first call after the wait is a probe in any case."}});
  for (const char* name : {"asynchronous", "bulkheadFairCallHandlingEnabled", "micrometerEnabled",
                           "slidingWindowSynchronizationStrategy", "timeoutExecutorService",
                           "writableStackTraceEnabled"})
    spec.options.push_back({.name = name, .doc = "Ignored: it only tunes Java."});
  spec.foreign = {{"circuitBreaker", kNoJava}, {"config", kNoJava}};
  return spec;
}

ConfigSpec fault_tolerance_spec() {
  ConfigSpec spec;
  spec.name = "faultToleranceConfiguration";
  spec.title = "Fault Tolerance Configuration";
  spec.doc =
      "Settings of a circuit breaker in the terms of MicroProfile. The properties camel.faulttolerance.NAME are defaults.";
  spec.options = {{.name = "failureRatio",
                   .type = number,
                   .doc = "Opens at this percentage of failed calls.",
                   .fallback = "50"},
                  count("requestVolumeThreshold", "20", "How many of the latest calls are judged."),
                  span("delay", "5s", "How long it stays open.", 0),
                  count("successThreshold", "1", "The probes that must all succeed to close it.")};
  add_shared_options(spec, "10");
  spec.options.push_back(
      count("bulkheadWaitingTaskQueue", "10", "How many calls wait at a full bulkhead.", 0));
  for (const char* name : {"threadOffloadExecutorService", "timeoutPoolSize"})
    spec.options.push_back({.name = name, .doc = "Ignored: there is no thread pool."});
  spec.foreign = {{"circuitBreaker", kNoJava}, {"typedGuard", kNoJava}};
  return spec;
}

void register_breaker_configurations(Registry& registry) {
  registry.add(
      bean_of<resilience4j_spec>("org.apache.camel.model.Resilience4jConfigurationDefinition"));
  registry.add(bean_of<fault_tolerance_spec>(
      "org.apache.camel.model.FaultToleranceConfigurationDefinition"));
  registry.allow_copies(PartKind::bean_type, "drom.resilience4jConfiguration");
  registry.allow_copies(PartKind::bean_type, "drom.faultToleranceConfiguration");
}

BreakerOptions read_breaker_options(const StepSpec& step, const Config& config,
                                    BuildContext& context) {
  const std::string& name = config.text("configuration");
  const BreakerBean* const bean = context.registry().find<BreakerBean>(name);
  if (!bean && !name.empty())
    context.diagnostics().error("E0502", config.where("configuration"),
                                "there is no circuit breaker configuration '" + name + "'",
                                "declare a bean of the type drom.resilience4jConfiguration");
  const Layers resilience(resilience4j_spec(), "camel.resilience4j.", step, bean, context);
  const Layers tolerance(fault_tolerance_spec(), "camel.faulttolerance.", step, bean, context);
  const auto chosen =
      resilience.by_step() || tolerance.by_step() ? &Layers::by_step : &Layers::by_properties;
  if (!(tolerance.*chosen)()) return from_resilience4j(resilience);
  if ((resilience.*chosen)())
    context.diagnostics().error(
        "E0505", step.where,
        "the circuit breaker has settings for both Resilience4j and Fault Tolerance",
        "keep one of the two");
  return from_fault_tolerance(tolerance);
}

}  // namespace drom
