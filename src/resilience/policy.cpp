#include "resilience/policy.hpp"

#include "base/answer.hpp"
#include "base/refusal.hpp"
#include "drom/rt/body_stream.hpp"
#include "model/header_nature.hpp"
#include "spi/attachments/required_call.hpp"
#include "spi/call_record.hpp"
#include "spi/placement.hpp"
#include "spi/trace/trail.hpp"
#include "spi/trace_context.hpp"

namespace drom {
namespace {

// The retry_after of a refusal that ends with another call or by hand.
constexpr milliseconds kUnknownWait{1000};

struct Inside {
  Gate& gate;
  ~Inside() { gate.leave(); }
};

void resume(Exchange& exchange) {
  exchange.error = nullptr;
  exchange.error_exhausted = false;
  exchange.flow = Flow::running;
}

void begin_retry(Exchange& exchange, Attempt& attempt) {
  resume(exchange);
  attempt.sent = true;
  attempt.accept = nullptr;
}

void take_error_reply(Exchange& exchange, const ProcessFunction& accept) {
  resume(exchange);
  accept(exchange);
}

bool is_temporary(const Exchange& failed) {
  return failed.error->retryable() && !failed.handled && !Recall::reason_for(failed);
}

}  // namespace

struct Policy::Common {
  Common(const std::string& name, const PolicyOptions& options, Clock& clock, BreakerBoard& board)
      : running(clock, options.concurrent_max, milliseconds(0)),
        rate(clock, options.rate_max, options.rate_period),
        breaker(options.breaker, &board, name) {}

