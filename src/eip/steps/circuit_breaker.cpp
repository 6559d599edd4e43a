// Circuit Breaker: runs its steps on a copy of the exchange, unless too many calls have failed. From
// the outside in: fallback, bulkhead, breaker (machines/breaker.hpp), timeout.
#include <algorithm>

#include "base/refusal.hpp"
#include "eip/breaker_options.hpp"
#include "eip/step_samples.hpp"
#include "rt/completions.hpp"
#include "rt/gate.hpp"
#include "rt/run_all.hpp"
#include "spi/background_work.hpp"
#include "spi/exception_match.hpp"
#include "spi/left_to_caller.hpp"
#include "spi/recall.hpp"
#include "spi/step_support.hpp"
#include "spi/trail.hpp"

namespace drom {
namespace {

constexpr size_t kLateMax = 1000;  // calls of one step that still run after their timeout

constexpr std::string_view kSuccessful = "CamelCircuitBreakerSuccessfulExecution";
constexpr std::string_view kFromFallback = "CamelCircuitBreakerResponseFromFallback";
constexpr std::string_view kShortCircuited = "CamelCircuitBreakerResponseShortCircuited";
constexpr std::string_view kTimedOut = "CamelCircuitBreakerResponseTimedOut";
constexpr std::string_view kRejected = "CamelCircuitBreakerResponseRejected";
constexpr std::string_view kIgnored = "CamelCircuitBreakerResponseIgnored";
constexpr std::string_view kState = "CamelCircuitBreakerState";

enum class Verdict : uint8_t {
  succeeded,
  failed,
  timed_out,
  open,
  full,
  ignored,
  unrecorded,
  cancelled
};

// One run of the steps. It outlives its exchange after a timeout.
struct Call {
  Exchange exchange;
  std::optional<Gate::Permit> permit;
  std::shared_ptr<Recall> recall;
  std::unique_ptr<Alarm> ended;
  bool done = false;
  bool late = false;
};

// Returns the ticket also when the coroutine is cancelled.
struct Loan {
  Breaker& breaker;
  Clock& clock;
  Breaker::Ticket ticket;
  Breaker::End end = Breaker::End::ignored;
  ~Loan() { breaker.end(ticket, end, clock.steady()); }
};

bool names(const std::vector<std::string>& exceptions, const Error& error) {
  return std::ranges::any_of(
      exceptions, [&](const std::string& name) { return matches_exception(name, error); });
}

class CircuitBreaker final : public AsyncProcessor {
 public:
  struct Parts {
    BreakerOptions options;
    std::unique_ptr<Pipeline> steps;
    std::unique_ptr<Pipeline> fallback;  // null: none
    bool inherits_handler = false;
  };

  CircuitBreaker(Parts parts, const StepSpec& spec, BuildContext& context)
      : parts_(std::move(parts)),
        breaker_(options().rules),
        background_(BackgroundWork::of(context)),
        samples_(spec, context, [this](Samples& out, const Labels& labels) { read(out, labels); }) {
    if (options().concurrent_max > 0)
      bulkhead_ =
          std::make_shared<Gate>(context.clock(), options().concurrent_max, milliseconds(0));
  }

  async<> run(Batch& batch, Scope& scope) override {
    if (name_.empty()) name_ = scope.step;
    for (Exchange& exchange : batch) {
      Scope inner = scope;
      inner.errors = nullptr;
      const Verdict verdict = co_await attempt(exchange, inner);
      log_change(scope);
      if (verdict == Verdict::cancelled) continue;
      const bool excused = verdict == Verdict::ignored || verdict == Verdict::unrecorded;
      const bool falls_back = parts_.fallback && exchange.failed() && !excused;
      describe(exchange.properties, verdict, excused, falls_back);
      if (falls_back) {
        ++fallbacks_;
        exchange.catch_error();
        note_failure(exchange, scope.route);
        co_await run_one(*parts_.fallback, exchange, inner);
      } else if (passes_on(exchange, verdict)) {
        if (verdict == Verdict::unrecorded)
          scope.log.warn(scope.route, title() +
                                          " drops an error that recordException does not name: " +
                                          exchange.error->what);
        exchange.error = nullptr;
        exchange.error_exhausted = false;
        exchange.flow = Flow::running;
      }
      if (!parts_.inherits_handler) LeftToCaller::mark(exchange, scope);
    }
  }

 private:
  const BreakerOptions& options() const { return parts_.options; }
  std::string title() const { return "CircuitBreaker '" + name_ + "'"; }
  const char* state_name() const {
    if (breaker_.state() == Breaker::State::half_open) return "HALF_OPEN";
    return breaker_.state() == Breaker::State::open ? "OPEN" : "CLOSED";
  }

