#include "spi/source_failures.hpp"

namespace drom {
namespace {

constexpr size_t kMessagesMax = 10'000;

// These sources have no retry limit: the first failure that counts is the last. An HTTP 500 gets a
// second attempt, since only the next messages show whether it began an outage. An unknown error
// gets the usual number, since there may be no next message.
RetryRules rules_for(const Error& error) {
  if (error.reason == ErrorReason::unknown) return {};
  return {.attempts_max = error.blame == Blame::suspect ? 2 : 1};
}

}  // namespace

bool SourceFailures::failed(int64_t id, const Error* error) {
  if (!error) return true;
  if (messages_.size() >= kMessagesMax) messages_.clear();
  const SteadyTime now = clock_.steady();
  waiting_.failed(id, now);
  // An id such as a file name can return with another message, which the watch must take as new.
  State& state = messages_.try_emplace(id, State{.number = ++numbers_, .since = now}).first->second;
  const MessageState message{state.number, state.attempts,
                             std::chrono::floor<milliseconds>(now - state.since)};
  const RetryRules rules = rules_for(*error);
  const Verdict verdict = judge(*error, message, rules, watch_, now, rng_.next());
  if (verdict.counts) ++state.attempts;
  // Its attempts must outlast a failover, also if the polls follow each other fast.
  const bool backs_off = verdict.counts && error->reason == ErrorReason::unknown;
  if (verdict.awaits || backs_off) state.due = now + verdict.delay;
  // A message with an unknown error lets the others go first, since they decide.
  // So does one with a doubtful refusal, which a route reports as transient. A 5xx is no refusal.
  const bool doubted = error->blame == Blame::suspect && error->status < 500;
  const bool refused = (error->kind == ErrorKind::rejected || doubted) && !verdict.counts;
  if ((refused || error->reason == ErrorReason::unknown) && !error->retry_after) ++state.waits;
  if (!error->retry_after) return verdict.give_up;
  state.due = now + std::min(*error->retry_after, rules.retry_after_max);
  if (error->destination) return verdict.give_up;
  // If others have got through since its last wait, the target means this message alone.
  if (state.waits == 0 || state.successes == successes_)
    held_until_ = std::max(held_until_, state.due);
  ++state.waits;
  state.successes = successes_;
  return verdict.give_up;
}

void SourceFailures::succeeded(int64_t id) {
  ++successes_;
  forget(id);
  watch_.sent(clock_.steady());
}

}  // namespace drom
