// Circuit Breaker: runs its steps on a copy of the exchange, unless too many calls have failed. From
// the outside in: fallback, bulkhead, breaker (machines/breaker.hpp), timeout. A resilience policy can
// replace the last three.
#include <algorithm>
#include <array>

#include "base/answer.hpp"
#include "base/refusal.hpp"
#include "eip/step_samples.hpp"
#include "eip/steps/circuit_breaker/breaker_options.hpp"
#include "resilience/guarded.hpp"
#include "resilience/policies.hpp"
#include "rt/gate.hpp"
#include "spi/attachments/caller.hpp"
#include "spi/attachments/handling.hpp"
#include "spi/attachments/recall.hpp"
#include "spi/attachments/required_call.hpp"
#include "spi/deliveries.hpp"
#include "spi/exception_match.hpp"
#include "spi/load/call_sites.hpp"
#include "spi/outage_rule.hpp"
#include "spi/placement.hpp"
#include "spi/step_support.hpp"
#include "spi/trace/trail.hpp"
#include "spi/trace_context.hpp"

namespace drom {
namespace {

constexpr size_t kLateMax = 1000;  // calls of one step that still run after their timeout

constexpr std::string_view kSuccessful = "CamelCircuitBreakerSuccessfulExecution";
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
  degraded,  // the policy's fallback has answered
  cancelled
};

bool names(const std::vector<std::string>& exceptions, const Error& error) {
  return std::ranges::any_of(
      exceptions, [&](const std::string& name) { return matches_exception(name, error); });
}

class CircuitBreaker final : public AsyncProcessor {
 public:
  struct Parts {
    BreakerOptions options;
    std::shared_ptr<Pipeline> steps;
    std::unique_ptr<Pipeline> fallback;  // null: none
    bool inherits_handler = false;
    std::unique_ptr<Guarded> guarded{};  // null: the step has its own breaker
    HandlerEffect fallback_effect = {};
    std::shared_ptr<const Delivering> delivering = {};
  };

  CircuitBreaker(Parts parts, const StepSpec& spec, BuildContext& context)
      : parts_(std::move(parts)),
        seat_(Placement::of(context).seat()),
        common_(common_of(spec, context)),
        breaker_(common_->breaker),
        bulkhead_(common_->bulkhead),
        runs_(context, common_->runs),
        samples_(spec, context, [this](Samples& out, const Labels& labels) { read(out, labels); }) {
  }

  async<> run(Batch& batch, Scope& scope) override {
    if (name_.empty()) name_ = scope.step;
    for (Exchange& exchange : batch) {
      Scope inner = scope;
      inner.errors = nullptr;
      async<Verdict> call =
          parts_.guarded ? attempt_by_policy(exchange, inner) : attempt(exchange, inner);
      const Verdict verdict = co_await std::move(call);
      log_change(scope);
      if (verdict == Verdict::cancelled) continue;
      const bool excused = verdict == Verdict::ignored || verdict == Verdict::unrecorded;
      const bool keeps_error = exchange.failed() && verdict != Verdict::ignored &&
                               (attached<RequiredCall>(exchange) || fallback_would_lose(exchange));
      const bool falls_back = parts_.fallback && exchange.failed() && !excused && !keeps_error;
      describe(exchange.properties, verdict, excused, falls_back || verdict == Verdict::degraded);
      if (falls_back) {
        ++fallbacks_;
        exchange.catch_error();
        note_failure(exchange, scope.route);
        co_await run_one(*parts_.fallback, exchange, inner);
      } else if (!keeps_error && passes_on(exchange, verdict)) {
        if (verdict == Verdict::unrecorded)
          log_about(exchange, scope.log)
              ->warn(scope.route, title() + " drops an error that recordException does not name: " +
                                      with_answer(*exchange.error));
        exchange.error = nullptr;
        exchange.error_exhausted = false;
        exchange.flow = Flow::running;
      }
      if (!parts_.inherits_handler) Handling::leave_to_caller(exchange, scope);
    }
  }

 private:
  // For the copies of the step on all shards.
  struct Common {
    Common(const BreakerRules& rules, BreakerBoard* board, const std::string& name)
        : breaker(rules, board, name) {}
    SharedBreaker breaker;
    std::shared_ptr<Gate> bulkhead;
    std::shared_ptr<TimedRuns::Counts> runs = std::make_shared<TimedRuns::Counts>();
  };

