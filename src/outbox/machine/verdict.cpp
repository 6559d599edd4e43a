#include "outbox/machine/verdict.hpp"

namespace drom {

relay::Settled relay::Settled::failure(int64_t id, const Error& error) {
  Settled out;
  out.id = id;
  out.fate = Fate::failed;
  out.kind = error.kind;
  out.error = error.message();
  out.retry_after = error.retry_after;
  out.blame = error.thrown ? Blame::message : error.blame;
  out.status = error.status;
  out.type = error.type;
  out.reason = error.reason;
  out.destination = error.destination;
  return out;
}

RowVerdict judge(const relay::Settled& settled, int attempts, milliseconds age,
                 const RetryPolicy& policy, TargetWatch& target, SteadyTime now) {
  const bool parks =
      policy.on_exhausted == OnExhausted::block ||
      (policy.on_exhausted == OnExhausted::park && (policy.parks_all || settled.holds_key));
  const RowVerdict given_up{.next = parks ? RowVerdict::Next::parked : RowVerdict::Next::dead};
  if (settled.kills) return given_up;
  Error error(settled.kind, "");
  error.type = settled.type;
  error.reason = settled.reason;
  error.retry_after = settled.retry_after;
  error.blame = settled.blame;
  error.status = settled.status;
  error.destination = settled.destination;
  const RetryRules rules{.attempts_max = policy.attempts_max,
                         .age_max = policy.age_max,
                         .backoff = policy.retry,
                         .retry_after_max = policy.retry.maximum,
                         .counts_lone_suspect = false,
                         .backs_off_in_outage = false,
                         .pauses_when_full = false};
  const MessageState row{settled.id, attempts, age};
  const Verdict verdict = judge(error, row, rules, target, now, settled.dice);
  if (!verdict.give_up || policy.on_exhausted == OnExhausted::block)
    return {.counts = verdict.counts, .delay = verdict.delay, .awaits = verdict.awaits};
  return given_up;
}

}  // namespace drom
