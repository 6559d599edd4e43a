// Orders the rows of a read by their times. An index of SQLite compares times as texts, and
// writers can spell them in several ways.
#pragma once

#include <algorithm>

#include "base/moment.hpp"
#include "outbox/table/sql.hpp"

namespace drom::outbox {

inline void sort_by_creation(std::vector<List>& rows) {
  std::vector<std::pair<WallTime, size_t>> order;
  order.reserve(rows.size());
  for (const List& row : rows) {
    const Result<WallTime> at = to_moment(row[kColCreatedAt]);
    if (!at) return;
    order.emplace_back(*at, order.size());
  }
  std::ranges::sort(order);
  std::vector<List> sorted;
  sorted.reserve(rows.size());
  for (const auto& [at, index] : order) sorted.push_back(std::move(rows[index]));
  rows = std::move(sorted);
}

}  // namespace drom::outbox
