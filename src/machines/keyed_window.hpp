// Decides which messages of a source run now: a limited number are in flight, and those of one key
// run one after another, in the order of the source. A message is in flight from its poll until the
// source has its outcome. Pure; owned by the loop of a route.
#pragma once

#include <algorithm>
#include <deque>
#include <list>
#include <string>
#include <unordered_map>
#include <vector>

#include "drom/base/assert.hpp"

namespace drom {

struct WindowRules {
  size_t in_flight_max = 1;
  size_t poll_max = 1;
  size_t together_max = 1;  // items that have waited for their keys fill a group up to this size
  bool keyed = false;
  bool pipelined = false;  // the items of a poll begin as one group; otherwise each begins alone
  // Beyond this number, items are polled only while those in flight have less than `bytes_max`.
  size_t any_size_max = 1;
  size_t bytes_max = size_t{32} << 20;
  // Items without a key run one after another too, but one that fails holds no other back.
  bool keyless_in_turn = false;
};

// Removes the items for which `takes` returns true. Unlike with std::erase_if, it can move from them.
template <class T, class Takes>
void take_out(std::vector<T>& items, Takes takes) {
  size_t kept = 0;
  for (size_t i = 0; i < items.size(); ++i) {
    if (takes(items[i])) continue;
    if (kept != i) items[kept] = std::move(items[i]);
    ++kept;
  }
  items.resize(kept);
}

// T::ordered_by() returns the key of an item; an empty one means that it has none.
template <class T>
class KeyedWindow {
 public:
  explicit KeyedWindow(WindowRules rules = {}) : rules_(rules) {}

  bool keyless_in_turn() const { return rules_.keyless_in_turn; }
  bool pipelined() const { return rules_.pipelined; }
  size_t in_flight() const { return in_flight_; }
  size_t running() const { return in_flight_ - behind_; }  // those that wait for no key
  bool has_next() const { return !ready_.empty(); }

  // A pipelined group begins before the next poll, while it is still in the CPU's cache.
  bool can_poll() const {
    return (room() > 0 || in_flight_ == 0) && !(rules_.pipelined && has_next());
  }
  size_t wanted() const { return std::min(room(), rules_.poll_max); }

  // So many running items have places elsewhere (spi/destinations.hpp). Items that wait for their
  // key then take no place either, or a few slow keys would fill the window.
  void set_stalled(size_t count) { stalled_ = count; }

  // These count all items, including those that the caller runs without enqueue().
  void polled(size_t count, size_t bytes = 0) {
    in_flight_ += count;
    bytes_ += bytes;
  }
  void settled(size_t count) {
    DROM_ASSERT(count <= in_flight_);
    // A route changes the sizes, so each item leaves with an equal share.
    if (bytes_ > 0) bytes_ -= bytes_ * count / in_flight_;
    in_flight_ -= count;
  }

  // Returns the number of new groups for next().
  size_t enqueue(std::vector<T> items) {
    if (rules_.keyed || rules_.keyless_in_turn)
      take_out(items, [this](T& item) { return hold_if_busy(item); });
    if (items.empty()) return 0;
    if (rules_.pipelined) {
      ready_.push_back(std::move(items));
      return 1;
    }
    for (T& item : items) make_ready(std::move(item));
    return items.size();
  }

  // Items that begin together. The caller reports each with done() or undone().
  std::vector<T> next() {
    DROM_ASSERT(has_next());
    std::vector<T> group = std::move(ready_.front());
    ready_.pop_front();
    return group;
  }

  // Makes the next item of the key ready.
  void done(const T& item) {
    if (!ordered(item)) return;
    const auto at = busy_.find(item.ordered_by());
    DROM_ASSERT(at != busy_.end());
    std::list<T>& later = at->second;
    if (later.empty()) {
      busy_.erase(at);
      return;
    }
    --behind_;
    make_ready(std::move(later.front()));
    later.pop_front();
  }

  // Returns the later items of the key, which must not overtake `item`. The caller releases them to
  // the source. The key is free again: the source decides which of its items is delivered next.
  [[nodiscard]] std::list<T> undone(const T& item) {
    if (item.ordered_by().empty() || !rules_.keyed) {
      done(item);
      return {};
    }
    const auto entry = busy_.extract(item.ordered_by());
    DROM_ASSERT(!entry.empty());
    behind_ -= entry.mapped().size();
    return std::move(entry.mapped());
  }

 private:
  static constexpr size_t kBehindMax = 4096;

  size_t room() const {
    const size_t elsewhere = stalled_ == 0 ? 0 : stalled_ + std::min(behind_, kBehindMax);
    const size_t placed = in_flight_ - std::min(in_flight_, elsewhere);
    const size_t most = bytes_ < rules_.bytes_max ? rules_.in_flight_max : rules_.any_size_max;
    return most - std::min(placed, most);
  }
  bool ordered(const T& item) const {
    return item.ordered_by().empty() ? rules_.keyless_in_turn : rules_.keyed;
  }

  bool hold_if_busy(T& item) {
    if (!ordered(item)) return false;
    const auto [at, is_new] = busy_.try_emplace(item.ordered_by());
    if (is_new) return false;
    at->second.push_back(std::move(item));
    ++behind_;
    return true;
  }

  void make_ready(T&& item) {
    if (!rules_.pipelined || ready_.empty() || ready_.back().size() >= rules_.together_max)
      ready_.emplace_back();
    ready_.back().push_back(std::move(item));
  }

  WindowRules rules_;
  size_t in_flight_ = 0;
  size_t bytes_ = 0;
  size_t stalled_ = 0;
  size_t behind_ = 0;  // items that wait for their key
  std::deque<std::vector<T>> ready_;
  // For each key with a ready or running item: its later items. An empty list allocates nothing.
  std::unordered_map<std::string, std::list<T>> busy_;
};

}  // namespace drom
