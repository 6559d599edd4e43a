#include "net/http/client/pool.hpp"

#include <algorithm>

#include "drom/rt/clock.hpp"

namespace drom::http {
namespace {

constexpr size_t kHostsMax = 4096;

}  // namespace

std::shared_ptr<ConnectionPool::Host> ConnectionPool::find(const std::string& key) const {
  const auto found = hosts_.find(key);
  return found == hosts_.end() ? nullptr : found->second;
}

Result<std::shared_ptr<ConnectionPool::Host>> ConnectionPool::add(const std::string& key, Way way) {
  if (hosts_.size() >= kHostsMax)
    std::erase_if(hosts_, [](const auto& each) {
      const Host& host = *each.second;
      return host.busy_ + host.idle_.size() + host.waiting_ == 0;
    });
  if (hosts_.size() >= kHostsMax)
    return Error(ErrorKind::transient, "connections to too many hosts at once");
  auto made = std::make_shared<Host>(std::move(way));
  hosts_.emplace(key, made);
  return made;
}

bool ConnectionPool::has_spare(const Host& host, Limits limits, uint64_t caller) {
  const auto own = host.by_caller_.find(caller);
  return (own == host.by_caller_.end() ? 0 : own->second) < limits.spare;
}

void ConnectionPool::occupy(Host& host, uint64_t caller) {
  ++host.by_caller_[caller];
  ++host.busy_;
  ++busy_;
}

// Passes the slot to the first waiter that can use it, and a spare one to the next of this caller.
void ConnectionPool::release(Host& host, uint64_t caller) {
  if (--host.by_caller_[caller] == 0) host.by_caller_.erase(caller);
  --host.busy_;
  --busy_;
  for (Waiter* waiter : waiting_) {
    if (waiter->granted ||
        (!has_room(*waiter->host, waiter->limits) &&
         (waiter->caller != caller || !has_spare(*waiter->host, waiter->limits, caller))))
      continue;
    occupy(*waiter->host, waiter->caller);
    waiter->granted = true;
    waiter->alarm->ring();
  }
}

std::optional<ConnectionPool::Lease> ConnectionPool::try_lease(const std::shared_ptr<Host>& host,
                                                               Limits limits, uint64_t caller) {
  if ((host->waiting_ > 0 || !has_room(*host, limits)) && !has_spare(*host, limits, caller))
    return std::nullopt;
  occupy(*host, caller);
  return Lease(shared_from_this(), host, caller);
}

async<Result<ConnectionPool::Lease>> ConnectionPool::wait(std::shared_ptr<Host> host, Limits limits,
                                                          uint64_t caller, milliseconds timeout) {
  // Leaves the queue even if the coroutine is destroyed while waiting.
  struct InLine {
    ConnectionPool& pool;
    Waiter& waiter;
    std::list<Waiter*>::iterator at;
    InLine(ConnectionPool& p, Waiter& w)
        : pool(p), waiter(w), at(p.waiting_.insert(p.waiting_.end(), &w)) {
      ++waiter.host->waiting_;
    }
    InLine(const InLine&) = delete;
    InLine& operator=(const InLine&) = delete;
    ~InLine() {
      pool.waiting_.erase(at);
      --waiter.host->waiting_;
      if (waiter.granted) pool.release(*waiter.host, waiter.caller);  // granted and never taken
    }
  };
  const std::shared_ptr<ConnectionPool> self = shared_from_this();
  Waiter waiter{host, limits, caller, clock_.make_alarm()};
  const InLine in_line(*self, waiter);
  co_await waiter.alarm->wait(timeout);
  if (!waiter.granted)
    co_return Error(ErrorKind::timeout,
                    "no free connection to " + host->way.target.host + " in time",
                    "raise connectionsPerRoute or maxTotalConnections, or let fewer exchanges run "
                    "at once");
  waiter.granted = false;  // the lease owns the slot
  co_return Lease(self, host, caller);
}

std::unique_ptr<Connection> ConnectionPool::take(Host& host, Limits limits) {
  while (!host.idle_.empty()) {
    std::unique_ptr<Connection> connection = std::move(host.idle_.back().connection);
    host.idle_.pop_back();
    --idle_;
    if (!connection->stale()) return connection;
  }
  while (idle_ > 0 && busy_ + idle_ > limits.total) close_oldest_idle();
  return nullptr;
}

void ConnectionPool::give_back(const std::shared_ptr<Host>& host,
                               std::unique_ptr<Connection> connection, milliseconds idle_timeout) {
  Connection* const kept = connection.get();
  Host::Idle idle;
  idle.connection = std::move(connection);
  idle.since = ++returns_;
  host->idle_.push_back(std::move(idle));
  ++idle_;
  const std::weak_ptr<Host> weak_host = host;
  const std::weak_ptr<ConnectionPool> weak_pool = weak_from_this();
  kept->idle(idle_timeout, [weak_host, weak_pool, kept] {
    const std::shared_ptr<Host> owner = weak_host.lock();
    const std::shared_ptr<ConnectionPool> pool = weak_pool.lock();
    if (!owner || !pool) return;
    pool->idle_ -= std::erase_if(owner->idle_,
                                 [&](const auto& each) { return each.connection.get() == kept; });
  });
}

void ConnectionPool::close_oldest_idle() {
  Host* oldest = nullptr;
  for (auto& [key, host] : hosts_)
    if (!host->idle_.empty() &&
        (!oldest || host->idle_.front().since < oldest->idle_.front().since))
      oldest = host.get();
  DROM_ASSERT(oldest);  // only hosts without connections are forgotten
  oldest->idle_.erase(oldest->idle_.begin());
  --idle_;
}

void ConnectionPool::add_reached_limit(std::vector<ReachedLimit>& out) const {
  const auto first = std::ranges::find_if(
      waiting_, [](const Waiter* one) { return one->limits.by_options && !one->granted; });
  if (first == waiting_.end()) return;
  const Limits& limits = (*first)->limits;
  const Host& host = *(*first)->host;
  if (host.busy_ >= limits.per_host)
    out.push_back(
        {"calls to " + host.way.target.authority(), "connectionsPerRoute", limits.per_host});
  else
    out.push_back({"HTTP calls", "maxTotalConnections", limits.total});
}

void ConnectionPool::clear() {
  for (auto& [key, host] : hosts_) host->idle_.clear();
  idle_ = 0;
}

}  // namespace drom::http
