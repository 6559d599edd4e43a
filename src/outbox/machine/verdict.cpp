#include "outbox/machine/verdict.hpp"

#include <algorithm>

namespace drom {
namespace {

bool never_works(ErrorKind kind) { return kind == ErrorKind::data || kind == ErrorKind::rejected; }

// True for a transient failure that can also affect other rows.
bool may_be_the_targets(const relay::Settled& settled) {
  return settled.blame != Blame::message &&
         (settled.kind == ErrorKind::transient || settled.kind == ErrorKind::timeout);
}

}  // namespace

relay::Settled relay::Settled::failure(int64_t id, const Error& error) {
  Settled out;
  out.id = id;
  out.fate = Fate::failed;
  out.kind = error.kind;
  out.error = error.message();
  out.retry_after = error.retry_after;
  out.blame = error.thrown ? Blame::message : error.blame;
  // A rejection that can be the target's fault is not final for a row.
  if (out.kind == ErrorKind::rejected && out.blame == Blame::suspect)
    out.kind = ErrorKind::transient;
  return out;
}

Verdict judge(const relay::Settled& settled, int attempts, milliseconds age,
              const RetryPolicy& policy, TargetWatch& target, SteadyTime now) {
  const std::optional<milliseconds> asked = policy.retry.capped(settled.retry_after);
  const TargetWatch::Failure failure{asked, settled.dice};
  const milliseconds own =
      std::max(policy.retry.delay(attempts + 1, settled.dice), asked.value_or(milliseconds(0)));
  Verdict out;
  out.counts = false;
  if (settled.denied()) {
    out.delay = settled.blame == Blame::nobody ? target.denied_alone(failure, now)
                                               : target.denied(failure, now);
    return out;
  }
  using Cause = TargetWatch::Cause;
  const Cause cause = may_be_the_targets(settled) && age < policy.age_max
                          ? target.cause_of(settled.id, settled.blame == Blame::suspect)
                          : Cause::row;
  if (cause != Cause::row) {
    out.delay = std::max(
        own, cause == Cause::target ? target.sick(failure, now) : target.unexplained(failure, now));
    return out;
  }
  out.counts = true;
  target.answered(now);
  const bool spent = policy.attempts_max > 0 && attempts + 1 >= policy.attempts_max;
  if ((spent || never_works(settled.kind)) && policy.on_exhausted != OnExhausted::block) {
    const bool parks = policy.on_exhausted == OnExhausted::park;
    out.next = parks ? Verdict::Next::parked : Verdict::Next::dead;
    return out;
  }
  out.delay = own;
  return out;
}

}  // namespace drom
