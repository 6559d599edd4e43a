#include "rt/worker_pool.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/this_coro.hpp>
#include <deque>

#include "rt/gate.hpp"
#include "rt/lane.hpp"
#include "rt/real_clock.hpp"

namespace drom {
namespace {

constexpr size_t kWorkersMax = 32;

class WorkerPool final : public boost::asio::execution_context::service {
 public:
  static inline boost::asio::execution_context::id id;
  explicit WorkerPool(boost::asio::io_context& io) : service(io), io_(io) {}

  async<> run(const std::function<void()>& work) {
    const Gate::Permit permit = co_await admit();
    if (idle_.empty()) idle_.push_back(&lanes_.emplace_back(io_, "drom-worker"));
    const auto give_back = [this](Lane* lane) { idle_.push_back(lane); };
    const std::unique_ptr<Lane, decltype(give_back)> lane(idle_.back(), give_back);
    idle_.pop_back();
    const auto job = [&work, owner = thread_owner()] {
      thread_owner() = owner;
      thread_role() = ThreadRole::worker;
      work();
    };
    co_await lane->call(job);
  }

 private:
  async<Gate::Permit> admit() {
    for (uint64_t seen = admitted_ + 1; std::exchange(seen, admitted_) != admitted_;) {
      Gate::Permit permit = co_await gate_->acquire(std::chrono::minutes(1));
      if (!permit) continue;
      ++admitted_;
      co_return permit;
    }
    Error(ErrorKind::transient,
          "none of the " + std::to_string(kWorkersMax) + " workers has become free for a minute",
          "blocking code must not wait for a route that needs a worker too")
        .raise();
  }
  void shutdown() override { lanes_.clear(); }

  boost::asio::io_context& io_;
  std::unique_ptr<Clock> clock_ = make_real_clock(io_);
  std::shared_ptr<Gate> gate_ = std::make_shared<Gate>(*clock_, kWorkersMax);
  std::deque<Lane> lanes_;
  std::vector<Lane*> idle_;
  uint64_t admitted_ = 0;
};

}  // namespace

async<> run_on_worker(const std::function<void()>& work) {
  using Executor = boost::asio::io_context::executor_type;
  const boost::asio::any_io_executor executor = co_await boost::asio::this_coro::executor;
  if (executor.target_type() != typeid(Executor))
    Error(ErrorKind::bug, "off_loop() is only for the coroutines of a route").raise();
  WorkerPool& pool = boost::asio::use_service<WorkerPool>(executor.target<Executor>()->context());
  co_await pool.run(work);
}

const void*& thread_owner() {
  thread_local const void* owner = nullptr;
  return owner;
}

ThreadRole& thread_role() {
  thread_local ThreadRole role = ThreadRole::foreign;
  return role;
}

}  // namespace drom
