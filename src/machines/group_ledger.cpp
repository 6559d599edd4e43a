#include "machines/group_ledger.hpp"

#include "base/hex.hpp"
#include "base/text.hpp"

namespace drom {
namespace {

constexpr size_t kIdTimeDigits = 12;
constexpr uint64_t kStampBits = (uint64_t{1} << 53) - 2;

// FNV-1a from `seed`, with its high bits folded in.
uint64_t member_digest(int64_t seed, std::string_view bytes) {
  const uint64_t hash = fnv1a(bytes, static_cast<uint64_t>(seed));
  return hash ^ (hash >> 32);
}

}  // namespace

int64_t stamp_with(int64_t stamp, std::string_view member) {
  return static_cast<int64_t>(member_digest(stamp, member) & kStampBits) | (stamp & 1);
}

std::string id_with_members(const GroupHead& group) {
  if (group.stamp % 2 != 0) return group.id;
  return group.id.substr(0, kIdTimeDigits) + hex_number(member_digest(group.stamp, group.id));
}

std::string ordered_id(int64_t now, uint64_t dice) {
  return hex_number(static_cast<uint64_t>(now), kIdTimeDigits) + hex_number(dice);
}

// The earliest time limit; 0 if there is none.
std::pair<int64_t, CompletedBy> GroupLedger::limit_of(const GroupHead& head) const {
  if (head.idle_at == kCompletionAsked) return {1, CompletedBy::force};
  std::pair out(head.idle_at, CompletedBy::timeout);
  const auto consider = [&](int64_t time, CompletedBy by) {
    if (out.first == 0 || time < out.first) out = {time, by};
  };
  if (rules_.age_max.count() > 0)
    consider(head.opened_at + rules_.age_max.count(), CompletedBy::age);
  if (head.interval_at > 0) consider(head.interval_at, CompletedBy::interval);
  return out;
}

void GroupLedger::expire(size_t at) {
  GroupHead& head = changes_.heads[at];
  if (head.size == 0) {
    if (head.wake_at <= facts_.now || rules_.closed_max == 0) head = {.key = std::move(head.key)};
    return;
  }
  const auto [time, by] = limit_of(head);
  if (time == 0 || time > facts_.now) return;
  const bool discards = by == CompletedBy::timeout && facts_.discards_on_timeout;
  end(at, discards ? std::nullopt : std::optional(by));
}

GroupRefusal GroupLedger::refusal(size_t at, size_t bytes) const {
  const GroupHead& group = head(at);
  if (group.size == 0 && !group.id.empty()) return GroupRefusal::closed;
  if (group.size == 0 && facts_.open_groups >= rules_.groups_max) return GroupRefusal::groups;
  if (static_cast<size_t>(group.size) >= rules_.size_max) return GroupRefusal::size;
  const bool fits = static_cast<size_t>(group.bytes) + bytes <= rules_.bytes_max;
  return fits ? GroupRefusal::none : GroupRefusal::bytes;
}

void GroupLedger::add(size_t at, std::string message, const GroupArrival& arrival) {
  GroupHead& head = changes_.heads[at];
  if (head.size == 0) {
    head.id = ordered_id(facts_.now, facts_.dice + opened_++);
    head.stamp = stamp_with(0, head.id);
    head.opened_at = facts_.now;
    if (rules_.interval.count() > 0) head.interval_at = facts_.now + facts_.to_interval.count();
    ++facts_.open_groups;
  }
  GroupCount count{.size = static_cast<size_t>(head.size)};
  const std::optional<CompletedBy> by = count.add(rules_, arrival, SteadyTime());
  if (count.idle_at != SteadyTime::max())
    head.idle_at = facts_.now + count.idle_at.time_since_epoch() / milliseconds(1);
  head.stamp = stamp_with(head.stamp, message);
  head.bytes += static_cast<int64_t>(message.size());
  changes_.members.push_back({head.id, head.size++, std::move(message)});
  if (by) end(at, by);
}

bool GroupLedger::end(size_t at, std::optional<CompletedBy> by) {
  GroupHead& head = changes_.heads[at];
  if (head.size == 0) return false;
  if (facts_.open_groups > 0) --facts_.open_groups;
  GroupHead next{.key = head.key};
  if (rules_.closed_max > 0) {
    next.id = head.id;
    next.stamp = stamp_with(head.stamp, head.id);
    next.wake_at = facts_.now + kClosedFor.count();
  }
  if (by) {
    changes_.completed.push_back({head, name_of(*by)});
  } else {
    changes_.discarded.push_back(head.id);
  }
  head = std::move(next);
  return true;
}

GroupChanges GroupLedger::finish() {
  for (GroupHead& head : changes_.heads) {
    if (head.size == 0) continue;
    // An alarm that comes too early is set again, so most arrivals need not touch its index.
    const int64_t limit = limit_of(head).first;
    if (head.wake_at <= facts_.now || limit < head.wake_at) head.wake_at = limit;
  }
  return std::move(changes_);
}

}  // namespace drom
