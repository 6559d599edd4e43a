#include "rt/loop_watch.hpp"

#include <bit>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <map>
#include <set>

namespace drom {

LoopWatch::LoopWatch(std::shared_ptr<OwnCode> code, boost::asio::io_context& io, Log& log,
                     milliseconds limit)
    : code_(std::move(code)), io_(io), log_(log), limit_(limit) {
  if (limit.count() > 0)
    code_->on_first_use = [this] { thread_ = std::thread(&LoopWatch::watch, this); };
}

void LoopWatch::stop() {
  code_->on_first_use = nullptr;
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(code_->mutex);
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

// It counts its own rounds, not time, so that a debugger or a frozen machine raises no warning.
void LoopWatch::watch() {
  constexpr size_t kRounds = 2;
  std::map<std::string, uint64_t> counts;
  std::unique_lock lock(code_->mutex);
  uint64_t seen = 0;
  for (size_t still = 0;
       !wake_.wait_for(lock, microseconds(limit_) / kRounds, [this] { return stopping_; });) {
    const bool is_stuck = code_->call || (pulse_->asked && !pulse_->resting);
    still = std::exchange(seen, code_->changes) == code_->changes && is_stuck ? still + 1 : 0;
    if (!code_->coroutines.empty()) ask_pulse();
    const std::string who = still == kRounds ? suspects() : "";
    if (who.empty() || !std::has_single_bit(++counts[who])) continue;
    lock.unlock();
    log_.warn(
        "drom",
        "the event loop is blocked for more than " + to_string(limit_) + who + " (" +
            std::to_string(counts[who]) +
            " so far; all its routes wait, so move the code into drom::blocking() or drom::off_loop())");
    lock.lock();
  }
}

void LoopWatch::ask_pulse() {
  if (pulse_->asked.exchange(true)) return;
  boost::asio::post(io_, [pulse = pulse_] { pulse->asked = pulse->resting = false; });
}

// Asio does not tell which coroutine it has resumed.
std::string LoopWatch::suspects() const {
  const auto name = [](const OwnCode::At& at) {
    return std::string(at.route).append("/").append(at.step);
  };
  if (code_->call) return " by the C++ function at " + name(*code_->call);
  std::set<std::string> names;
  for (const OwnCode::At& at : code_->coroutines)
    if (at.can_block) names.insert(name(at));
  std::string out;
  for (const std::string& one : names)
    out += (out.empty() ? ", probably by the C++ coroutine at " : " or ") + one;
  return out;
}

}  // namespace drom
