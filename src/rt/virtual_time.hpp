// How far a ManualClock has advanced, for code that has a clock of its own on another thread. One
// instance per io_context; `passed_ms` can be read from any thread.
#pragma once

#include <atomic>
#include <boost/asio/execution_context.hpp>
#include <cstdint>
#include <memory>

namespace drom {

class VirtualTime final : public boost::asio::execution_context::service {
 public:
  static inline boost::asio::execution_context::id id;
  static VirtualTime& of(boost::asio::execution_context& shard) {
    return boost::asio::use_service<VirtualTime>(shard);
  }
  explicit VirtualTime(boost::asio::execution_context& owner) : service(owner) {}

  std::shared_ptr<std::atomic<int64_t>> passed_ms;  // null under the real clock

 private:
  void shutdown() override {}
};

}  // namespace drom
