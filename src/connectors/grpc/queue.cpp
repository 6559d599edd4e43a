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
  submit_all();
  grpc_completion_queue_shutdown(handle_);
  lane_.reset();
  while (next_event().type != GRPC_QUEUE_SHUTDOWN) continue;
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
  wait_on_lane();
  return handle_;
}

void* Queue::expect(std::unique_ptr<Operation> operation) {
  if (!busy_) busy_.emplace(io_.get_executor());
  Operation* const tag = operation.get();
  tag->place_ = pending_.insert(pending_.end(), std::move(operation));
  return tag;
}

void Queue::submit_soon(std::function<void()> submit) {
  unsubmitted_.push_back(std::move(submit));
  if (unsubmitted_.size() > 1) return;
  boost::asio::post(io_, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->submit_all();
  });
}

void Queue::submit_all() {
  for (const auto& submit : unsubmitted_) submit();
  unsubmitted_.clear();
}

grpc_event Queue::next_event() const {
  return grpc_completion_queue_next(handle_, gpr_inf_future(GPR_CLOCK_MONOTONIC), nullptr);
}

void Queue::wait_on_lane() {
  lane_->push([this] { poll_soon(next_event()); });
}

void Queue::poll_soon(grpc_event first) {
  boost::asio::post(io_, [weak = weak_from_this(), first] {
    if (const auto self = weak.lock()) self->poll(first);
  });
}

// A thread that waits on the queue is woken for every operation, which halves the throughput.
void Queue::poll(grpc_event first) {
  constexpr int kEventsMax = 256;   // before other routes get a turn
  constexpr int kIdlePollsMax = 8;  // turns of the loop in which routes can react to the events
  int count = 0;
  for (; count < kEventsMax; ++count) {
    const grpc_event event =
        count == 0 && first.type == GRPC_OP_COMPLETE
            ? first
            : grpc_completion_queue_next(handle_, gpr_inf_past(GPR_CLOCK_MONOTONIC), nullptr);
    if (event.type != GRPC_OP_COMPLETE) break;
    auto* const operation = static_cast<Operation*>(event.tag);
    operation->completed(event.success != 0);
    pending_.erase(operation->place_);
  }
  if (pending_.empty()) busy_.reset();
  idle_polls_ = count > 0 ? 0 : idle_polls_ + 1;
  if (idle_polls_ > kIdlePollsMax) return wait_on_lane();
  poll_soon({GRPC_QUEUE_TIMEOUT, 0, nullptr});
}

}  // namespace drom::grpc