  std::shared_ptr<Common> common_of(const StepSpec& spec, BuildContext& context) const {
    const std::string id = spec.text("id").empty() ? spec.name : std::string(spec.text("id"));
    BreakerBoard* const board = parts_.guarded ? nullptr : &BreakerBoard::of(context);
    return Placement::of(context).common<Common>(context.route_id(), [&] {
      auto out = std::make_shared<Common>(options().rules, board,
                                          std::string(context.route_id()) + "/" + id);
      if (options().concurrent_max > 0)
        out->bulkhead = std::make_shared<Gate>(context.clock(), options().concurrent_max);
      return out;
    });
  }

  const BreakerOptions& options() const { return parts_.options; }
  std::string title() const { return "CircuitBreaker '" + name_ + "'"; }
  static const char* name_of(Breaker::State state) {
    constexpr std::array kNames{"CLOSED", "OPEN", "HALF_OPEN", "FORCED_OPEN", "DISABLED"};
    return kNames.at(static_cast<size_t>(state));
  }
  const char* state_name() const {
    return name_of((parts_.guarded ? parts_.guarded->policy().breaker() : breaker_).state());
  }

  async<Verdict> attempt_by_policy(Exchange& exchange, Scope& scope) {
    exchange.properties.erase(kFromFallback);
    co_await parts_.guarded->call(exchange, scope);
    const Value* const degraded = exchange.properties.find(kFromFallback);
    if (!exchange.failed())
      co_return degraded && *degraded == Value(true) ? Verdict::degraded : Verdict::succeeded;
    const Error& error = *exchange.error;
    if (error.kind == ErrorKind::cancelled || Recall::reason_for(exchange))
      co_return Verdict::cancelled;
    if (is_refusal(error)) co_return error.type == kBreakerOpen ? Verdict::open : Verdict::full;
    co_return error.kind == ErrorKind::timeout ? Verdict::timed_out : Verdict::failed;
  }

  // Unless the call succeeds, the exchange fails and keeps its message.
  async<Verdict> attempt(Exchange& exchange, Scope& scope) {
    std::shared_ptr<Gate::Permit> permit;
    bool room = runs_.late() < kLateMax;
    if (room && bulkhead_) {
      room = bulkhead_->try_enter();
      if (!room && bulkhead_->waiting() < options().waiting_max)
        room = co_await bulkhead_->enter(options().wait_max, scope.clock, seat_);
      if (room) permit = std::make_shared<Gate::Permit>(bulkhead_);
    }
    if (!room) co_return refuse(exchange, Verdict::full, scope.clock);
    const std::optional<Breaker::Ticket> ticket = breaker_.ask(scope.clock.steady());
    if (!ticket) co_return refuse(exchange, Verdict::open, scope.clock);
    BreakerLoan loan{breaker_, scope.clock, *ticket};
    log_change(scope);
    ++calls_;
    const auto call = std::make_shared<TimedRun>(parts_.steps, exchange);
    call->held = std::move(permit);
    call->timeout = options().timeout.value_or(milliseconds::max());
    if (options().timeout_recalls) call->recall_reason = [this] { return timeout_error(); };
    co_await runs_.run(call, scope);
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
    if (const auto record = attached<CallRecord>(exchange)) ++record->barred;
    exchange.fail(why == Verdict::full ? refusal(kBulkheadFull, "Bulkhead '" + name_ + "' is full")
                                       : refusal(kBreakerOpen, title() + " is " + state_name()));
    exchange.error->what += " and does not permit further calls";
    const milliseconds left = breaker_.time_left(clock.steady());
    if (left.count() > 0) exchange.error->retry_after = left;
    return why;
  }

  Error timeout_error() const {
    Error error(ErrorKind::timeout,
                "the steps of " + title() + " took longer than " + to_string(*options().timeout),
                "raise timeoutDuration if they need more time");
    error.type = "java.util.concurrent.TimeoutException";
    return error;
  }

