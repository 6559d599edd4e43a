#include "resilience/guarded.hpp"

#include "model/header_nature.hpp"

namespace drom {
namespace {

size_t entries(const CallRecord& record) { return record.sent + record.unsent + record.barred; }

}  // namespace

async<> Guarded::call(Exchange& exchange, Scope& scope) {
  // A policy inside itself would wait for its own permit, or refuse its own probe.
  const auto replaces = [this](const InPolicy& outer) {
    return outer.part != InPolicy::Part::fallback && (target_.standard || outer.policy == &policy_);
  };
  if (InPolicy::any(exchange, replaces)) return run_one(*target_.steps, exchange, scope);
  return policy_.call(target_.bounded ? *target_.bounded : *this, target_.id, exchange, scope);
}

Error Guarded::timeout_error(milliseconds timeout) const {
  Error error(ErrorKind::timeout, target_.title + " took longer than " + to_string(timeout));
  error.type = "java.util.concurrent.TimeoutException";
  return error;
}

async<> Guarded::attempt(Exchange& exchange, Scope& scope, Attempt& attempt) {
  const PolicyOptions& options = policy_.options();
  // What a failed attempt has done in a transaction would commit together with the retry.
  attempt.last = !target_.remote && (exchange.unit || exchange.transaction != 0);
  const bool retried = !attempt.last && options.repeatable && options.retry.retries_max > 0;
  const auto run = std::make_shared<TimedRun>(target_.steps, exchange);
  run->timeout = attempt.timeout;
  run->recall_reason = [this, timeout = attempt.timeout] { return timeout_error(timeout); };
  InPolicy::enter(run->exchange, policy_,
                  retried ? InPolicy::Part::retried_attempt : InPolicy::Part::attempt);
  std::shared_ptr<CallRecord> record = attached<CallRecord>(exchange);
  const bool own_record = target_.remote && !record;
  if (own_record) {
    record = std::make_shared<CallRecord>();
    attach(run->exchange, record);
  }
  const CallRecord before = record ? *record : CallRecord();

  co_await policy_.runs().run(run, scope);
  if (run->late) {
    exchange.fail(timeout_error(attempt.timeout));
  } else {
    detach<InPolicy>(run->exchange);
    if (own_record) detach<CallRecord>(run->exchange);
    const bool handled = run->exchange.handled;
    run->hand_over(exchange);
    exchange.handled = handled;
  }
  if (!exchange.failed()) co_return;
  keep_from_callers(exchange.message.headers);
  // Else a barred retry would suggest that a target which keeps no record has seen nothing.
  if (record && exchange.error->retryable() && entries(*record) == entries(before)) ++record->sent;
  if (!target_.remote) co_return;
  attempt.sent = run->late || record->sent > before.sent || record->unsent == before.unsent;
  attempt.repeatable = target_.remote->repeatable(exchange);
}

}  // namespace drom
