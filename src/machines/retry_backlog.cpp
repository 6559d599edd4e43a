#include "machines/retry_backlog.hpp"

#include <algorithm>
#include <utility>

namespace drom {
namespace {

// Other consumers take returned messages too. Forgetting one can only spare it an attempt.
constexpr size_t kReturnedMax = 4096;

// A source with short delays also probes soon.
Backoff pause_of(const Backoff& retry) {
  Backoff out = kTargetPause;
  out.initial = std::clamp(retry.initial, milliseconds(1), out.initial);
  out.maximum = std::clamp(retry.maximum, out.initial, out.maximum);
  return out;
}

bool has_earlier(const std::set<std::pair<std::string, uint64_t>>& messages, uint64_t id,
                 const std::string& group) {
  const auto first = messages.lower_bound({group, 0});
  return first != messages.end() && first->first == group && first->second < id;
}

}  // namespace

Error set_aside_error(int64_t deliveries) {
  return {ErrorKind::data,
          "set aside: the broker has delivered it " + std::to_string(deliveries) + " times before",
          "it may end the process; look for a crash or a lack of memory"};
}

RetryBacklog::RetryBacklog(RetryRules rules) : rules_(rules), target_(pause_of(rules.backoff)) {}

std::optional<uint64_t> RetryBacklog::next(SteadyTime now) {
  for (const uint64_t id : room_.call(now)) {
    const auto at = std::ranges::find(due_, id, [](const auto& one) { return one.second.first; });
    if (at != due_.end()) due_.emplace(now, due_.extract(at).mapped());
  }
  while (!due_.empty() && due_.begin()->first <= now) {
    const auto [id, group] = due_.extract(due_.begin()).mapped();
    ready_.emplace(id, group);
    if (const auto waiting = paused_.extract(group))
      for (const uint64_t later : waiting.mapped()) ready_.emplace(later, group);
  }
  // Probing with the oldest message each time would let a few bad ones starve the rest.
  const bool probes = probing();
  if (!probes) last_probe_ = 0;
  for (auto at = ready_.upper_bound(last_probe_); at != ready_.end();) {
    if (probes && has_earlier(unstarted_, at->first, at->second)) {
      ++at;
      continue;
    }
    const auto one = ready_.extract(at++);
    if (!holds_back(one.key(), one.mapped())) return one.key();
  }
  return std::nullopt;
}

bool RetryBacklog::rewind() { return std::exchange(last_probe_, 0) != 0; }

bool RetryBacklog::start(uint64_t id, const std::string& group) {
  if (holds_back(id, group)) return false;
  if (probing() && has_earlier(unstarted_, id, group)) {
    put_back(id, group);
    return false;
  }
  room_.remove(id);
  if (!unstarted_.empty()) unstarted_.erase({group, id});
  if (!probing()) return true;
  target_.went(1);
  probes_.insert(id);
  last_probe_ = id;
  return true;
}

milliseconds RetryBacklog::until_due(SteadyTime now) const {
  const bool paused = target_.paused(now);
  if (!paused && (due_.empty() || allowed(now) == 0)) return milliseconds::max();
  const SteadyTime next =
      paused ? target_.paused_until() : std::min(due_.begin()->first, room_.next_call());
  return std::max(std::chrono::ceil<milliseconds>(next - now), milliseconds(1));
}

Verdict RetryBacklog::failed(const Delivery& delivery, const Error& error, SteadyTime now,
                             uint64_t random) {
  const auto [at, first] = failing_.try_emplace(delivery.id);
  Failing& message = at->second;
  if (first) {
    const auto known =
        delivery.redelivered ? returned_.find(delivery.fingerprint) : returned_.end();
    message.identity =
        known == returned_.end() ? ++last_identity_ : returned_.extract(known).mapped();
    message.fingerprint = delivery.fingerprint;
  }
  const MessageState state{.id = message.identity, .attempts = delivery.earlier + message.counted};
  Verdict out = judge(error, state, rules_, target_, now, random);
  if (out.awaits) {
    out.delay = std::min(room_.delay(*out.awaits, now), kTargetPause.maximum);
    room_.add(out.awaits, delivery.id, delivery.id, now);
  }
  if (error.kind != ErrorKind::cancelled) ++message.failures;
  if (out.counts) ++message.counted;
  return out;
}

int64_t RetryBacklog::failures(uint64_t id) const {
  const auto found = failing_.find(id);
  return found == failing_.end() ? 0 : found->second.failures;
}

int64_t RetryBacklog::counted_failures(uint64_t id) const {
  const auto found = failing_.find(id);
  return found == failing_.end() ? 0 : found->second.counted;
}

void RetryBacklog::put_back(uint64_t id, const std::string& group) {
  note_taken_back(id, group);
  ready_.emplace(id, group);
}

void RetryBacklog::retry(uint64_t id, const std::string& group, SteadyTime due) {
  if (holds_back(id, group)) return;
  note_taken_back(id, group);
  if (!group.empty()) paused_.try_emplace(group);
  due_.emplace(due, std::pair(id, group));
}

bool RetryBacklog::holds_back(uint64_t id, const std::string& group) {
  const auto found = paused_.find(group);
  if (found == paused_.end()) return false;
  found->second.push_back(id);
  note_taken_back(id, group);
  return true;
}

void RetryBacklog::note_taken_back(uint64_t id, const std::string& group) {
  if (group.empty()) return;
  undone_.emplace(group, id);
  unstarted_.emplace(group, id);
}

void RetryBacklog::returned(uint64_t id) {
  if (returned_.size() >= kReturnedMax) returned_.clear();
  if (const auto found = failing_.find(id); found != failing_.end())
    returned_.emplace(found->second.fingerprint, found->second.identity);
}

void RetryBacklog::settled(uint64_t id, const std::string& group) {
  if (!undone_.empty() && undone_.erase({group, id}) > 0) unstarted_.erase({group, id});
  failing_.erase(id);
  room_.remove(id);
}

void RetryBacklog::clear() {
  ready_.clear();
  due_.clear();
  room_ = {};
  paused_.clear();
  undone_.clear();
  unstarted_.clear();
  probes_.clear();
  failing_.clear();
  last_probe_ = 0;
}

bool RetryBacklog::overtakes(uint64_t id, const std::string& group) const {
  return has_earlier(undone_, id, group);
}

}  // namespace drom
