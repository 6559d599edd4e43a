// Decides when waiting messages leave a resequencer; they always leave lowest position first. In a
// batch all leave together. In a stream a message leaves when its predecessor has left or its own
// wait is over. Pure. Pattern: Resequencer (EIP).
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "drom/base/time.hpp"

namespace drom {

struct ResequencerRules {
  bool stream = false;
  size_t size = 1;          // of a batch, or the capacity of a stream
  milliseconds timeout{0};  // batch: since the latest message; stream: of each message
  bool duplicates = false;
  bool reject_old = false;
};

// Position has operator< and follows(previous).
template <class Position, class Item>
class Resequencer {
 public:
  struct Waiting {
    Item item;
    SteadyTime due;
  };

  explicit Resequencer(ResequencerRules rules) : rules_(rules) {}

  const std::multimap<Position, Waiting>& waiting() const { return waiting_; }
  bool full() const { return waiting_.size() >= rules_.size; }
  bool rejects(const Position& position) const {
    return rules_.reject_old && last_ && position < *last_ && !expected_.contains(position);
  }
  // For a message that has left and failed, so that its redelivery is not rejected.
  void expect_again(const Position& position) {
    if (!rules_.reject_old) return;
    expected_.insert(position);
    if (expected_.size() > kExpectedMax) expected_.erase(expected_.begin());
  }

  // Returns the item at this position: that of make(), or the one that it would duplicate. Call
  // tick() afterwards.
  template <class Make>
  Item& add(const Position& position, SteadyTime now, Make make) {
    expected_.erase(position);
    const SteadyTime due = is_next(position) ? now : now + rules_.timeout;
    batch_due_ = ++arrivals_ >= rules_.size ? now : due;
    auto at = rules_.duplicates ? waiting_.end() : waiting_.find(position);
    if (at == waiting_.end()) at = waiting_.emplace(position, Waiting{make(), due});
    return at->second.item;
  }

  SteadyTime next_tick() const {
    if (waiting_.empty()) return SteadyTime::max();
    return rules_.stream ? waiting_.begin()->second.due : batch_due_;
  }
  // SteadyTime::max() lets all leave.
  void tick(SteadyTime now) {
    while (!waiting_.empty() && (next_tick() <= now || is_next(waiting_.begin()->first))) {
      const auto node = waiting_.extract(waiting_.begin());
      if (!rules_.reject_old || !last_ || *last_ < node.key()) last_ = node.key();
      left.push_back(std::move(node.mapped().item));
      arrivals_ = 0;
    }
  }
  template <class Takes>
  size_t remove_if(Takes takes) {
    const size_t count =
        std::erase_if(waiting_, [&](const auto& entry) { return takes(entry.second.item); });
    arrivals_ -= std::min(arrivals_, count);
    return count;
  }

  std::vector<Item> left;  // the caller delivers and removes them

 private:
  static constexpr size_t kExpectedMax = 100'000;

  bool is_next(const Position& position) const {
    return rules_.stream && last_ && position.follows(*last_);
  }

  ResequencerRules rules_;
  std::multimap<Position, Waiting> waiting_;
  std::set<Position> expected_;
  std::optional<Position> last_;
  SteadyTime batch_due_{};
  size_t arrivals_ = 0;  // of this batch, duplicates included
};

}  // namespace drom
