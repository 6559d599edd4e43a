#include "engine/run/error_policy.hpp"

#include <algorithm>
#include <cmath>

#include "base/not_found.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "drom/rt/body_stream.hpp"
#include "spi/attachments/caller.hpp"
#include "spi/attachments/crash_suspect.hpp"
#include "spi/attachments/handling.hpp"
#include "spi/attachments/recall.hpp"
#include "spi/attachments/required_call.hpp"
#include "spi/call_id.hpp"
#include "spi/dead_letter.hpp"
#include "spi/deliveries.hpp"
#include "spi/destinations.hpp"
#include "spi/exception_match.hpp"
#include "spi/lazy_rows.hpp"
#include "spi/route_graph.hpp"
#include "spi/trace/probe.hpp"
#include "spi/trace/trail.hpp"

namespace drom {
namespace {

LogLevel parse_level(std::string_view text) {
  for (const auto& [name, level] :
       {std::pair{"TRACE", LogLevel::trace}, std::pair{"DEBUG", LogLevel::debug},
        std::pair{"INFO", LogLevel::info}, std::pair{"WARN", LogLevel::warn},
        std::pair{"ERROR", LogLevel::error}})
    if (iequals(text, name)) return level;
  return LogLevel::off;
}

// "5:1000;10:5000"
bool parse_pattern(std::string_view text, std::vector<std::pair<int64_t, milliseconds>>& out) {
  while (!text.empty()) {
    const std::string_view group = take_field(text, ';');
    const size_t colon = group.find(':');
    if (colon == std::string_view::npos) return false;
    int64_t from = 0;
    const Result<milliseconds> wait = parse_duration(group.substr(colon + 1));
    if (!to_number(group.substr(0, colon), from) || !wait) return false;
    if (!out.empty() && from <= out.back().first) return false;
    out.emplace_back(from, *wait);
  }
  return true;
}

bool holds(const ExpressionPtr& predicate, const Exchange& exchange, const Scope& scope) {
  if (!predicate) return false;
  const Result<bool> result = predicate->matches(exchange, scope.eval());
  if (!result)
    scope.log.warn(scope.route,
                   "a predicate of the error handler has failed, and counts as false: " +
                       result.error().message());
  return result.ok() && *result;
}

void restore_original(Exchange& exchange, bool message, bool body) {
  if (!exchange.original) return;
  if (message) exchange.message = *exchange.original;
  if (!body) return;
  exchange.message.body = exchange.original->body;
  exchange.message.answer = exchange.original->answer;
  exchange.message.stream = nullptr;
}

// Camel's property for the routes whose error handlers an exchange is in. It is kept on messages
// that the handlers send to `seda:`.
constexpr std::string_view kHandlers = "CamelFatalFallbackErrorHandler";

void set_handlers(Exchange& exchange, const Value& routes) {
  if (routes.is_null()) {
    exchange.properties.erase(kHandlers);
  } else {
    exchange.properties.set(kHandlers, routes);
  }
}

// The message only waits for the dead letter endpoint, so its source must not give it up. Other
// messages need not wait.
void blame_dead_letter_endpoint(Error& kept, const Error& failure) {
  if (failure.kind == ErrorKind::cancelled) kept.kind = ErrorKind::cancelled;
  const bool outage = failure.retryable() || failure.kind == ErrorKind::denied;
  if (!outage || failure.thrown || failure.blame == Blame::message) return;
  if (!kept.retryable()) kept.kind = ErrorKind::transient;
  kept.blame = Blame::nobody;
  kept.destination = nullptr;
  kept.thrown = false;
  kept.retry_after = std::max(kept.retry_after, failure.retry_after);
}

std::string attempts_text(int64_t attempts) {
  return attempts == 0 ? std::string() : " after " + std::to_string(attempts) + " redeliveries";
}

std::string exchange_text(const Exchange& exchange, const Scope& scope) {
  return " (exchange " + std::string(scope.env.instance()) + "-" + std::to_string(exchange.serial) +
         ")";
}

DeadLetterNote note_about(const Exchange& exchange, const Error& why, const RouteGraph* graph,
                          std::string_view route) {
  if (!graph) return {why, route, {}, {}};
  const auto first = graph->routes().find(exchange.from_route ? *exchange.from_route : route);
  if (first == graph->routes().end() || !first->second.component) return {why, route, {}, {}};
  const Message& message = exchange.original ? *exchange.original : exchange.message;
  return {why, route, first->second.source, id_at_source(message, *first->second.component)};
}

}  // namespace

void forget_redelivery(Exchange& exchange) {
  for (const char* name :
       {"CamelRedelivered", "CamelRedeliveryCounter", "CamelRedeliveryMaxCounter"})
    exchange.message.headers.erase(name);
}

milliseconds redelivery_delay(const RedeliveryPolicy& policy, int64_t attempt, Rng& rng) {
  if (!policy.pattern.empty()) {
    milliseconds out{0};
    for (const auto& [from, wait] : policy.pattern)
      if (attempt >= from) out = wait;
    return out;
  }
  double ms = static_cast<double>(policy.delay.count());
  const double limit = static_cast<double>(policy.delay_max.count());
  // Zero times infinity is not a number.
  if (policy.exponential && ms > 0)
    ms *= std::pow(policy.multiplier, static_cast<double>(attempt - 1));
  ms = std::min(ms, limit);
  if (policy.collision_avoidance) {
    const double spread = static_cast<double>(rng.between(-1'000'000, 1'000'000)) / 1e6;
    ms = std::min(ms * (1 + spread * policy.collision_factor), limit);
  }
  return milliseconds(static_cast<int64_t>(std::max(ms, 0.0)));
}

RedeliveryPolicy redelivery_policy(const Config& config, RedeliveryPolicy base,
                                   Diagnostics& diagnostics) {
  const std::string p = "redeliveryPolicy.";
  const auto has = [&](const char* name) { return config.has(p + name); };
  if (has("maximumRedeliveries"))
    base.maximum_redeliveries = config.integer(p + "maximumRedeliveries");
  if (has("redeliveryDelay")) base.delay = config.duration(p + "redeliveryDelay");
  if (has("maximumRedeliveryDelay")) base.delay_max = config.duration(p + "maximumRedeliveryDelay");
  if (has("useExponentialBackOff")) base.exponential = config.flag(p + "useExponentialBackOff");
  if (has("backOffMultiplier")) base.multiplier = config.number(p + "backOffMultiplier");
  if (has("useCollisionAvoidance"))
    base.collision_avoidance = config.flag(p + "useCollisionAvoidance");
  if (has("collisionAvoidanceFactor"))
    base.collision_factor = config.number(p + "collisionAvoidanceFactor");
  if (has("allowRedeliveryWhileStopping"))
    base.while_stopping = config.flag(p + "allowRedeliveryWhileStopping");
  if (has("retriesExhaustedLogLevel"))
    base.exhausted_level = parse_level(config.text(p + "retriesExhaustedLogLevel"));
  if (has("retryAttemptedLogLevel"))
    base.retry_level = parse_level(config.text(p + "retryAttemptedLogLevel"));
  if (has("logExhausted") && !config.flag(p + "logExhausted")) base.exhausted_level = LogLevel::off;
  if (has("logRetryAttempted") && !config.flag(p + "logRetryAttempted"))
    base.retry_level = LogLevel::off;
  if (has("delayPattern")) {
    base.pattern.clear();
    if (!parse_pattern(config.text(p + "delayPattern"), base.pattern))
      diagnostics.error("E0413", config.where(p + "delayPattern"),
                        "'" + config.text(p + "delayPattern") + "' is no delay pattern",
                        "write attempt:milliseconds pairs in rising order, such as 5:1000;10:5000");
  }
  return base;
}

bool RoutePolicy::redelivers() const {
  if (redelivery.maximum_redeliveries != 0) return true;
  for (const Clause& clause : clauses)
    if (clause.redelivery.maximum_redeliveries != 0 || clause.retry_while) return true;
  return false;
}

bool RoutePolicy::wants_original() const {
  if (dead_letter && (dead_letter->use_original_message || dead_letter->use_original_body))
    return true;
  for (const Clause& clause : clauses)
    if (clause.use_original_message || clause.use_original_body) return true;
  return false;
}

const RoutePolicy::Clause* RoutePolicy::match(const Exchange& exchange, const Scope& scope) const {
  const Clause* best = nullptr;
  int best_distance = INT_MAX;
  for (const Clause& clause : clauses) {
    std::optional<int> distance;
    for (const std::string& name : clause.exceptions) {
      const std::optional<int> d = exception_distance(name, *exchange.error);
      if (d && (!distance || *d < *distance)) distance = d;
    }
    if (!distance || *distance >= best_distance) continue;
    if (clause.on_when && !holds(clause.on_when, exchange, scope)) continue;
    best = &clause;
    best_distance = *distance;
  }
  return best;
}

bool RoutePolicy::waits() const {
  return redelivers() || dead_letter || std::ranges::any_of(clauses, [](const Clause& clause) {
           return clause.steps && !clause.steps->plain();
         });
}

// True if the failure must reach the source, although a handler would end the message.
bool RoutePolicy::passes(const Exchange& exchange, const Clause* clause, const Scope& scope) const {
  if (!waits_out_outage(exchange)) return false;
  if (clause && (clause->on_when || names_outage(clause->exceptions, *exchange.error)))
    return false;
  const bool continued = clause && holds(clause->continued, exchange, scope);
  const bool buried = dead_letter && !continued && (!clause || !clause->steps);
  if (!buried && !continued && !(clause && holds(clause->handled, exchange, scope))) return false;
  // After a call, the body is its answer, and no longer the message.
  const auto keeps_answer = [&](const auto& handler) {
    return exchange.message.answer && !handler.use_original_message && !handler.use_original_body;
  };
  if (buried) return exchange.relayed || keeps_answer(*dead_letter) || dead_letter->effect.drops();
  return clause->effect.drops() ||
         ((exchange.relayed || keeps_answer(*clause)) && !clause->effect.stops());
}

bool RoutePolicy::stores(const Error& error) const {
  const auto takes = [&](const std::string& name) { return matches_exception(name, error); };
  return (dead_letter && !dead_letter->effect.drops()) ||
         std::ranges::any_of(clauses, [&](const Clause& clause) {
           return std::ranges::any_of(clause.exceptions, takes) && !clause.effect.drops();
         });
}

bool RoutePolicy::deals_with(const Exchange& exchange, const Scope& scope) const {
  if (exchange.error->kind == ErrorKind::cancelled) return false;
  const Clause* const clause = match(exchange, scope);
  if (passes(exchange, clause, scope)) return false;
  if (!clause) return dead_letter.has_value();
  if (holds(clause->continued, exchange, scope)) return false;
  return holds(clause->handled, exchange, scope) || (dead_letter && !clause->steps);
}

async<> RoutePolicy::handle(Exchange& exchange, const Exchange* before, Step& step, Scope& scope) {
  Scope inner = scope;
  inner.errors = nullptr;
  const Tried tried = co_await redeliver(exchange, before, step, inner);
  if (tried.in_vain) co_await give_up(exchange, tried.clause, tried.attempts, inner);
}

async<RoutePolicy::Tried> RoutePolicy::redeliver(Exchange& exchange, const Exchange* before,
                                                 Step& step, Scope& scope) {
  int64_t attempts = 0;
  std::string last_error;
  Activity redelivering(stalls_,
                        {Activity::Kind::redelivery, exchange.serial, scope.route, step.id},
                        scope.clock.steady());
  while (true) {
    if (exchange.error->kind == ErrorKind::cancelled) {
      exchange.error_exhausted = true;
      co_return Tried();
    }
    // Match the clause again after each attempt, because the error can change.
    const Clause* const clause = match(exchange, scope);
    const RedeliveryPolicy& policy = clause ? clause->redelivery : redelivery;
    const bool again = clause && clause->retry_while ? holds(clause->retry_while, exchange, scope)
                                                     : policy.maximum_redeliveries < 0 ||
                                                           attempts < policy.maximum_redeliveries;
    // A partly read stream can be resent only if it can be rewound.
    const bool possible = before && (!before->message.stream || before->message.stream->rewind());
    if (!again || !possible) co_return Tried{true, attempts, clause};
    ++attempts;
    last_error = exchange.error->message();
    redelivering.facts.detail = last_error;
    milliseconds wait = redelivery_delay(policy, attempts, scope.rng);
    if (exchange.error->retry_after) wait = std::max(wait, *exchange.error->retry_after);
    if (scope.log.enabled(policy.retry_level) && policy.retry_level != LogLevel::off)
      log_about(exchange, scope.log)
          ->write(policy.retry_level, scope.route,
                  "redelivery " + std::to_string(attempts) + " of step " + step.id + " in " +
                      to_string(wait) + ": " + exchange.error->message());
    const auto all = exchange.error->destination ? attached<Destinations>(exchange) : nullptr;
    std::shared_ptr<void> stalled = all ? all->stall() : nullptr;
    const auto suspect = attached<CrashSuspect>(exchange);
    if (suspect) co_await suspect->note(false);
    const bool slept = co_await stop_.sleep(scope.clock, wait, policy.while_stopping);
    if (suspect) co_await suspect->note(true);
    stalled.reset();
    if (!slept) {
      exchange.fail(Error(ErrorKind::cancelled,
                          "stopped while waiting for a redelivery: " + exchange.error->what));
      exchange.error_exhausted = true;
      co_return Tried();
    }
    if (Recall::reason_for(exchange)) {  // nobody waits for this branch any more
      exchange.error_exhausted = true;
      co_return Tried();
    }
    ++counters_.redelivered;
    exchange = before->copy();
    exchange.message.headers.set("CamelRedelivered", true);
    exchange.message.headers.set("CamelRedeliveryCounter", attempts);
    exchange.message.headers.set("CamelRedeliveryMaxCounter", policy.maximum_redeliveries);
    const auto attempt = static_cast<int>(std::min<int64_t>(attempts + 1, INT_MAX));
    co_await run_attempt(step, exchange, scope, attempt);
    if (!exchange.failed()) {
      forget_redelivery(exchange);
      co_return Tried();
    }
  }
}

// An error handler whose steps lead back to its own route (say through `direct:alert`) would loop.
// On re-entry the error is left unhandled.
async<> RoutePolicy::give_up(Exchange& exchange, const Clause* clause, int64_t attempts,
                             Scope& scope) {
  const Value* const outer = exchange.properties.find(kHandlers);
  const Value before = outer ? *outer : Value();
  List routes = outer && outer->as_list() ? *outer->as_list() : List();
  if (std::ranges::find(routes, Value(scope.route)) != routes.end()) {
    log_about(exchange, scope.log)
        ->error(scope.route, "failed at " + exchange.error->where + attempts_text(attempts) +
                                 ", called by its own error handler: " + exchange.error->message());
    exchange.error_exhausted = true;
    co_return;
  }
  routes.emplace_back(scope.route);
  set_handlers(exchange, Value(std::move(routes)));
  co_await exhausted(exchange, clause, attempts, scope);
  set_handlers(exchange, before);
}

async<> RoutePolicy::exhausted(Exchange& exchange, const Clause* clause, int64_t attempts,
                               Scope& scope) {
  const RedeliveryPolicy& policy = clause ? clause->redelivery : redelivery;
  const bool outage = passes(exchange, clause, scope);
  if (outage) clause = nullptr;
  const bool handled = clause && holds(clause->handled, exchange, scope);
  const bool continued = clause && holds(clause->continued, exchange, scope);
  // A clause with steps takes precedence over the dead letter channel, as in Camel.
  const bool buried = dead_letter && !outage && !continued && (!clause || !clause->steps);
  if ((handled || continued) && !buried && !exchange.redeliverable && !clause->on_when &&
      !names_outage(clause->exceptions, *exchange.error) && clause->effect.drops())
    clause->effect.note_dropped(exchange);
  // "Not found" is a valid reply to the caller, not a fault of the route.
  const bool answered =
      is_not_found(*exchange.error) && exchange.pattern == ExchangePattern::in_out;
  const bool quiet = handled || continued || buried || exchange.kept || answered;
  // Its source decides whether it comes again.
  const bool returns =
      !quiet && exchange.delivery != 0 && exchange.pattern != ExchangePattern::in_out;
  const LogLevel level = quiet ? LogLevel::debug : policy.exhausted_level;
  if (level != LogLevel::off && scope.log.enabled(level))
    log_about(exchange, scope.log)
        ->write(level, scope.route,
                (returns ? "failed at " : "gave up at ") + exchange.error->where +
                    attempts_text(attempts) + " [" + std::string(to_string(exchange.error->kind)) +
                    "]: " + exchange.error->message() + exchange_text(exchange, scope));
  if (!clause && !buried) {
    exchange.error_exhausted = true;
    co_return;
  }
  const Error original = *exchange.error;
  const auto note = [&](Handling::By by) {
    const bool restored =
        (clause && (clause->use_original_message || clause->use_original_body)) ||
        (buried && (dead_letter->use_original_message || dead_letter->use_original_body));
    attach(exchange, std::make_shared<Handling>(
                         Handling{by, this, original, restored ? exchange.original : nullptr}));
  };
  exchange.catch_error();
  note_failure(exchange, scope.route);
  if (!continued) LazyRows::allow_forwarding(exchange.message);
  if ((handled || buried) && !continued) RequiredCall::note_handled(exchange);
  if (clause) {
    restore_original(exchange, clause->use_original_message, clause->use_original_body);
    if (clause->steps) {
      Batch batch;
      batch.push_back(std::move(exchange));
      co_await clause->steps->run(batch, scope);
      exchange = std::move(batch.front());
    }
    // An error inside the handler is the new error of the exchange (Camel: fatal fallback handler).
    if (exchange.failed()) {
      // A source that keeps the message reports the new error itself.
      const bool is_reported = exchange.kept || exchange.error->kind == ErrorKind::cancelled ||
                               (is_not_found(*exchange.error) && has_caller(exchange));
      const LogLevel said = is_reported ? LogLevel::debug : policy.exhausted_level;
      if (said != LogLevel::off && scope.log.enabled(said))
        log_about(exchange, scope.log)
            ->write(said, scope.route,
                    "onException failed at " + exchange.error->where + ": " +
                        exchange.error->message() + "; it was handling the error at " +
                        original.where + ": " + original.message() +
                        exchange_text(exchange, scope));
      exchange.error_exhausted = true;
      co_return;
    }
    if (handled && !buried) {
      note(Handling::By::clause);
      exchange.stop_handled();
      co_return;
    }
    if (continued) co_return;  // unless its steps have stopped it
    if (!buried) {
      const bool stopped = exchange.flow == Flow::stopped;
      exchange.fail(original);
      exchange.error_exhausted = true;
      exchange.handled = stopped;
      co_return;
    }
  }
  const DeadLetterNote letter = note_about(exchange, original, dead_letter->routes, scope.route);
  co_await send_dead_letter(exchange, letter, scope);
  note(exchange.failed() ? Handling::By::failed_dead_letter : Handling::By::dead_letter);
  if (!exchange.failed()) {
    ++counters_.dead_letters;
    // The message is safe, so this is a warning at most.
    const LogLevel said = std::min(policy.exhausted_level, LogLevel::warn);
    if (policy.exhausted_level != LogLevel::off && scope.log.enabled(said))
      log_about(exchange, scope.log)
          ->write(said, scope.route,
                  "sent a dead letter to " + dead_letter->sent_to + ": failed at " +
                      original.where + attempts_text(attempts) + " [" +
                      std::string(to_string(original.kind)) + "]: " + letter.reason() +
                      exchange_text(exchange, scope));
    exchange.stop_handled();
    co_return;
  }
  // Camel swallows this; we keep the message with its source instead.
  ++counters_.dead_letter_failed;
  Error kept = original;
  kept.what +=
      "; and the dead letter endpoint " + dead_letter->uri + " failed: " + exchange.error->what;
  if (!has_caller(exchange)) blame_dead_letter_endpoint(kept, *exchange.error);
  log_about(exchange, scope.log)->error(scope.route, kept.what);
  exchange.fail(std::move(kept));
  exchange.error_exhausted = true;
}

async<> RoutePolicy::send_dead_letter(Exchange& exchange, const DeadLetterNote& note,
                                      Scope& scope) {
  restore_original(exchange, dead_letter->use_original_message, dead_letter->use_original_body);
  exchange.sent_to = &dead_letter->sent_to;
  const CallFrame frame(exchange, scope, "dead letter");
  mark_delivery(exchange, scope);
  note.write(exchange.message.headers);
  const bool repeatable = dead_letter->limits_size && !exchange.message.stream;
  co_await run_one(*dead_letter->producer, exchange, scope);
  note.erase(exchange.message.headers);  // a caller must not get the reason with its reply
  if (!repeatable || !exchange.failed()) co_return;
  if (exchange.error->kind != ErrorKind::data && exchange.error->kind != ErrorKind::rejected)
    co_return;
  // A message that only just fits must not be held back by its note.
  const std::string refusal = exchange.error->what;
  exchange.error = nullptr;
  exchange.flow = Flow::running;
  co_await run_one(*dead_letter->producer, exchange, scope);
  if (!exchange.failed())
    log_about(exchange, scope.log)
        ->warn(scope.route, "a dead letter went without its deadLetter headers: " + refusal);
}

}  // namespace drom
