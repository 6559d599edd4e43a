// Which pools and windows hold work back at this moment, so that `drom status` can name the option
// to raise. One instance per io_context; event loop thread only.
#pragma once

#include <boost/asio/execution_context.hpp>
#include <ctime>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace drom {

struct ReachedLimit {
  std::string subject;  // such as "data source shop"
  std::string option;
  size_t size = 0;
  bool is_pool = true;  // a full pool also fills the windows of the routes that use it
  // Replaces the advice to raise `option`: what to change in the route, and the lines to write.
  std::string advice = {};
  std::string lines = {};
};

// Of the calling thread. If that is busy, no option gives more.
inline double thread_cpu_seconds() {
  timespec used{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9;
}

class LimitBoard final : public boost::asio::execution_context::service {
 public:
  using Probe = std::function<void(std::vector<ReachedLimit>& out)>;
  using Entry = std::shared_ptr<const Probe>;

  static inline boost::asio::execution_context::id id;
  static LimitBoard& of(boost::asio::execution_context& shard) {
    return boost::asio::use_service<LimitBoard>(shard);
  }
  explicit LimitBoard(boost::asio::execution_context& owner) : service(owner) {}

  // The probe is asked while the entry lives.
  [[nodiscard]] Entry add(Probe probe) {
    std::erase_if(probes_, [](const auto& one) { return one.expired(); });
    Entry out = std::make_shared<const Probe>(std::move(probe));
    probes_.push_back(out);
    return out;
  }
  std::vector<ReachedLimit> reached() const {
    std::vector<ReachedLimit> out;
    for (const auto& one : probes_)
      if (const Entry probe = one.lock()) (*probe)(out);
    return out;
  }

 private:
  void shutdown() override {}

  std::vector<std::weak_ptr<const Probe>> probes_;
};

}  // namespace drom