  Gate running, rate;
  SharedBreaker breaker;
  std::shared_ptr<TimedRuns::Counts> runs = std::make_shared<TimedRuns::Counts>();
};

Policy::Policy(std::string name, Of of, PolicyOptions options, BuildContext& context)
    : name_(std::move(name)),
      options_(std::move(options)),
      clock_(context.clock()),
      log_(context.log()),
      graph_(RouteGraph::of(context)),
      last_good_(options_.last_good_age, options_.last_good_bytes),
      seat_(Placement::of(context).seat()),
      common_(seat_.crew->common<Common>((of == Of::bean ? "bean " : "service ") + name_,
                                         [this, &board = BreakerBoard::of(context)] {
                                           return std::make_shared<Common>(name_, options_, clock_,
                                                                           board);
                                         })),
      running_(common_->running),
      rate_(common_->rate),
      breaker_(common_->breaker),
      runs_(context, common_->runs) {}

async<> Policy::call(BoundedCall& target, const std::string& target_id, Exchange& exchange,
                     Scope& scope) {
  ++calls_;
  if ((fallback_.route || options_.last_good_key) && !attached<RequiredCall>(exchange))
    return call_or_degrade(target, target_id, exchange, scope);
  return guard(target, exchange, scope, nullptr);
}

async<> Policy::call_or_degrade(BoundedCall& target, const std::string& target_id,
                                Exchange& exchange, Scope& scope) {
  std::string key;
  Headers before;
  if (options_.last_good_key) {
    Result<Value> value = options_.last_good_key->evaluate(exchange, scope.eval());
    if (!value) co_return exchange.fail(std::move(value.error()));
    if (!value->is_null()) key = value->to_text();
    if (!key.empty()) key = std::to_string(key.size()) + ':' + key + target_id;
    exchange.message.headers.erase(LastGood::kAgeHeader);
    before = exchange.message.headers;
  }
  ProcessFunction accept;
  co_await guard(target, exchange, scope, &accept);
  exchange.properties.set(kFromFallback, false);
  if (exchange.failed()) {
    const bool answered = co_await degrade(key, exchange, scope);
    exchange.properties.set(kFromFallback, answered);
    if (!answered && accept) take_error_reply(exchange, accept);
  } else if (!key.empty() && exchange.running()) {
    Result<void> read = co_await read_in(exchange.message);
    if (!read) co_return exchange.fail(std::move(read.error()));
    last_good_.keep(key, before, exchange.message, clock_.steady());
  }
}

async<bool> Policy::degrade(const std::string& key, Exchange& exchange, Scope& scope) {
  if (exchange.error->refused()) last_good_.forget(key);  // what was deleted must not come back
  if (!is_temporary(exchange)) co_return false;
  // An answer that no step reads would only acknowledge a message that went nowhere.
  const bool delivers = delivery_of(exchange, scope).ends_message;
  if (!delivers && last_good_.answer(key, exchange.message, clock_.steady())) {
    ++old_replies_;
    exchange.catch_error();
    co_return true;
  }
  const auto own = [this](const InPolicy& outer) { return outer.policy == this; };
  if (!fallback_.route || InPolicy::any(exchange, own)) co_return false;
  ++fallbacks_;
  std::optional<std::pair<Message, Error>> undelivered;
  const auto routes = graph_.consumers(fallback_.source);
  if (delivers && !routes.empty() && routes.front()->only_rewrites)
    undelivered.emplace(exchange.message, *exchange.error);
  exchange.catch_error();
  note_failure(exchange, scope.route);
  InPolicy::enter(exchange, *this, InPolicy::Part::fallback);
  co_await run_one(*fallback_.route, exchange, scope);
  detach<InPolicy>(exchange);
  if (!undelivered || !exchange.running()) co_return true;
  exchange.message = std::move(undelivered->first);
  exchange.fail(std::move(undelivered->second));
  co_return false;
}

// A call that succeeds costs this one frame and two readings of the clock.
async<> Policy::guard(BoundedCall& target, Exchange& exchange, Scope& scope,
                      ProcessFunction* accept) {
  const SteadyTime arrived = clock_.steady();
  SteadyTime began = arrived;
  if (!running_.try_enter(began)) {
    const bool entered = co_await queue_at(running_, arrived, exchange);
    if (!entered) co_return;
    began = clock_.steady();
  }
  const Inside inside{running_};
  if (options_.rate_max > 0 && !rate_.try_enter(began)) {
    const bool entered = co_await queue_at(rate_, arrived, exchange);
    if (!entered) co_return;
    began = clock_.steady();
  }
  if (!exchange.running()) co_return;  // recalled in the queue
  Attempt attempt;
  for (SteadyTime now = began;; now = clock_.steady()) {
    attempt.timeout = std::min(options_.attempt_timeout, time_left(began, now));
    if (attempt.timeout.count() <= 0) break;
    const std::optional<Breaker::Ticket> ticket = admit(exchange, now);
    if (!ticket) break;
    if (++attempt.number > 1) {
      ++retries_;
      begin_retry(exchange, attempt);
    }
    {
      BreakerLoan loan{breaker_, clock_, *ticket};
      co_await target.attempt(exchange, scope, attempt);
      if (exchange.failed()) {
        loan.end = co_await judge_failure(exchange, attempt, now);
      } else {
        loan.end = Breaker::End::succeeded;
      }
    }
    log_change();
    if (!exchange.failed()) co_return;
    const bool again = co_await wait_for_retry(exchange, attempt, began, scope);
    if (!again) break;
  }
  if (accept) {
    *accept = std::move(attempt.accept);
  } else if (attempt.accept) {
    take_error_reply(exchange, attempt.accept);
  }
}

async<bool> Policy::queue_at(Gate& gate, SteadyTime arrived, Exchange& exchange) {
  bool entered = false;
  if (waiting() < options_.waiting_max)
    entered = co_await gate.enter(time_left(arrived, clock_.steady()), clock_, seat_);
  if (!entered) refuse(exchange, &gate == &rate_ ? kThrottled : kBulkheadFull, gate.time_left());
  Recall::obey(exchange);
  co_return entered;
}

std::optional<Breaker::Ticket> Policy::admit(Exchange& exchange, SteadyTime now) {
  if (runs_.running() >= options_.concurrent_max) {  // late attempts still load the target
    refuse(exchange, kBulkheadFull, kUnknownWait);
    return std::nullopt;
  }
  const std::optional<Breaker::Ticket> ticket = breaker_.ask(now);
  log_change();
  if (!ticket) refuse(exchange, kBreakerOpen, breaker_.time_left(now));
  return ticket;
}

// A coroutine, because awaiting one throws in a cancelled caller: the error that the cancellation
// has caused is then not held against the target.
async<Breaker::End> Policy::judge_failure(Exchange& exchange, const Attempt& attempt,
                                          SteadyTime began) {
  Error& error = *exchange.error;
  if (is_refusal(error) || Recall::reason_for(exchange)) co_return Breaker::End::ignored;
  if (error.refused() && attempt.sent) co_return Breaker::End::succeeded;  // the target answers
  if (!error.retryable()) co_return Breaker::End::ignored;
  ++failures_;
  if (error.kind == ErrorKind::timeout) ++timeouts_;
  if (error.hint.empty() &&
      std::chrono::ceil<milliseconds>(clock_.steady() - began) >= attempt.timeout)
    error.hint = title() + (attempt.timeout == options_.attempt_timeout
                                ? " has an attemptTimeout of " + to_string(options_.attempt_timeout)
                                : " has a totalTimeout of " + to_string(options_.total_timeout));
  co_return Breaker::End::failed;
}

async<bool> Policy::wait_for_retry(Exchange& exchange, const Attempt& attempt, SteadyTime began,
                                   Scope& scope) {
  const auto retries = [](const InPolicy& outer) {
    return outer.part == InPolicy::Part::retried_attempt;
  };
  if (attempt.last || !is_temporary(exchange) || InPolicy::any(exchange, retries)) co_return false;
  const SteadyTime now = clock_.steady();
  Error& error = *exchange.error;
  const Retry::Failure failure{.attempt = attempt.number,
                               .sent = attempt.sent,
                               .repeatable = attempt.repeatable || options_.repeatable,
                               .retry_after = error.retry_after,
                               .time_left = time_left(began, now)};
  const std::optional<milliseconds> wait = options_.retry.wait_after(failure, scope.rng.next());
  const milliseconds break_left = breaker_.time_left(now);
  if (break_left > error.retry_after.value_or(milliseconds(0))) error.retry_after = break_left;
  if (!wait || *wait < break_left) co_return false;
  if (exchange.message.stream && !exchange.message.stream->rewind()) co_return false;
  if (log_.enabled(LogLevel::debug))
    log_about(exchange, log_)
        ->write(LogLevel::debug, scope.route,
                title() + " retries in " + to_string(*wait) + ": " + with_answer(error));
  co_await clock_.sleep(*wait);
  co_return !Recall::reason_for(exchange);
}

void Policy::refuse(Exchange& exchange, std::string_view type, milliseconds left) {
  ++(type == kBreakerOpen ? refused_ : limited_);
  if (const auto record = attached<CallRecord>(exchange)) ++record->barred;
  // A refused retry keeps the error of its attempt: a refusal says that the target saw nothing.
  if (!exchange.failed()) {
    const std::string limit = type == kThrottled ? "rateLimit" : "concurrencyLimit";
    exchange.fail(type == kBreakerOpen
                      ? refusal(type,
                                "the breaker of " + title() + " is " + to_string(breaker_.state()),
                                "`drom breaker list` says why")
                      : refusal(type, title() + " is at its " + limit,
                                "raise it, or let more calls wait with queueLimit"));
    exchange.error->kind = ErrorKind::not_connected;
  }
  exchange.error->retry_after =
      left.count() > 0 && left != milliseconds::max() ? left : kUnknownWait;
  keep_from_callers(exchange.message.headers);  // the credentials for the target, as after a call
}

milliseconds Policy::time_left(SteadyTime began, SteadyTime now) const {
  if (options_.total_timeout == milliseconds::max()) return milliseconds::max();
  return options_.total_timeout - std::chrono::floor<milliseconds>(now - began);
}

void Policy::log_change() {
  const std::optional<Breaker::State> state = breaker_.take_change();
  if (!state) return;
  const bool opened = *state == Breaker::State::open;
  if (opened) ++openings_;
  log_.write(opened ? LogLevel::warn : LogLevel::info, "resilience",
             "the breaker of " + title() + " is " + to_string(*state) +
                 (opened ? " for " + to_string(options_.breaker.open_for) : ""));
}

// Ready again when the break is over: an unready process gets no call that could be the probe.
std::string Policy::why_not_ready() const {
  const bool refuses = breaker_.state() == Breaker::State::forced_open ||
                       breaker_.time_left(clock_.steady()).count() > 0;
  return refuses ? "the breaker of " + title() + " is " + to_string(breaker_.state()) : "";
}

void Policy::read(Samples& out) {
  out.add({{"policy", name_}},
          {{"drom_resilience_breaker_state",
            "0 closed, 1 open, 2 half open, 3 held open, 4 held closed.",
            static_cast<int>(breaker_.state())},
           {"drom_resilience_window_calls", "Attempts in the breaker's window.",
            breaker_.snapshot().tally_at(clock_.steady()).calls},
           {"drom_resilience_opened_total", "Times that the breaker opened.", openings_},
           {"drom_resilience_running", "Calls inside the concurrency limit.", running_.taken()},
           {"drom_resilience_waiting", "Calls in the queue.", waiting()},
           {"drom_resilience_calls_total", "Calls, including the refused ones.", calls_},
           {"drom_resilience_retries_total", "Attempts after the first.", retries_},
           {"drom_resilience_failures_total", "Attempts that failed or timed out.", failures_},
           {"drom_resilience_timeouts_total", "Attempts that timed out.", timeouts_},
           {"drom_resilience_refused_total", "Refusals by the breaker.", refused_},
           {"drom_resilience_limited_total", "Refusals by a limit.", limited_},
           {"drom_resilience_fallbacks_total", "Calls that took the fallback route.", fallbacks_},
           {"drom_resilience_last_good_total", "Calls that got an earlier reply.", old_replies_}});
}

}  // namespace drom