  // Unless the call succeeds, the exchange fails and keeps its message.
  async<Verdict> attempt(Exchange& exchange, Scope& scope) {
    const auto call = std::make_shared<Call>();
    bool room = late_ < kLateMax;
    if (room && bulkhead_) {
      room = bulkhead_->try_enter();
      if (!room && bulkhead_->waiting() < options().waiting_max)
        room = co_await bulkhead_->enter(options().wait_max);
      if (room) call->permit.emplace(bulkhead_);
    }
    if (!room) co_return refuse(exchange, Verdict::full, scope.clock);
    const std::optional<Breaker::Ticket> ticket = breaker_.ask(scope.clock.steady());
    if (!ticket) co_return refuse(exchange, Verdict::open, scope.clock);
    Loan loan{breaker_, scope.clock, *ticket};
    log_change(scope);
    ++calls_;
    call->exchange = exchange.copy();
    Completions::begin_branch(call->exchange);
    if (options().timeout) {
      co_await perform_in_time(call, scope);
    } else {
      co_await perform(call, scope);
    }
    const Verdict verdict = take_result(*call, exchange);
    if (verdict == Verdict::failed || verdict == Verdict::timed_out) {
      ++failures_;
      loan.end = Breaker::End::failed;
    } else if (verdict == Verdict::succeeded || verdict == Verdict::unrecorded) {
      loan.end = Breaker::End::succeeded;
    }
    co_return verdict;
  }

  Verdict refuse(Exchange& exchange, Verdict why, const Clock& clock) {
    ++refused_;
    exchange.fail(why == Verdict::full ? refusal(kBulkheadFull, "Bulkhead '" + name_ + "' is full")
                                       : refusal(kBreakerOpen, title() + " is " + state_name()));
    exchange.error->what += " and does not permit further calls";
    const milliseconds left = breaker_.time_left(clock.steady());
    if (left.count() > 0) exchange.error->retry_after = left;
    return why;
  }

  async<> perform(std::shared_ptr<Call> call, Scope scope) {
    co_await run_one(*parts_.steps, call->exchange, scope);
    if (call->exchange.completions) co_await Completions::end_branch(call->exchange);
    call->permit.reset();
    call->done = true;
    if (call->late) --late_;
    if (call->ended) call->ended->ring();
  }

  async<> watch(Call& call) {
    co_await call.ended->wait(*options().timeout);
    if (call.done) co_return;
    call.late = true;
    ++late_;
    if (options().timeout_recalls) call.recall->reason = timeout_error();
  }

  async<> perform_in_time(std::shared_ptr<Call> call, Scope& scope) {
    call->recall = Recall::attach_to(call->exchange);
    call->ended = scope.clock.make_alarm();
    if (!call->exchange.unit && call->exchange.transaction == 0) {
      background_.tasks.spawn(name_, perform(call, scope));
      co_return co_await watch(*call);
    }
    // A step must not outlive the transaction that it uses.
    std::vector<async<>> both;
    both.push_back(watch(*call));
    both.push_back(perform(call, scope));
    co_await run_all(std::move(both));
  }

  Error timeout_error() const {
    Error error(ErrorKind::timeout,
                "the steps of " + title() + " took longer than " + to_string(*options().timeout),
                "raise timeoutDuration if they need more time");
    error.type = "java.util.concurrent.TimeoutException";
    return error;
  }

  Verdict take_result(Call& call, Exchange& exchange) {
    Exchange& result = call.exchange;
    if (call.late) {
      ++timeouts_;
      exchange.fail(timeout_error());
      return Verdict::timed_out;
    }
    if (!result.failed()) {
      if (call.recall) detach<Recall>(result);
      Completions::inherit(result, std::move(exchange.completions));
      exchange = std::move(result);
      return Verdict::succeeded;
    }
    exchange.fail(std::move(*result.error));
    exchange.error_exhausted = result.error_exhausted;
    exchange.sent_to = result.sent_to;
    const Error& error = *exchange.error;
    if (error.kind == ErrorKind::cancelled || Recall::reason_for(exchange))
      return Verdict::cancelled;
    if (names(options().ignored, error)) return Verdict::ignored;
    const bool counts = options().recorded.empty() || names(options().recorded, error);
    return counts ? Verdict::failed : Verdict::unrecorded;
  }

  void describe(Properties& out, Verdict verdict, bool excused, bool falls_back) const {
    for (const std::string_view stale : {kShortCircuited, kTimedOut, kRejected, kIgnored})
      out.erase(stale);
    const bool refused = verdict == Verdict::open || verdict == Verdict::full;
    out.set(kSuccessful, verdict == Verdict::succeeded);
    out.set(kFromFallback, falls_back);
    out.set(kState, state_name());
    if (verdict != Verdict::succeeded) out.set(kShortCircuited, falls_back || refused);
    if (verdict == Verdict::timed_out) out.set(kTimedOut, true);
    if (refused) out.set(kRejected, true);
    if (excused) out.set(kIgnored, true);
  }

