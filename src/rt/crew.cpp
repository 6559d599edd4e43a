#include "rt/crew.hpp"

#include <pthread.h>
#include <sched.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <fstream>
#include <sstream>

#include "rt/files/text_file.hpp"
#include "rt/task_failures.hpp"
#include "rt/worker_pool.hpp"

namespace drom {
namespace {

// Each cgroup above that of the process can have a quota.
size_t cores_of_cgroups() {
  const std::string root = "/sys/fs/cgroup";
  const auto text = [&](const std::string& name) {
    return file::read_text(root + name).value_or("");
  };
  size_t out = cores_of_quota(text("/cpu/cpu.cfs_quota_us") + " " + text("/cpu/cpu.cfs_period_us"));
  std::string path;
  std::ifstream groups("/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);)
    if (line.starts_with("0::/")) path = line.substr(3);
  while (true) {
    out = std::min(out, cores_of_quota(text(path + "/cpu.max")));
    if (path.empty()) return out;
    path.erase(path.rfind('/'));
  }
}

// Handlers that are no coroutine, such as those of HTTP sessions, can throw out of run().
void run_shard(boost::asio::io_context& io, size_t index, const void* owner) {
  thread_owner() = owner;
  const std::string name = "drom-shard-" + std::to_string(index);
  ::pthread_setname_np(::pthread_self(), name.c_str());
  thread_role() = ThreadRole::event_loop;
  const auto work = boost::asio::make_work_guard(io);
  while (!io.stopped()) {
    try {
      io.run();
    } catch (...) {
      TaskFailures::of(io).report(name, std::current_exception());
    }
  }
}

async<> work_and_ring(std::function<async<>()> work, Bell bell) {
  struct Ring {  // also after an exception
    const Bell& bell;
    ~Ring() { bell.ring(); }
  };
  const Ring at_end{bell};
  co_await work();
}

}  // namespace

size_t cores_of_quota(std::string_view text) {
  std::istringstream in{std::string(text)};
  int64_t quota = 0, period = 0;
  if (!(in >> quota >> period) || quota <= 0 || period <= 0) return SIZE_MAX;
  return static_cast<size_t>((quota + period - 1) / period);
}

size_t usable_cores() {
  cpu_set_t mask;
  const size_t allowed = ::sched_getaffinity(0, sizeof mask, &mask) == 0
                             ? static_cast<size_t>(CPU_COUNT(&mask))
                             : std::thread::hardware_concurrency();
  return std::max<size_t>(1, std::min(allowed, cores_of_cgroups()));
}

Crew::~Crew() { DROM_ASSERT(threads_.empty()); }

void Crew::start() {
  running_ = true;
  for (size_t i = 1; i < loops_.size(); ++i) {
    if (loops_[i] == loops_[0]) continue;
    loops_[i]->restart();
    threads_.emplace_back(run_shard, std::ref(*loops_[i]), i, thread_owner());
  }
}

void Crew::stop() {
  running_ = false;
  for (size_t i = 1; i <= threads_.size(); ++i) loops_[i]->stop();
  for (std::thread& thread : threads_) thread.join();
  for (size_t i = 1; i <= threads_.size(); ++i) {
    loops_[i]->restart();
    loops_[i]->poll();
  }
  threads_.clear();
}

void Crew::dissolve() { std::ranges::fill(loops_, nullptr); }

void Crew::post(size_t shard, std::function<void()> work) {
  if (loops_[shard]) boost::asio::post(*loops_[shard], std::move(work));
}

std::shared_ptr<void> Crew::find_or_make(Key key,
                                         const std::function<std::shared_ptr<void>()>& make) {
  const std::lock_guard lock(mutex_);
  if (common_.size() >= sweep_at_) {
    std::erase_if(common_, [](const auto& entry) { return entry.second.expired(); });
    sweep_at_ = 2 * common_.size() + 16;
  }
  std::weak_ptr<void>& slot = common_[std::move(key)];
  std::shared_ptr<void> out = slot.lock();
  if (!out) slot = out = make();
  return out;
}

async<> Seat::visit(size_t shard, Clock& clock, std::function<async<>()> work) const {
  const std::shared_ptr<Alarm> ended = clock.make_alarm();
  const Bell bell{*this, ended};
  crew->post(shard, [shard, bell, work = std::move(work)]() mutable {
    spawn_detached(bell.seat.crew->io(shard), "shard", work_and_ring(std::move(work), bell));
  });
  for (bool rung = false; !rung;) rung = co_await ended->wait(milliseconds::max());
}

void Bell::ring() const {
  seat.post([weak = alarm] {
    if (const std::shared_ptr<Alarm> there = weak.lock()) there->ring();
  });
}

}  // namespace drom
