// The completion queue of an engine. The event loop polls it while events keep coming, and a lane
// waits on it otherwise. The library and the lane start on first use. Event loop thread only.
#pragma once

#include <grpc/grpc.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <list>

#include "drom/spi/build_context.hpp"
#include "rt/lane.hpp"

namespace drom::grpc {

// Owns the memory that the library uses until an operation has completed.
class Operation {
 public:
  Operation() = default;
  Operation(const Operation&) = delete;
  Operation& operator=(const Operation&) = delete;
  virtual ~Operation() = default;
  virtual void completed(bool ok) = 0;
  // The engine ends: makes the operation complete soon. completed() is not called any more.
  virtual void abandon() {}

 private:
  friend class Queue;
  std::list<std::unique_ptr<Operation>>::iterator place_;
};

class Queue : public std::enable_shared_from_this<Queue> {
 public:
  static Queue& of(BuildContext& context);
  explicit Queue(boost::asio::io_context& io) : io_(io) {}
  // Blocks until the library has returned all operations.
  ~Queue();

  // Call this before any other function of the library.
  grpc_completion_queue* handle();
  // Returns the tag for the library.
  void* expect(std::unique_ptr<Operation> operation);
  // Runs `submit` after the exchanges that are ready now. The library is faster when its calls
  // follow each other, with its code in the processor's cache.
  void submit_soon(std::function<void()> submit);

 private:
  void submit_all();
  grpc_event next_event() const;  // blocks
  void wait_on_lane();
  void poll_soon(grpc_event first);  // any thread
  void poll(grpc_event first);

  boost::asio::io_context& io_;
  grpc_completion_queue* handle_ = nullptr;
  std::list<std::unique_ptr<Operation>> pending_;
  std::optional<boost::asio::executor_work_guard<boost::asio::io_context::executor_type>> busy_;
  std::vector<std::function<void()>> unsubmitted_;
  int idle_polls_ = 0;
  std::unique_ptr<Lane> lane_;
};

}  // namespace drom::grpc
