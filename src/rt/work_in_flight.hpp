// Counts the work that lanes and child processes do for one io_context. Such work takes no virtual
// time, so a ManualClock stands still during it. Event loop thread only.
#pragma once

#include <boost/asio/execution_context.hpp>
#include <cstddef>

namespace drom {

class WorkInFlight final : public boost::asio::execution_context::service {
 public:
  static inline boost::asio::execution_context::id id;
  static WorkInFlight& of(boost::asio::execution_context& shard);
  explicit WorkInFlight(boost::asio::execution_context& owner) : service(owner) {}

  size_t calls = 0;

 private:
  void shutdown() override {}
};

}  // namespace drom
