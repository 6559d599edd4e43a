// Decides which messages an aggregator accepts and when a group is complete. GroupCount holds the
// decisions about one group and is plain counters, so a store can keep it in a row. Aggregator adds
// the table of open groups, their timers and the closed keys. Pure. Pattern: Aggregator (EIP).
#pragma once

#include <algorithm>
#include <array>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "drom/base/time.hpp"

namespace drom {

enum class CompletedBy : uint8_t {
  size,
  predicate,
  consumer,
  strategy,
  interval,
  timeout,
  force,
  age
};
inline const char* name_of(CompletedBy by) {
  static constexpr std::array kNames = {"size",     "predicate", "consumer", "strategy",
                                        "interval", "timeout",   "force",    "age"};
  return kNames[static_cast<size_t>(by)];
}

enum class GroupRefusal : uint8_t { none, closed, groups, size, bytes };

// Zero turns a rule off, except for the last three.
struct AggregatorRules {
  size_t size = 0;
  milliseconds timeout{0};  // since the latest message
  milliseconds interval{0};
  milliseconds age_max{0};  // since the first message
  bool on_new_group = false;
  size_t closed_max = 0;
  size_t groups_max = SIZE_MAX;
  size_t size_max = SIZE_MAX;
  size_t bytes_max = SIZE_MAX;  // of all open groups
};

// What the expressions of the step say about one message.
struct GroupArrival {
  size_t bytes = 0;
  size_t size = 0;          // replaces the rule, unless zero
  milliseconds timeout{0};  // likewise
  std::optional<CompletedBy> completes = {};
};

struct GroupCount {
  size_t size = 0;
  size_t bytes = 0;
  SteadyTime opened_at{};
  SteadyTime idle_at = SteadyTime::max();

  std::optional<CompletedBy> add(const AggregatorRules& rules, const GroupArrival& arrival,
                                 SteadyTime now) {
    if (size++ == 0) opened_at = now;
    bytes += arrival.bytes;
    const milliseconds timeout = arrival.timeout.count() > 0 ? arrival.timeout : rules.timeout;
    if (timeout.count() > 0) idle_at = now + timeout;
    if (arrival.completes) return arrival.completes;
    const size_t wanted = arrival.size > 0 ? arrival.size : rules.size;
    return wanted > 0 && size >= wanted ? std::optional(CompletedBy::size) : std::nullopt;
  }
  SteadyTime due_at(const AggregatorRules& rules) const {
    if (rules.age_max.count() == 0) return idle_at;
    return std::min<SteadyTime>(idle_at, opened_at + rules.age_max);
  }
};

// Content is what the caller keeps with a group.
template <class Content>
class Aggregator {
 public:
  using Moment = std::pair<SteadyTime, uint64_t>;  // arrivals order equal times
  struct Group {
    Content content;
    GroupCount count = {};
    uint64_t last_arrival = 0;
    Moment timer = {SteadyTime::max(), 0};
  };
  struct Completed {
    std::string key;
    Content content;
    size_t size;
    CompletedBy by;
  };

  explicit Aggregator(AggregatorRules rules) : rules_(rules) {}
  void start(SteadyTime now) {
    if (rules_.interval.count() > 0) interval_at_ = now + rules_.interval;
  }

  const AggregatorRules& rules() const { return rules_; }
  const std::unordered_map<std::string, Group>& groups() const { return groups_; }
  Group* find(const std::string& key) {
    const auto at = groups_.find(key);
    return at == groups_.end() ? nullptr : &at->second;
  }
  // `group` is the result of find().
  GroupRefusal refusal(const std::string& key, const Group* group, size_t bytes) const {
    if (!group && closed_.contains(key)) return GroupRefusal::closed;
    if (!group && groups_.size() >= rules_.groups_max) return GroupRefusal::groups;
    if (group && group->count.size >= rules_.size_max) return GroupRefusal::size;
    return bytes_ + bytes > rules_.bytes_max ? GroupRefusal::bytes : GroupRefusal::none;
  }

  // The first message follows with add().
  Group& open(const std::string& key, Content content) {
    if (rules_.on_new_group) complete_all(CompletedBy::force);
    return groups_.emplace(key, Group{std::move(content)}).first->second;
  }
  void add(const std::string& key, Group& group, const GroupArrival& arrival, SteadyTime now) {
    bytes_ += arrival.bytes;
    group.last_arrival = ++arrivals_;
    if (const std::optional<CompletedBy> by = group.count.add(rules_, arrival, now)) {
      complete(key, *by);
    } else if (group.count.due_at(rules_) < group.timer.first) {
      // A timer that fires too early is set again, so most arrivals need not touch it.
      set_timer(key, group);
    }
  }

  SteadyTime next_tick() const {
    return timers_.empty() ? interval_at_ : std::min(interval_at_, timers_.begin()->first.first);
  }
  void tick(SteadyTime now) {
    while (!timers_.empty() && timers_.begin()->first.first <= now) {
      const std::string key = timers_.begin()->second;
      Group& group = groups_.at(key);
      const SteadyTime due = group.count.due_at(rules_);
      if (group.timer == Moment(due, group.last_arrival)) {
        complete(key, due == group.count.idle_at ? CompletedBy::timeout : CompletedBy::age);
      } else {
        set_timer(key, group);
      }
    }
    if (now < interval_at_) return;
    interval_at_ += rules_.interval * ((now - interval_at_) / rules_.interval + 1);
    complete_all(CompletedBy::interval);
  }

  // The keys of the groups that match, sorted.
  template <class Matches>
  std::vector<std::string> keys(Matches matches) const {
    std::vector<std::string> out;
    for (const auto& [key, group] : groups_)
      if (matches(group.content)) out.push_back(key);
    std::ranges::sort(out);
    return out;
  }
  std::vector<std::string> keys() const {
    return keys([](const Content&) { return true; });
  }
  void complete(const std::string& key, CompletedBy by) {
    Group group = remove(key);
    completed.push_back({key, std::move(group.content), group.count.size, by});
    close(key);
  }
  void complete_all(CompletedBy by) {
    for (const std::string& key : keys()) complete(key, by);
  }
  // Takes an open group out without closing its key.
  Group remove(const std::string& key) {
    const auto node = groups_.extract(key);
    timers_.erase(node.mapped().timer);
    bytes_ -= node.mapped().count.bytes;
    return std::move(node.mapped());
  }

  void close(const std::string& key) {
    if (rules_.closed_max == 0) return;
    if (closed_.size() == rules_.closed_max) reopen(closed_order_.front());
    closed_.emplace(key, closed_order_.insert(closed_order_.end(), key));
  }
  // For a group that has failed, so that its messages are accepted again.
  void reopen(const std::string& key) {
    if (const auto node = closed_.extract(key)) closed_order_.erase(node.mapped());
  }

  std::vector<Completed> completed;  // the caller delivers and removes them

 private:
  void set_timer(const std::string& key, Group& group) {
    timers_.erase(group.timer);
    group.timer = {group.count.due_at(rules_), group.last_arrival};
    timers_.emplace_hint(timers_.end(), group.timer, key);
  }

  AggregatorRules rules_;
  std::unordered_map<std::string, Group> groups_;
  std::map<Moment, std::string> timers_;
  std::list<std::string> closed_order_;  // oldest first
  std::unordered_map<std::string, std::list<std::string>::iterator> closed_;
  SteadyTime interval_at_ = SteadyTime::max();
  uint64_t arrivals_ = 0;
  size_t bytes_ = 0;
};

}  // namespace drom
