// Counts pending external events: replies over sockets and notifications from brokers. Virtual time
// must not run ahead of them. One instance per io_context. Event loop thread only.
#pragma once

#include <boost/asio/execution_context.hpp>
#include <cstddef>

namespace drom {

class Outside final : public boost::asio::execution_context::service {
 public:
  static inline boost::asio::execution_context::id id;
  static Outside& of(boost::asio::execution_context& shard);
  explicit Outside(boost::asio::execution_context& owner) : service(owner) {}

  // True while an external reply is pending. Requests that this process serves itself do not count,
  // because their progress depends on local time.
  bool is_awaited() const { return answers > guests; }

  size_t answers = 0;  // pending replies
  size_t guests = 0;   // requests that this process is serving
  size_t news = 0;     // waits for notifications, which might never arrive

 private:
  void shutdown() override {}
};

// Increments a counter for its lifetime.
class Counted {
 public:
  explicit Counted(size_t& count) : count_(count) { ++count_; }
  ~Counted() { --count_; }
  Counted(const Counted&) = delete;
  Counted& operator=(const Counted&) = delete;

 private:
  size_t& count_;
};

}  // namespace drom
