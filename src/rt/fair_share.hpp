// Tells a loop that may never wait, such as that of an overdue timer or of a source with a backlog,
// when to yield, so that other routes, leases, health and signals get their turn. Event loop thread.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <memory>

#include "drom/base/time.hpp"
#include "drom/rt/async.hpp"

namespace drom {

class FairShare {
 public:
  explicit FairShare(boost::asio::any_io_executor loop) : loop_(std::move(loop)) {}

  // Never true in virtual time, which only passes while the event loop runs.
  bool is_used_up(SteadyTime now) {
    if (now < next_look_) return false;
    if (!probe_.expired()) return true;
    next_look_ = now + kSlice;
    const auto probe = std::make_shared<bool>();
    probe_ = probe;
    boost::asio::post(loop_, [probe] {});
    return false;
  }

  // A request or a stop takes several handlers, one after the other.
  async<> give_way() const {
    for (int i = 0; i < kRounds; ++i) co_await boost::asio::post(loop_, boost::asio::use_awaitable);
  }

 private:
  static constexpr milliseconds kSlice{5};
  static constexpr int kRounds = 16;

  boost::asio::any_io_executor loop_;
  SteadyTime next_look_ = SteadyTime::min();
  std::weak_ptr<bool> probe_;  // lives until the event loop has run
};

}  // namespace drom