  // Camel drops these errors. A one-way message would be acknowledged without its effect, so it
  // keeps the error unless the route has asked for that.
  bool passes_on(const Exchange& exchange, Verdict verdict) const {
    const bool one_way = exchange.pattern == ExchangePattern::in_only;
    if (verdict == Verdict::open) return !options().fails_when_open.value_or(one_way);
    return verdict == Verdict::ignored || (verdict == Verdict::unrecorded && !one_way);
  }

  void log_change(const Scope& scope) {
    if (std::exchange(logged_, breaker_.state()) == breaker_.state()) return;
    const bool opened = logged_ == Breaker::State::open;
    if (opened) ++openings_;
    scope.log.write(opened ? LogLevel::warn : LogLevel::info, scope.route,
                    title() + " is " + state_name());
  }

  void read(Samples& out, const Labels& labels) const {
    out.add(labels,
            {{"drom_breaker_state", "0 closed, 1 open, 2 half open.",
              static_cast<int>(breaker_.state())},
             {"drom_breaker_window_calls", "Calls in the sliding window.", breaker_.tally().calls},
             {"drom_breaker_opened_total", "Times that the breaker opened.", openings_},
             {"drom_breaker_calls_total", "Calls that were admitted.", calls_},
             {"drom_breaker_failures_total", "Calls that failed or timed out.", failures_},
             {"drom_breaker_timeouts_total", "Calls that timed out.", timeouts_},
             {"drom_breaker_refused_total", "Calls that breaker or bulkhead refused.", refused_},
             {"drom_breaker_fallbacks_total", "Messages that took the fallback.", fallbacks_}});
  }

  Parts parts_;
  Breaker breaker_;
  std::shared_ptr<Gate> bulkhead_;  // null: none
  BackgroundWork& background_;
  std::string name_;  // the planner names a step after it is made
  Breaker::State logged_ = Breaker::State::closed;
  size_t late_ = 0;
  uint64_t openings_ = 0, calls_ = 0, failures_ = 0, timeouts_ = 0, refused_ = 0, fallbacks_ = 0;
  StepSamples samples_;
};

ConfigSpec fallback_spec() {
  ConfigSpec spec;
  spec.name = "onFallback";
  spec.title = "On Fallback";
  spec.doc = "Steps for a call that failed or was refused. They get the message as it was before.";
  spec.options = {{.name = "fallbackViaNetwork",
                   .type = OptionType::boolean,
                   .doc = "Must be false, as in Camel.",
                   .fallback = "false"}};
  spec.steps = StepsRule::optional;
  return spec;
}

ConfigSpec circuit_breaker_spec() {
  ConfigSpec spec;
  spec.name = "circuitBreaker";
  spec.title = "Circuit Breaker";
  spec.doc =
      "Stops running its steps for a while when too many calls fail or are slow, then tries a few "
      "calls again. It can also limit the time of a call and the number of calls at once.";
  spec.options = {{.name = "configuration",
                   .type = OptionType::reference,
                   .doc = "A bean with settings; each breaker still has its own state."},
                  {.name = "inheritErrorHandler",
                   .type = OptionType::boolean,
                   .doc = "Gives an error that leaves the breaker to the route's error handler.",
                   .fallback = "false"}};
  spec.steps = StepsRule::required;
  spec.clauses = {resilience4j_spec(), fault_tolerance_spec(), fallback_spec()};
  spec.example =
      "- circuitBreaker:\n    steps:\n      - to: mock:prices\n    onFallback:\n      steps:\n"
      "        - setBody: {constant: unknown}\n";
  return spec;
}

Step make_circuit_breaker(const StepSpec& spec, const Config& config, BuildContext& context) {
  CircuitBreaker::Parts parts{read_breaker_options(spec, config, context),
                              context.build_pipeline(spec.steps), nullptr,
                              config.flag("inheritErrorHandler")};
  for (const StepSpec& clause : spec.clauses) {
    if (clause.name != "onFallback" || is_disabled(clause, context)) continue;
    const Config fallback = clause_config(fallback_spec(), clause, context);
    if (fallback.flag("fallbackViaNetwork"))
      context.diagnostics().error("E0505", fallback.where("fallbackViaNetwork"),
                                  "fallbackViaNetwork must be false",
                                  "leave it out: any fallback can use the network");
    parts.fallback = context.build_pipeline(clause.steps);
  }
  if (!parts.fallback && !parts.options.fails_when_open.has_value())
    context.diagnostics().warning("E0511", spec.where,
                                  "while this breaker is open, requests skip its steps and go on",
                                  "add onFallback, or set throwExceptionWhenHalfOpenOrOpenState");
  return Step(std::make_unique<CircuitBreaker>(std::move(parts), spec, context));
}

}  // namespace

void register_circuit_breaker_step(Registry& registry) {
  registry.add(StepInfo{"circuitBreaker", circuit_breaker_spec, make_circuit_breaker});
  register_breaker_configurations(registry);
}

}  // namespace drom
