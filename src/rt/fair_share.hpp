// Tells a loop that may never wait, such as that of an overdue timer or of a source with a backlog,
// when to yield, so that other routes, leases, health and signals get their turn. Event loop thread.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/post.hpp>
#include <memory>

#include "drom/base/time.hpp"

namespace drom {

class FairShare {
 public:
  // Never true in virtual time, which only passes while the event loop runs.
  bool is_used_up(SteadyTime now, const boost::asio::any_io_executor& loop) {
    if (now < next_look_) return false;
    next_look_ = now + kSlice;
    if (!probe_.expired()) return true;
    const auto probe = std::make_shared<bool>();
    probe_ = probe;
    boost::asio::post(loop, [probe] {});
    return false;
  }

 private:
  static constexpr milliseconds kSlice{5};

  SteadyTime next_look_ = SteadyTime::min();
  std::weak_ptr<bool> probe_;  // lives until the event loop has run
};

}  // namespace drom
