// What the drivers for database servers share: the sessions of a data source, how a call borrows
// one, and opening and closing. `Pool` decides who is next. Event loop thread only.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "drom/rt/log.hpp"
#include "rt/limit_board.hpp"
#include "rt/real_clock.hpp"
#include "sql/failover/server_finder.hpp"
#include "sql/pool.hpp"
#include "sql/wait_hub.hpp"

namespace drom::sql {

// The base of a driver's core, which every waiting call keeps alive. A session has connect(core),
// reusable(), which is asked when it comes back, and still_there(), asked before it is lent again.
// The core has plan(), for its ServerFinder, and product().
template <class Options, class DriverSession>
struct SessionPool {
  using Session = DriverSession;

  SessionPool(Options o, boost::asio::io_context& context, Clock& c, Log& l)
      : options(std::move(o)),
        io(context),
        clock(c),
        log(l),
        real_clock(make_real_clock(context)),
        servers(options.name, options.connect_timeout, context, *real_clock, l),
        places(options.pool_size, Pool::Spares::allowed) {}

  // Borrowed sessions close when they come back.
  void close() {
    opened = false;
    idle.clear();
    servers.close();
  }

  Options options;
  boost::asio::io_context& io;
  Clock& clock;  // the routes' clock; only times waits for hints
  Log& log;
  std::unique_ptr<Clock> real_clock;  // of sockets and of the pool
  ServerFinder servers;
  Pool places;
  std::vector<std::unique_ptr<Session>> idle;  // the last used one at the back
  bool opened = false;
  WaitHub hints;
  LimitBoard::Entry limit = LimitBoard::of(io).add([this](std::vector<ReachedLimit>& out) {
    if (places.has_waiters())
      out.push_back({"data source " + options.name, "poolSize", places.size()});
  });
};

template <class Session>
struct SessionHeir : Pool::Heir {
  std::unique_ptr<Session> session;  // set if its first trip was sent on that
};

// A borrowed session. It returns to the pool if it is reusable; otherwise it is closed, which makes
// the server roll back.
template <class Core>
class SessionLease {
 public:
  using Session = typename Core::Session;

  SessionLease() = default;
  SessionLease(std::shared_ptr<Core> core, Pool::Permit place, std::unique_ptr<Session> session)
      : core_(std::move(core)), place_(std::move(place)), session_(std::move(session)) {}
  SessionLease(SessionLease&&) noexcept = default;
  SessionLease& operator=(SessionLease&& other) noexcept {
    if (this == &other) return *this;
    give_back();
    core_ = std::move(other.core_);
    place_ = std::move(other.place_);
    session_ = std::move(other.session_);
    return *this;
  }
  ~SessionLease() { give_back(); }

  explicit operator bool() const { return session_ != nullptr; }
  Session& operator*() const { return *session_; }
  Session* operator->() const { return session_.get(); }
  std::shared_ptr<Pool::Heir> promise() { return place_.promise(); }
  void give_to(SessionHeir<Session>& heir) {
    heir.session = std::move(session_);
    give_back();
  }
  void give_back() {
    if (session_ && core_->opened && session_->reusable())
      core_->idle.push_back(std::move(session_));
    session_.reset();
    place_.release();  // only after the session is back in the pool
    core_.reset();
  }

 private:
  std::shared_ptr<Core> core_;
  Pool::Permit place_;
  std::unique_ptr<Session> session_;
};

template <class Core>
async<Result<SessionLease<Core>>> acquire(
    std::shared_ptr<Core> core, Caller caller = Caller(), Pool::Use use = Pool::Use::statement,
    Cancellation* cancellation = nullptr,
    std::shared_ptr<SessionHeir<typename Core::Session>> heir = nullptr) {
  using Session = typename Core::Session;
  const auto& options = core->options;
  if (!core->opened) co_return not_open(options.name);
  Pool::Permit place = co_await core->places.enter(caller, use, cancellation, *core->real_clock,
                                                   options.acquire_timeout, heir);
  if (is_requested(cancellation)) co_return statement_cancelled();
  if (!place)
    co_return no_free_connection(options.name, options.pool_size, options.acquire_timeout);
  if (!core->opened) co_return not_open(options.name);
  if (heir && heir->session)
    co_return SessionLease<Core>(core, std::move(place), std::move(heir->session));
  // Detect sessions that were closed while idle (server restart) before sending anything.
  while (!core->idle.empty()) {
    std::unique_ptr<Session> resting = std::move(core->idle.back());
    core->idle.pop_back();
    if (resting->still_there())
      co_return SessionLease<Core>(core, std::move(place), std::move(resting));
  }
  Result<std::unique_ptr<Session>> fresh = co_await Session::connect(*core);
  if (!fresh) co_return fresh.error();
  SessionLease<Core> lease(core, std::move(place), std::move(*fresh));
  // The session stays in the pool, or a timeout shorter than a connect would never get one.
  if (is_requested(cancellation)) co_return statement_cancelled();
  co_return lease;
}

template <class Core>
class PooledDriver : public Driver {
 public:
  explicit PooledDriver(std::shared_ptr<Core> core) : core_(std::move(core)) {}
  ~PooledDriver() override { core_->close(); }

  const std::string& name() const final { return core_->options.name; }
  boost::asio::execution_context& shard() const final { return core_->io; }

  async<Result<void>> open() final {
    const std::shared_ptr<Core> core = core_;
    if (std::exchange(core->opened, true)) co_return Result<void>();
    core->servers.open(core->plan(), core);
    Result<void> ready = co_await first_session();
    if (!ready) {
      core->close();
      co_await core->servers.closed();
      co_return ready;
    }
    core->log.debug("sql",
                    "opened data source '" + core->options.name + "' (" + core->product() + ")");
    co_return ready;
  }
  async<> close() override {
    const std::shared_ptr<Core> core = core_;
    core->hints.cancel();
    core->close();
    co_await core->servers.closed();
  }

  void take_share(const Seat& seat, ShardShare share) final {
    if (!seat.home()) core_->options.init.clear();
    core_->places.resize(share.of(core_->options.pool_size));
    core_->hints.join(seat, name());
  }

  void signal(std::string_view channel) override { core_->hints.announce(channel); }
  async<> wait(std::string channel, milliseconds timeout) override {
    const std::shared_ptr<Core> core = core_;
    co_await core->hints.wait(core->clock, std::move(channel), timeout);
  }
  void cancel_waits() final { core_->hints.cancel(); }

 protected:
  // Connects, and runs the script `init`.
  virtual async<Result<void>> first_session() = 0;

  std::shared_ptr<Core> core_;
};

}  // namespace drom::sql
