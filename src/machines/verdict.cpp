#include "machines/verdict.hpp"

#include <algorithm>

#include "base/error_reason.hpp"
#include "base/refusal.hpp"
#include "machines/destination.hpp"

namespace drom {
namespace {

using Cause = TargetWatch::Cause;

constexpr uint16_t kTooManyRequests = 429;

Blame blame_of(const Error& error) { return error.thrown ? Blame::message : error.blame; }

// A rejection that can be the target's fault is not final.
ErrorKind kind_of(const Error& error) {
  return is_doubtful(error) ? ErrorKind::transient : error.kind;
}

// True for a temporary failure that can also affect other messages.
bool may_be_the_targets(const Error& error) {
  const ErrorKind kind = kind_of(error);
  return blame_of(error) != Blame::message &&
         (kind == ErrorKind::transient || kind == ErrorKind::timeout);
}

bool is_final(const Error& error, const RetryRules& rules) {
  switch (kind_of(error)) {
    case ErrorKind::data: return !rules.repeats_permanent;
    case ErrorKind::rejected:
      return !rules.repeats_permanent && !(error.thrown && rules.repeats_thrown);
    case ErrorKind::config:
    case ErrorKind::bug: return !rules.repeats_bugs;
    default: return false;
  }
}

// The watch's wait for a failure that is never the message's fault; nullopt for any other.
std::optional<milliseconds> outage_wait(const Error& error, const RetryRules& rules,
                                        TargetWatch::Failure failure, TargetWatch& target,
                                        SteadyTime now) {
  const milliseconds asked = failure.retry_after.value_or(milliseconds(0));
  if (error.kind == ErrorKind::cancelled) return asked;
  if (error.kind == ErrorKind::not_connected) {
    target.away(failure, now);
    return std::max(asked, std::chrono::ceil<milliseconds>(target.paused_until() - now));
  }
  if (blame_of(error) == Blame::nobody) {
    const bool pauses = (rules.pauses_when_full || is_refusal(error)) && target.note_refusal();
    if (!pauses && error.retryable() && !is_refusal(error)) return target.full(failure, now);
    if (!pauses) return target.denied_alone(failure, now);
    // One breaker's Retry-After must not delay the messages for other targets.
    return std::max(asked, target.denied({std::nullopt, failure.dice}, now));
  }
  if (kind_of(error) == ErrorKind::denied) return target.denied(failure, now);
  return std::nullopt;
}

Cause cause_of(const Error& error, const MessageState& message, const RetryRules& rules,
               TargetWatch& target, SteadyTime now) {
  if (!may_be_the_targets(error)) return Cause::row;
  const milliseconds failing = target.note_failure(message.id, now);
  if (message.age.value_or(failing) >= rules.age_max) return Cause::row;
  // A rate limit lets some messages through, which says nothing against the others.
  if (error.status == kTooManyRequests) return Cause::target;
  const bool suspect = error.blame == Blame::suspect ||
                       (rules.suspects_thrown_kinds && error.type == to_string(error.kind));
  const Cause cause = target.cause_of(message.id, suspect);
  // A code that is in no table says even less against a lone message than a 500 does.
  const bool counts = error.reason == ErrorReason::unknown ? target.sent_after(message.id)
                                                           : rules.counts_lone_suspect;
  if (!suspect || !counts) return cause;
  return target.several_began_to_fail() ? Cause::target : Cause::row;
}

Verdict judge_at(const Error& error, const MessageState& message, const RetryRules& rules,
                 TargetWatch& target, SteadyTime now, uint64_t random) {
  TargetWatch::Failure failure{error.retry_after, random};
  if (failure.retry_after)
    failure.retry_after =
        std::min(*failure.retry_after, std::max(rules.retry_after_max, rules.backoff.maximum));
  const int attempt = static_cast<int>(std::clamp<int64_t>(message.attempts, 0, 1'000'000)) + 1;
  const milliseconds own =
      std::max(rules.backoff.delay(attempt, random), failure.retry_after.value_or(milliseconds(0)));
  if (const std::optional<milliseconds> wait = outage_wait(error, rules, failure, target, now))
    return {.counts = false, .delay = rules.backs_off_in_outage ? std::max(own, *wait) : *wait};

  const bool unknown = error.reason == ErrorReason::unknown;
  if (const Cause cause = cause_of(error, message, rules, target, now); cause != Cause::row) {
    // Many bad messages in a row look like an outage, so growing probes must find the next good one.
    const milliseconds wait = cause != Cause::target ? target.unexplained(failure, now)
                              : unknown              ? target.denied(failure, now)
                                                     : target.sick(failure, now);
    return {.counts = false, .delay = std::max(own, wait)};
  }
  target.answered(now);
  // The first failure of an outage looks like that of a bad message, so it is never the last.
  const bool too_early = message.attempts == 0 && may_be_the_targets(error) &&
                         (error.blame == Blame::unclear || unknown) &&
                         message.age.value_or(milliseconds(0)) < rules.age_max;
  // A source without a limit still gives up what is rejected.
  const bool needs_limit = rules.attempts_max == 0 && unknown && error.kind == ErrorKind::rejected;
  const int64_t limit = needs_limit ? RetryRules().attempts_max : rules.attempts_max;
  const bool spent = limit > 0 && message.attempts + 1 >= limit;
  const bool give_up = is_final(error, rules) || (spent && !too_early);
  if (give_up && unknown) target.given_up();
  // The other messages need time to be tried, before its next attempt counts as a lone one.
  return {.give_up = give_up, .delay = unknown ? std::max(own, kTargetPause.full(1)) : own};
}

}  // namespace

bool may_be_outage(const Error& error) {
  return !error.thrown &&
         (may_be_the_targets(error) || error.blame == Blame::nobody ||
          error.kind == ErrorKind::not_connected || error.kind == ErrorKind::denied);
}

Verdict judge(const Error& error, const MessageState& message, const RetryRules& rules,
              TargetWatch& target, SteadyTime now, uint64_t random) {
  if (!error.destination) return judge_at(error, message, rules, target, now, random);
  target.passed(now);
  RetryRules own = rules;
  own.pauses_when_full = true;
  Verdict out = judge_at(error, message, own, error.destination->watch, now, random);
  const bool untried = error.kind == ErrorKind::cancelled;
  if (untried || (!out.counts && error.destination->down() && !error.retry_after))
    out.awaits = error.destination;
  return out;
}

}  // namespace drom
