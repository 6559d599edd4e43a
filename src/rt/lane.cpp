#include "rt/lane.hpp"

#include <pthread.h>

#include <boost/asio/async_result.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <vector>

#include "rt/outside.hpp"
#include "rt/work_in_flight.hpp"

namespace drom {
namespace {

namespace asio = boost::asio;

// The waiting caller. (Boost 1.81's any_completion_handler recurses infinitely on assignment.)
class Waiter {
 public:
  virtual ~Waiter() = default;
  virtual void resume() = 0;
};

template <class Handler>
class HandlerWaiter final : public Waiter {
 public:
  explicit HandlerWaiter(Handler handler) : handler_(std::move(handler)) {}
  void resume() override { std::move(handler_)(); }

 private:
  Handler handler_;
};

// Keeps the io_context running while a lane call is pending.
using Guard = asio::executor_work_guard<asio::io_context::executor_type>;

}  // namespace

WorkInFlight& WorkInFlight::of(asio::execution_context& shard) {
  return asio::use_service<WorkInFlight>(shard);
}

size_t lane_calls_in_flight(asio::io_context& shard) { return WorkInFlight::of(shard).calls; }

struct Lane::State {
  // An awaited job or fire-and-forget work.
  struct Entry {
    Job* job = nullptr;
    std::unique_ptr<Waiter> waiter;
    std::optional<Guard> guard;
    std::function<void()> work;
  };

  asio::io_context& shard;
  std::mutex mutex;
  std::condition_variable wake;
  std::vector<Entry> queue;
  bool closing = false;
  std::thread thread;

  explicit State(asio::io_context& io) : shard(io) {}

  void add(Entry entry) {
    {
      const std::lock_guard lock(mutex);
      queue.push_back(std::move(entry));
    }
    wake.notify_one();
  }

  void loop() {
    std::vector<Entry> batch;
    while (true) {
      {
        std::unique_lock lock(mutex);
        wake.wait(lock, [this] { return closing || !queue.empty(); });
        if (queue.empty()) return;
        batch.swap(queue);
      }
      for (Entry& entry : batch) run(entry);
      batch.clear();
    }
  }

  void run(Entry& entry) {
    if (!entry.job) {
      entry.work();
      return;
    }
    entry.job->run();
    // From here on the frame, and the job in it, belong to the event loop again.
    asio::post(shard, [waiter = std::move(entry.waiter), guard = std::move(entry.guard)] {
      waiter->resume();
    });
  }
};

Lane::Lane(asio::io_context& shard, std::string name) : state_(std::make_unique<State>(shard)) {
  state_->thread = std::thread([state = state_.get()] { state->loop(); });
  pthread_setname_np(state_->thread.native_handle(), name.substr(0, 15).c_str());
}

Lane::~Lane() {
  {
    const std::lock_guard lock(state_->mutex);
    state_->closing = true;
  }
  state_->wake.notify_one();
  state_->thread.join();
}

void Lane::push(std::function<void()> work) {
  State::Entry entry;
  entry.work = std::move(work);
  state_->add(std::move(entry));
}

async<> Lane::run(Job& job) {
  const Counted counted(WorkInFlight::of(state_->shard).calls);
  auto start = [state = state_.get(), &job](auto handler) {
    State::Entry entry;
    entry.job = &job;
    entry.waiter = std::make_unique<HandlerWaiter<decltype(handler)>>(std::move(handler));
    entry.guard.emplace(state->shard.get_executor());
    state->add(std::move(entry));
  };
  co_await asio::async_initiate<const asio::use_awaitable_t<>, void()>(start, asio::use_awaitable);
}

}  // namespace drom
