// The shards of one engine: their threads, the messages between them, and the few objects that all
// of them use. Shard 0, the home shard, runs on the thread of its caller.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <typeindex>
#include <vector>

#include "drom/rt/clock.hpp"

namespace boost::asio {
class io_context;
}

namespace drom {

// The cores that the affinity mask and the CPU quota of the container allow; at least 1.
size_t usable_cores();
// The same for the text of a cgroup's cpu.max, "QUOTA PERIOD". SIZE_MAX: no limit.
size_t cores_of_quota(std::string_view text);

class Crew {
 public:
  Crew() = default;
  ~Crew();
  Crew(const Crew&) = delete;
  Crew& operator=(const Crew&) = delete;

  // Home thread. A shard with the loop of the home shard gets no thread.
  void add(boost::asio::io_context& io) { loops_.push_back(&io); }
  void start();
  // Ends the threads, and runs what was posted to their loops meanwhile.
  void stop();
  bool running() const { return running_; }
  // After stop(), before the loops are destroyed.
  void dissolve();

  // Any thread, once all shards are added.
  size_t size() const { return loops_.size(); }
  void post(size_t shard, std::function<void()> work);
  boost::asio::io_context& io(size_t shard) const { return *loops_[shard]; }

  // Any thread. The object of this type and key, for as long as someone holds it. `make` must not
  // call this function.
  template <class T>
  std::shared_ptr<T> common(std::string key, const std::function<std::shared_ptr<T>()>& make) {
    return std::static_pointer_cast<T>(find_or_make({typeid(T), std::move(key)}, make));
  }

 private:
  using Key = std::pair<std::type_index, std::string>;
  std::shared_ptr<void> find_or_make(Key key, const std::function<std::shared_ptr<void>()>& make);

  std::vector<boost::asio::io_context*> loops_;
  std::vector<std::thread> threads_;
  bool running_ = false;
  std::mutex mutex_;  // guards the following
  std::map<Key, std::weak_ptr<void>> common_;
  size_t sweep_at_ = 0;
};

// The place of one shard in its crew. A value; any thread.
struct Seat {
  std::shared_ptr<Crew> crew = std::make_shared<Crew>();
  size_t index = 0;

  bool home() const { return index == 0; }
  bool alone() const { return crew->size() < 2; }
  void post(std::function<void()> work) const { crew->post(index, std::move(work)); }
  Seat of_shard(size_t other) const { return {crew, other}; }

  // From this shard: runs `work` on another, and waits for its end. `work` goes on if the caller
  // is cancelled, so it must own what it uses.
  async<> visit(size_t shard, Clock& clock, std::function<async<>()> work) const;
};

// Rings an alarm of one shard from any thread. Does nothing once the alarm is gone.
struct Bell {
  Seat seat;
  std::weak_ptr<Alarm> alarm;

  void ring() const;
};

// One shard's part of a limit that `count` shards divide.
struct ShardShare {
  size_t index = 0;
  size_t count = 1;

  size_t of(size_t total) const {
    return std::max<size_t>(1, total / count + (index < total % count ? 1 : 0));
  }
};

}  // namespace drom
