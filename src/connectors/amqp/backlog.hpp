// Decides which received messages can run. A message that waits for its retry holds back the later
// ones of its group, and no others. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "drom/base/time.hpp"

namespace drom::jms {

// Ids grow in the order of arrival. An empty group asks for no order.
class Backlog {
 public:
  // Takes a message back that has not run, or whose run does not count.
  void put_back(uint64_t id, const std::string& group) {
    if (!group.empty()) undone_.emplace(group, id);
    ready_.emplace(id, group);
  }

  // Takes a failed message back until `due`.
  void retry(uint64_t id, const std::string& group, SteadyTime due) {
    if (!group.empty()) undone_.emplace(group, id);
    if (holds_back(id, group)) return;
    if (!group.empty()) paused_[group];
    due_.emplace(due, std::pair(id, group));
  }

  // True if the message must wait. It is then returned by a later next().
  bool holds_back(uint64_t id, const std::string& group) {
    const auto found = paused_.find(group);
    if (found != paused_.end()) found->second.push_back(id);
    return found != paused_.end();
  }

  // The oldest message that can run again. These go before new ones.
  std::optional<uint64_t> next(SteadyTime now) {
    while (!due_.empty() && due_.begin()->first <= now) {
      const auto [id, group] = due_.extract(due_.begin()).mapped();
      ready_.emplace(id, group);
      if (const auto waiting = paused_.extract(group))
        for (const uint64_t later : waiting.mapped()) ready_.emplace(later, group);
    }
    while (!ready_.empty()) {
      const auto first = ready_.extract(ready_.begin());
      if (!holds_back(first.key(), first.mapped())) return first.key();
    }
    return std::nullopt;
  }

  void settled(uint64_t id, const std::string& group) {
    if (!undone_.empty()) undone_.erase({group, id});
  }

  bool paused(const std::string& group) const { return paused_.contains(group); }
  // True if an earlier message of the group was taken back and is not settled yet.
  bool overtakes(uint64_t id, const std::string& group) const {
    const auto first = undone_.lower_bound({group, 0});
    return first != undone_.end() && first->first == group && first->second < id;
  }
  milliseconds until_due(SteadyTime now) const {
    if (due_.empty()) return milliseconds::max();
    return std::max(std::chrono::ceil<milliseconds>(due_.begin()->first - now), milliseconds(1));
  }

 private:
  std::map<uint64_t, std::string> ready_;
  std::multimap<SteadyTime, std::pair<uint64_t, std::string>> due_;
  std::map<std::string, std::vector<uint64_t>> paused_;
  std::set<std::pair<std::string, uint64_t>> undone_;
};

}  // namespace drom::jms
