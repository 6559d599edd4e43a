#include "machines/balancer.hpp"

#include <functional>
#include <numeric>
#include <utility>

#include "drom/base/assert.hpp"

namespace drom {
namespace {

constexpr size_t kKeyGroups = 4096;

}  // namespace

Balancer::Balancer(Options options) : options_(std::move(options)) {
  DROM_ASSERT(options_.targets > 0);
  DROM_ASSERT(options_.weights.empty() || options_.weights.size() == options_.targets);
  if (options_.order == Order::by_key) groups_.resize(kKeyGroups);
}

Balancer::Attempt Balancer::first(std::string_view key, uint64_t dice) {
  if (!options_.weights.empty()) return {by_weight(dice)};
  switch (options_.order) {
    case Order::fixed: break;
    case Order::rotating: return {rotate()};
    case Order::random: return {dice % options_.targets};
    case Order::by_key: return {by_key(key)};
    case Order::last_good: return {last_good_};
  }
  return {};
}

// A message goes on from its own target. The shared position could lead it back to one that failed.
std::optional<Balancer::Attempt> Balancer::failed(Attempt attempt) {
  if (attempt.failovers >= options_.failovers_max) return std::nullopt;
  const size_t target = (attempt.target + 1) % options_.targets;
  if (target == next_) rotate();  // the neighbour of a dead target must not get two shares
  return Attempt{target, attempt.failovers + 1};
}

size_t Balancer::rotate() { return std::exchange(next_, (next_ + 1) % options_.targets); }

size_t Balancer::by_key(std::string_view key) {
  std::optional<size_t>& target = groups_[std::hash<std::string_view>()(key) % groups_.size()];
  if (!target) target = rotate();
  return *target;
}

size_t Balancer::by_weight(uint64_t dice) {
  if (left_sum_ == 0) {
    left_ = options_.weights;
    left_sum_ = std::accumulate(left_.begin(), left_.end(), uint64_t{0});
    next_ = 0;
    DROM_ASSERT(left_sum_ > 0);
  }
  size_t target = 0;
  if (options_.order == Order::random) {
    for (dice %= left_sum_; dice >= left_[target]; ++target) dice -= left_[target];
  } else {
    do target = rotate();
    while (left_[target] == 0);
  }
  --left_[target];
  --left_sum_;
  return target;
}

}  // namespace drom
