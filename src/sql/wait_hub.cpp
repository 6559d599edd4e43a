#include "sql/wait_hub.hpp"

#include <set>
#include <utility>

namespace drom::sql {

struct WaitHub::Member {
  Seat seat;
  WaitHub* hub;  // null: destroyed. Only its own shard reads it
  std::set<std::string, std::less<>> pending = {};
};

struct WaitHub::Members {
  std::mutex mutex;  // guards `all` and each `pending`
  std::vector<std::shared_ptr<Member>> all;
};

WaitHub::~WaitHub() {
  if (own_) own_->hub = nullptr;
}

void WaitHub::join(const Seat& seat, const std::string& database) {
  if (members_ || seat.alone()) return;
  own_ = std::make_shared<Member>(Member{seat, this});
  members_ = seat.crew->common<Members>(database, std::make_shared<Members>);
  const std::lock_guard lock(members_->mutex);
  members_->all.push_back(own_);
}

void WaitHub::announce(std::string_view channel) {
  signal(channel);
  if (!members_) return;
  const std::lock_guard lock(members_->mutex);
  for (const std::shared_ptr<Member>& other : members_->all) {
    if (other == own_ || other->pending.contains(channel)) continue;
    other->pending.emplace(channel);
    if (other->pending.size() > 1) continue;
    other->seat.post([other, members = members_] {
      std::unique_lock taking(members->mutex);
      const auto channels = std::exchange(other->pending, {});
      taking.unlock();
      for (const std::string& name : channels)
        if (other->hub) other->hub->signal(name);
    });
  }
}

void WaitHub::signal(Channel& channel) {
  if (channel.waiting.empty()) channel.kept = true;
  channel.waiting.ring_all();
}

void WaitHub::signal(std::string_view channel) {
  auto at = channels_.find(channel);
  if (at == channels_.end()) at = channels_.try_emplace(std::string(channel)).first;
  signal(at->second);
}

void WaitHub::signal_all() {
  for (auto& [name, channel] : channels_) signal(channel);
}

async<> WaitHub::wait(Clock& clock, std::string channel, milliseconds timeout) {
  Channel& at = channels_[channel];
  if (std::exchange(at.kept, false)) co_return;
  co_await at.waiting.wait(clock, timeout);
}

void WaitHub::cancel() {
  for (auto& [name, channel] : channels_) channel.waiting.ring_all();
}

}  // namespace drom::sql
