#include "rt/task_group.hpp"

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include "rt/task_failures.hpp"

namespace drom {

namespace asio = boost::asio;

struct TaskGroup::State {
  asio::io_context& io;
  Clock& clock;
  Log& log;
  std::unique_ptr<Alarm> alarm;
  std::list<asio::cancellation_signal> signals;
  uint64_t cancels = 0;  // a group can be used again after cancel()
};

TaskGroup::TaskGroup(asio::io_context& io, Clock& clock, Log& log)
    : state_(std::make_shared<State>(State{io, clock, log, clock.make_alarm(), {}, 0})) {}

TaskGroup::~TaskGroup() = default;

void TaskGroup::spawn(std::string name, async<> work) {
  const auto at = state_->signals.emplace(state_->signals.end());
  auto ended = [state = state_, at, cancels = state_->cancels,
                name = std::move(name)](std::exception_ptr failure) {
    if (failure && state->cancels == cancels) {
      state->log.error(name, "internal error: " + exception_text(failure));
      TaskFailures::of(state->io).report(name, failure);
    }
    state->signals.erase(at);
    state->alarm->ring();
  };
  asio::co_spawn(state_->io, std::move(work),
                 asio::bind_cancellation_slot(at->slot(), std::move(ended)));
}

std::shared_ptr<void> TaskGroup::join() {
  const auto leave = [group = std::weak_ptr(state_),
                      at = state_->signals.emplace(state_->signals.end())](void*) {
    const std::shared_ptr<State> state = group.lock();
    if (!state) return;
    state->signals.erase(at);
    state->alarm->ring();
  };
  return {nullptr, leave};
}

bool TaskGroup::empty() const { return state_->signals.empty(); }

async<bool> TaskGroup::wait(milliseconds timeout) {
  const SteadyTime began = state_->clock.steady();
  while (!empty()) {
    milliseconds left = timeout;
    if (left != milliseconds::max())
      left -= std::chrono::floor<milliseconds>(state_->clock.steady() - began);
    if (left.count() <= 0) co_return false;
    co_await state_->alarm->wait(left);
  }
  co_return true;
}

// Only from a handler or a coroutine. Elsewhere Asio posts the signal, and it can reach a task that
// has ended.
void TaskGroup::cancel() {
  ++state_->cancels;
  std::vector<asio::cancellation_signal*> all;
  for (asio::cancellation_signal& signal : state_->signals) all.push_back(&signal);
  for (asio::cancellation_signal* signal : all) signal->emit(asio::cancellation_type::terminal);
}

async<> TaskGroup::stop(milliseconds limit, milliseconds unwind) {
  const bool ended = co_await wait(limit);
  if (ended) co_return;
  cancel();
  co_await wait(unwind);
}

}  // namespace drom