  Verdict take_result(TimedRun& call, Exchange& exchange) {
    if (call.late) {
      ++timeouts_;
      exchange.fail(timeout_error());
      return Verdict::timed_out;
    }
    call.hand_over(exchange);
    if (!exchange.failed()) return Verdict::succeeded;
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

  bool fallback_would_lose(const Exchange& exchange) const {
    return parts_.fallback && parts_.fallback_effect.drops_at(*parts_.delivering) &&
           parts_.fallback_effect.lets_pass(exchange);
  }

  // Camel drops these errors. The message would count as done without its effect, so it keeps the
  // error unless the route has asked for that.
  bool passes_on(const Exchange& exchange, Verdict verdict) const {
    if (verdict == Verdict::open) return !options().fails_when_open.value_or(true);
    return verdict == Verdict::ignored || (verdict == Verdict::unrecorded && has_caller(exchange));
  }

  void log_change(const Scope& scope) {
    const std::optional<Breaker::State> state = breaker_.take_change();
    if (!state) return;
    const bool opened = *state == Breaker::State::open;
    if (opened) ++openings_;
    scope.log.write(opened ? LogLevel::warn : LogLevel::info, scope.route,
                    title() + " is " + name_of(*state));
  }

  void read(Samples& out, const Labels& labels) const {
    out.add(labels,
            {{"drom_breaker_fallbacks_total", "Messages that took the fallback.", fallbacks_}});
    if (parts_.guarded) return;
    out.add(labels,
            {{"drom_breaker_state", "0 closed, 1 open, 2 half open.",
              static_cast<int>(breaker_.state())},
             {"drom_breaker_window_calls", "Calls in the sliding window.",
              breaker_.snapshot().tally().calls},
             {"drom_breaker_opened_total", "Times that the breaker opened.", openings_},
             {"drom_breaker_calls_total", "Calls that were admitted.", calls_},
             {"drom_breaker_failures_total", "Calls that failed or timed out.", failures_},
             {"drom_breaker_timeouts_total", "Calls that timed out.", timeouts_},
             {"drom_breaker_refused_total", "Calls that breaker or bulkhead refused.", refused_}});
  }

  Parts parts_;
  Seat seat_;
  std::shared_ptr<Common> common_;
  SharedBreaker& breaker_;
  std::shared_ptr<Gate> bulkhead_;  // null: none
  TimedRuns runs_;
  std::string name_;  // the planner names a step after it is made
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
  spec.options = {
      {.name = "configuration",
       .type = OptionType::reference,
       .doc = "A bean with settings; each breaker still has its own state."},
      {.name = "resilience",
       .type = OptionType::reference,
       .doc = "A drom.resilience bean, whose limits, retries and breaker the step shares."},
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

// Null: reported.
std::unique_ptr<Guarded> guard_steps(std::shared_ptr<Pipeline> steps, const StepSpec& spec,
                                     const Config& config, BuildContext& context) {
  const Location where = config.where("resilience");
  const auto configures = [](const StepSpec& clause) { return clause.name != "onFallback"; };
  if (config.has("configuration") || std::ranges::any_of(spec.clauses, configures))
    context.diagnostics().error("E0505", where,
                                "the circuit breaker has both a policy and settings of its own",
                                "keep one of the two");
  Policies& policies = Policies::of(context);
  const Result<std::shared_ptr<Policy>> policy = policies.named(config.text("resilience"));
  if (!policy) {
    context.diagnostics().error("E0502", where, policy.error().what, policy.error().hint);
    return nullptr;
  }
  policies.note_use(**policy, {.redelivered = config.flag("inheritErrorHandler")}, where);
  return std::make_unique<Guarded>(**policy, Guarded::Target{std::move(steps), policies.next_id(),
                                                             "the steps of the circuit breaker"});
}

Step make_circuit_breaker(const StepSpec& spec, const Config& config, BuildContext& context) {
  std::optional<CallSites::Uncertain> can_be_refused(std::in_place, context);
  CircuitBreaker::Parts parts{read_breaker_options(spec, config, context),
                              context.build_pipeline(spec.steps), nullptr,
                              config.flag("inheritErrorHandler")};
  can_be_refused.reset();
  parts.delivering = Deliveries::add_block(context);
  for (const StepSpec& clause : spec.clauses) {
    if (clause.name != "onFallback" || is_disabled(clause, context)) continue;
    const Config fallback = clause_config(fallback_spec(), clause, context);
    if (fallback.flag("fallbackViaNetwork"))
      context.diagnostics().error("E0505", fallback.where("fallbackViaNetwork"),
                                  "fallbackViaNetwork must be false",
                                  "leave it out: any fallback can use the network");
    const size_t first_call = RouteGraph::of(context).next_call();
    parts.fallback = context.build_pipeline(clause.steps);
    parts.fallback_effect = HandlerEffect(clause.steps, first_call, context);
  }
  if (config.has("resilience")) {
    parts.guarded = guard_steps(parts.steps, spec, config, context);
    parts.options.fails_when_open = true;
  }
  return Step(std::make_unique<CircuitBreaker>(std::move(parts), spec, context));
}

}  // namespace

void register_circuit_breaker_step(Registry& registry) {
  registry.add(StepInfo{"circuitBreaker",
                        circuit_breaker_spec,
                        make_circuit_breaker,
                        {.has_span = true, .copies = true, .keeps_body = true}});
  register_breaker_configurations(registry);
}

}  // namespace drom
