// Names the C++ function that blocks an event loop, also one that never returns. Its thread starts with the
// first call of such a function. Destroy it before the routes, whose names it reads.
#pragma once

#include <condition_variable>
#include <thread>

#include "drom/rt/log.hpp"
#include "expr/own_code.hpp"

namespace boost::asio {
class io_context;
}

namespace drom {

class LoopWatch {
 public:
  // With a `limit` of 0 it does nothing.
  LoopWatch(std::shared_ptr<OwnCode> code, boost::asio::io_context& io, Log& log,
            milliseconds limit);
  ~LoopWatch() { stop(); }
  LoopWatch(const LoopWatch&) = delete;
  LoopWatch& operator=(const LoopWatch&) = delete;

  // While nobody runs the loop, a waiting coroutine is not to blame.
  void set_resting(bool resting) { pulse_->resting = resting; }
  void stop();

 private:
  struct Pulse {
    std::atomic<bool> asked = false, resting = false;
  };
  void watch();
  void ask_pulse();
  std::string suspects() const;

  std::shared_ptr<OwnCode> code_;
  boost::asio::io_context& io_;
  Log& log_;
  milliseconds limit_;
  std::shared_ptr<Pulse> pulse_ = std::make_shared<Pulse>();
  std::condition_variable wake_;
  bool stopping_ = false;  // guarded by the mutex of `code_`
  std::thread thread_;
};

}  // namespace drom
