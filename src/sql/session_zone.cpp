#include "sql/session_zone.hpp"

#include <algorithm>

namespace drom::sql {

SessionZone::SessionZone(const Rows& rules) {
  for (const List& row : rules.rows)
    changes_.push_back({WallTime(std::chrono::seconds(row.at(0).to_int().value_or(0))),
                        std::chrono::seconds(row.at(1).to_int().value_or(0))});
}

WallTime SessionZone::to_local(WallTime moment) const {
  if (changes_.empty()) return moment;
  const auto next = std::ranges::upper_bound(changes_, moment, {}, &Change::at);
  return moment + (next == changes_.begin() ? next : next - 1)->offset;
}

WallTime SessionZone::to_moment(WallTime local) const {
  if (changes_.empty()) return local;
  for (size_t i = changes_.size() - 1; i > 0; --i)
    if (local - changes_[i].offset >= changes_[i].at) return local - changes_[i].offset;
  return local - changes_.front().offset;
}

}  // namespace drom::sql
