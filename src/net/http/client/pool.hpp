// Connections by host, with a limit per host and one for all hosts together. At the limit, callers
// queue in order, with a timeout. A few connections of each caller can exceed the limits, so that
// calls that hang do not stop those of others. Event loop thread only.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/http/client/connection.hpp"
#include "rt/limit_board.hpp"

namespace drom::http {

class ConnectionPool : public std::enable_shared_from_this<ConnectionPool> {
 public:
  static constexpr size_t kSpare = 4;  // where the user has set no limit
  struct Limits {
    size_t per_host = 20;
    size_t total = 200;
    size_t spare = 0;         // for each caller and host, while others use up a limit
    bool by_options = false;  // connectionsPerRoute and maxTotalConnections set them
  };

  // One target with one set of certificates, reached in one way.
  struct Host {
    explicit Host(Way w) : way(std::move(w)) {}
    Way way;
    // A cached refusal and its expiry, so that a bad certificate does not cause one handshake per
    // message.
    std::optional<Error> refusal;
    SteadyTime refused_until{};

   private:
    friend class ConnectionPool;
    struct Idle {
      std::unique_ptr<Connection> connection;
      uint64_t since = 0;  // sequence number, to find the oldest across hosts
    };
    std::vector<Idle> idle_;  // the most recently used at the end
    size_t busy_ = 0;
    size_t waiting_ = 0;
    std::map<uint64_t, size_t> by_caller_;  // of busy_
  };

  // A connection slot, released by the destructor.
  class Lease {
   public:
    Lease(std::shared_ptr<ConnectionPool> pool, std::shared_ptr<Host> host, uint64_t caller)
        : pool_(std::move(pool)), host_(std::move(host)), caller_(caller) {}
    Lease(Lease&&) noexcept = default;
    Lease& operator=(Lease&&) = delete;
    ~Lease() {
      if (pool_) pool_->release(*host_, caller_);
    }

   private:
    std::shared_ptr<ConnectionPool> pool_;
    std::shared_ptr<Host> host_;
    uint64_t caller_;
  };

  explicit ConnectionPool(Clock& clock) : clock_(clock) {}

  // Null: not there yet.
  std::shared_ptr<Host> find(const std::string& key) const;
  // Error: too many hosts at once.
  Result<std::shared_ptr<Host>> add(const std::string& key, Way way);

  // Returns a slot if one is free and no caller is queued for it.
  std::optional<Lease> try_lease(const std::shared_ptr<Host>& host, Limits limits, uint64_t caller);
  // Errors: timeout.
  async<Result<Lease>> wait(std::shared_ptr<Host> host, Limits limits, uint64_t caller,
                            milliseconds timeout);

  // A live idle connection. If null, capacity has been freed and the caller can open a new one.
  std::unique_ptr<Connection> take(Host& host, Limits limits);
  void give_back(const std::shared_ptr<Host>& host, std::unique_ptr<Connection> connection,
                 milliseconds idle_timeout);

  // Closes idle connections.
  void clear();
  size_t busy() const { return busy_; }
  // That which keeps the longest waiter from a connection.
  void add_reached_limit(std::vector<ReachedLimit>& out) const;

 private:
  struct Waiter {
    std::shared_ptr<Host> host;
    Limits limits;
    uint64_t caller;
    std::unique_ptr<Alarm> alarm;
    bool granted = false;
  };

  bool has_room(const Host& host, Limits limits) const {
    return host.busy_ < limits.per_host && busy_ < limits.total;
  }
  static bool has_spare(const Host& host, Limits limits, uint64_t caller);
  void occupy(Host& host, uint64_t caller);
  void release(Host& host, uint64_t caller);
  void close_oldest_idle();

  Clock& clock_;
  std::map<std::string, std::shared_ptr<Host>> hosts_;
  std::list<Waiter*> waiting_;
  size_t busy_ = 0;
  size_t idle_ = 0;
  uint64_t returns_ = 0;
};

}  // namespace drom::http
