// The plans for the failpoints of a campaign's engines. Used by the thread of the campaign.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "chaos/dice.hpp"
#include "rt/failpoint_plan.hpp"

namespace drom::chaos {

class Plans {
 public:
  Plans(bool on_server, bool with_broker) {
    for (const std::string_view name : failpoint_names()) {
      // SQLite commits in the process itself, and its relay is guarded by a lock, not by a lease.
      if (!on_server && (name == "commit.sent" || name == "lease.lost")) continue;
      if (name.starts_with("planted.") || (on_server && name == "commit.shared")) continue;
      // A broker refuses no event for good.
      if (with_broker && (name == "dlq.before" || name == "dlq.after")) continue;
      points_.emplace_back(name);
    }
  }

  // A failpoint to die at, each in its turn, and its plan, sometimes with another fault on the way.
  std::pair<std::string, std::string> next(uint64_t& dice) {
    static constexpr int kHits[] = {1, 1, 2, 3, 5, 9};
    const std::string point = points_[made_++ % points_.size()];
    std::string plan = point + (roll(dice, 16) == 0 ? "=hang:#" : "=kill:#");
    plan += std::to_string(kHits[roll(dice, std::size(kHits))]);
    if (point == "shutdown.drain" || point == "lease.lost") plan = point + "=kill:#1";
    if (roll(dice, 4) == 0) {
      const std::string& other = points_[roll(dice, points_.size())];
      if (other != point)
        plan += ";" + other + (roll(dice, 3) == 0 ? "=delay:20:1/10" : "=fail:1/15");
    }
    return {point, plan};
  }

  std::span<const std::string> aimed_at() const {
    return std::span(points_).first(std::min(made_, points_.size()));
  }

 private:
  std::vector<std::string> points_;  // that this campaign can reach
  size_t made_ = 0;
};

}  // namespace drom::chaos
