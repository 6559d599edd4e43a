// Tracks a channel's unsettled deliveries, so that a contiguous range needs only one
// acknowledgement. Pure; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace drom::rabbitmq {

struct AckPlan {
  uint64_t up_to = 0;  // acknowledge with multiple=true; 0: none
  std::vector<uint64_t> single;
};

class AckWindow {
 public:
  // Delivery tags are consecutive, starting at 1.
  void delivered() { open_.push_back(true); }
  // Marks one delivery as rejected or acknowledged. False if it is not open.
  bool settle(uint64_t tag);
  // Plans the acknowledgements for `tags` and marks them settled.
  AckPlan plan(const std::vector<uint64_t>& tags);
  size_t size() const { return open_.size(); }

 private:
  void drop_settled();

  uint64_t first_ = 1;
  std::deque<bool> open_;
};

}  // namespace drom::rabbitmq
