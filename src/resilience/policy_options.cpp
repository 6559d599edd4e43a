#include "resilience/policy_options.hpp"

#include "config/identifiers.hpp"
#include "spi/step_support.hpp"

namespace drom {
namespace {

using enum OptionType;

OptionSpec count(const char* name, const char* fallback, int64_t minimum, const char* doc) {
  return bounded(option(name, integer, doc, fallback), minimum, 1'000'000);
}

OptionSpec span(const char* name, const char* fallback, int64_t minimum, const char* doc) {
  return bounded(option(name, duration, doc, fallback), minimum, INT32_MAX);
}

double percent(const Config& config, const std::string& name, Diagnostics& problems) {
  const double ratio = config.number(name);
  const bool fits = ratio > 0 && ratio <= 1;
  if (!fits)
    problems.error("E0505", config.where(name),
                   "'" + name + "' is " + config.text(name) + ", which is no ratio",
                   "write a number above 0 and up to 1: half of the calls is 0.5");
  return ratio * 100 * (1 - 1e-12);  // 0.07 * 100 is above 7
}

milliseconds limit(const Config& config, std::string_view name) {
  return config.duration(name).count() == 0 ? milliseconds::max() : config.duration(name);
}

void check_pairs(const Config& config, Diagnostics& problems) {
  const auto needs = [&](const std::string& one, const std::string& other) {
    if (config.given(one) && !config.given(other))
      problems.error("E0505", config.where(one), "'" + one + "' needs '" + other + "'",
                     "write both or neither; see `drom doc drom.resilience`");
  };
  needs("lastGood", "maxAge");
  needs("maxAge", "lastGood");
  needs("lastGoodSize", "lastGood");
  needs("ratePeriod", "rateLimit");
  needs("slowCallRatio", "slowCallDuration");
  if (config.given("attemptTimeout") &&
      config.duration("attemptTimeout") > limit(config, "totalTimeout"))
    problems.warning(
        "E0511", config.where("attemptTimeout"),
        "totalTimeout ends an attempt earlier, after " + to_string(config.duration("totalTimeout")),
        "raise totalTimeout too");
}

}  // namespace

ConfigSpec policy_spec() {
  ConfigSpec spec;
  spec.name = "drom.resilience";
  spec.title = "Resilience Policy";
  spec.doc =
      "Guards the targets and circuitBreaker steps that name it in their option `resilience`, with "
      "one limiter and one breaker for all of them. From the outside in: fallback, limits, total "
      "timeout, retry, circuit breaker, attempt timeout.";
  spec.options = {
      option(
          "fallback", text,
          "The direct: route that answers a call which was refused or failed for a temporary reason."),
      option("lastGood", expression,
             "A key: the target's last good reply for it answers before the fallback does.", "",
             "${header.sku}"),
      span("maxAge", "", 1, "The greatest age of such a reply; required with lastGood."),
      bounded(option("lastGoodSize", size, "The memory for these replies; the oldest leave first.",
                     "16MB"),
              1, INT64_MAX),
      count("concurrencyLimit", "1000", 1, "Calls that run at once."),
      count("rateLimit", "", 1, "Calls that begin within any ratePeriod; retries do not count."),
      span("ratePeriod", "1s", 1, "The period of rateLimit."),
      count("queueLimit", "0", 0,
            "Calls that wait at these limits, each at most for totalTimeout."),
      span("totalTimeout", "30s", 0, "For all attempts and the waits between them; 0 is no limit."),
      count("maxRetries", "3", 0, "Attempts after the first."),
      span("retryDelay", "2s", 1, "The wait before the first retry; it doubles each time."),
      span("maxRetryDelay", "30s", 1, "The longest wait; a Retry-After above it ends the retries."),
      option("jitter", boolean, "Shortens each wait by up to a half, at random.", "true"),
      option("repeatable", boolean, "Declares that every call under this policy can be made twice.",
             "false"),
      option("failureRatio", number, "The breaker opens at this share of failed attempts.", "0.1"),
      count("minimumThroughput", "100", 1, "Fewer attempts in samplingDuration are not judged."),
      span("samplingDuration", "30s", 1000, "The breaker's window, in whole seconds."),
      count("consecutiveFailures", "", 1,
            "It also opens after this many failures in a row, however far apart."),
      span("slowCallDuration", "", 1, "An attempt that takes longer is slow."),
      option("slowCallRatio", number, "It also opens at this share of slow attempts.", "1"),
      span("breakDuration", "5s", 1, "How long it stays open."),
      count("halfOpenCalls", "1", 1, "The probes after that time; all must succeed."),
      option("unreadyWhenOpen", boolean, "Fails /health/ready during a break.", "false"),
      span("attemptTimeout", "10s", 0, "For one attempt; 0 is no limit.")};
  spec.example =
      "- beans:\n    - name: payments\n      type: drom.resilience\n"
      "      properties: {attemptTimeout: 1s, minimumThroughput: 5}\n";
  return spec;
}

PolicyOptions read_policy_options(const Config& config, Diagnostics& problems) {
  check_pairs(config, problems);
  const auto whole = [&](std::string_view name) {
    return static_cast<size_t>(config.integer(name));
  };
  PolicyOptions out;
  out.fallback_uri = config.text("fallback");
  out.fallback_where = config.where("fallback");
  out.last_good_key =
      expecting_value(config.expression("lastGood"), config.text("lastGood"), "the key");
  out.last_good_age = config.duration("maxAge");
  out.last_good_bytes = whole("lastGoodSize");
  out.concurrent_max = whole("concurrencyLimit");
  out.waiting_max = whole("queueLimit");
  out.rate_max = whole("rateLimit");
  out.rate_period = config.duration("ratePeriod");
  out.total_timeout = limit(config, "totalTimeout");
  out.attempt_timeout = limit(config, "attemptTimeout");
  for (const char* const name : {"totalTimeout", "attemptTimeout"})
    if (config.given(name))
      out.written_timeout = std::max(out.written_timeout, config.duration(name));
  out.retry = {.retries_max = static_cast<int>(config.integer("maxRetries")),
               .backoff = {.initial = config.duration("retryDelay"),
                           .maximum = config.duration("maxRetryDelay"),
                           .jitter = config.flag("jitter") ? 0.5 : 0}};
  if (!config.given("maxRetryDelay"))
    out.retry.backoff.maximum = std::max(out.retry.backoff.maximum, out.retry.backoff.initial);
  out.asks_for_retries = config.given("maxRetries") && out.retry.retries_max > 0;
  out.repeatable = config.flag("repeatable");
  out.breaker = {
      .window =
          std::chrono::ceil<std::chrono::seconds>(config.duration("samplingDuration")).count(),
      .unit = BreakerRules::Unit::seconds,
      .calls_min = config.integer("minimumThroughput"),
      .failed_percent = percent(config, "failureRatio", problems),
      .slow_percent = percent(config, "slowCallRatio", problems),
      .slow_above = std::min(limit(config, "slowCallDuration"), milliseconds(INT32_MAX)),
      .open_for = config.duration("breakDuration"),
      .probes = config.integer("halfOpenCalls"),
      .every_probe_must_pass = true,
      .failures_in_row = config.integer("consecutiveFailures")};
  const milliseconds longest = std::min(out.attempt_timeout, out.total_timeout);
  if (longest != milliseconds::max()) out.breaker.probe_term += longest;
  out.unready_when_open = config.flag("unreadyWhenOpen");
  return out;
}

}  // namespace drom
