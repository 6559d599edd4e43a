#include "connectors/grpc/queue.hpp"

#include <grpc/support/log.h>

#include <boost/asio/post.hpp>

#include "connectors/grpc/status.hpp"
#include "rt/environment.hpp"

namespace drom::grpc {

Queue& Queue::of(BuildContext& context) {
  shared_tally<Tally>(context);  // must outlive the operations
  return context.shared<Queue>([&] { return std::make_shared<Queue>(context.io()); });
}

// grpc_shutdown() is never called: it can continue on a detached thread while the process exits.
Queue::~Queue() {
  if (!handle_) return;
  for (const auto& operation : pending_) operation->abandon();
  grpc_completion_queue_shutdown(handle_);
  lane_.reset();
  pending_.clear();
  grpc_completion_queue_destroy(handle_);
}

grpc_completion_queue* Queue::handle() {
  if (handle_) return handle_;
  // The library would write a line in its own format for every failed handshake.
  if (!environment_variable("GRPC_VERBOSITY")) gpr_set_log_function([](gpr_log_func_args*) {});
  grpc_init();
  handle_ = grpc_completion_queue_create_for_next(nullptr);
  lane_ = std::make_unique<Lane>(io_, "drom-grpc");
  lane_->push([this] { wait_for_events(); });
  return handle_;
}

void* Queue::expect(std::unique_ptr<Operation> operation) {
  if (!busy_) busy_.emplace(io_.get_executor());
  Operation* const tag = operation.get();
  tag->place_ = pending_.insert(pending_.end(), std::move(operation));
  return tag;
}

void Queue::wait_for_events() {
  while (true) {
    const grpc_event event =
        grpc_completion_queue_next(handle_, gpr_inf_future(GPR_CLOCK_MONOTONIC), nullptr);
    if (event.type == GRPC_QUEUE_SHUTDOWN) return;
    {
      const std::lock_guard lock(mutex_);
      events_.push_back(event);
      if (events_.size() > 1) continue;
    }
    boost::asio::post(io_, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->deliver();
    });
  }
}

void Queue::deliver() {
  std::vector<grpc_event> events;
  {
    const std::lock_guard lock(mutex_);
    events.swap(events_);
  }
  for (const grpc_event& event : events) {
    auto* const operation = static_cast<Operation*>(event.tag);
    operation->completed(event.success != 0);
    pending_.erase(operation->place_);
  }
  if (pending_.empty()) busy_.reset();
}

}  // namespace drom::grpc
