// The sentence that says where a message is now. Pure functions; any thread.
#pragma once

#include "drom/spi/registry.hpp"
#include "history/moment.hpp"

namespace drom::admin {

struct StoredItem {
  std::shared_ptr<work::StoredWork> store;
  work::Item item;
};

inline bool is_unfinished(const StoredItem& one) { return one.item.phase != work::Phase::done; }
// "subscriber orders.mail"
std::string title_of(const work::Info& info);
// Dead ones first and finished ones last; in one phase the oldest first, but the latest of the
// finished.
void sort_by_urgency(std::vector<StoredItem>& items);
// `items` are sorted by urgency. Without `complete`, a store can have more.
std::string summary_of(const std::vector<StoredItem>& items,
                       const std::vector<history::Moment>& moments, const Registry& registry,
                       bool complete, WallTime now);

}  // namespace drom::admin
