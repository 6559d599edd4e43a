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
#include "sql/session_limit.hpp"
#include "sql/wait_hub.hpp"

namespace drom::sql {

// The base of a driver's core, which every waiting call keeps alive. A session has connect(core),
// reusable(), which is asked when it comes back, and still_there(), asked before it is lent again.
// The core has plan(), for its ServerFinder, and product().
template <class Options, class DriverSession>
struct SessionPool : SessionLimit::Sessions {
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

  size_t idle_count() const final { return idle.size(); }
  void close_one_idle() final { idle.erase(idle.begin()); }
  // Null if there is none. Finds those that were closed (server restart) before anything is sent.
  std::unique_ptr<Session> take_idle() {
    while (!idle.empty()) {
      std::unique_ptr<Session> last = std::move(idle.back());
      idle.pop_back();
      if (last->still_there()) return last;
    }
    return nullptr;
  }
  void warn(const std::string& text) {
    log.warn("sql", "data source '" + options.name + "': " + text);
  }

  Options options;
  boost::asio::io_context& io;
  Clock& clock;  // the routes' clock; only times waits for hints
  Log& log;
  std::unique_ptr<Clock> real_clock;  // of sockets and of the pool
  ServerFinder servers;
  Pool places;
  std::vector<std::unique_ptr<Session>> idle;  // the last used one at the back
  SessionLimit server_limit{*this, *real_clock};
  bool limit_logged = false;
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
  SessionLease(std::shared_ptr<Core> core, Pool::Permit place, std::unique_ptr<Session> session,
               SessionLimit::User user)
      : core_(std::move(core)),
        place_(std::move(place)),
        session_(std::move(session)),
        user_(user) {
    core_->server_limit.lent(user);
  }
  SessionLease(SessionLease&&) noexcept = default;
  SessionLease& operator=(SessionLease&& other) noexcept {
    if (this == &other) return *this;
    give_back();
    core_ = std::move(other.core_);
    place_ = std::move(other.place_);
    session_ = std::move(other.session_);
    user_ = other.user_;
    return *this;
  }
  ~SessionLease() { give_back(); }

  explicit operator bool() const { return session_ != nullptr; }
  Session& operator*() const { return *session_; }
  Session* operator->() const { return session_.get(); }
  std::shared_ptr<Pool::Heir> promise() {
    return core_->server_limit.is_reached() ? nullptr : place_.promise();
  }
  void give_to(SessionHeir<Session>& heir) {
    heir.session = std::move(session_);
    give_back();
  }
  void give_back() {
    if (session_ && core_->opened && session_->reusable())
      core_->idle.push_back(std::move(session_));
    session_.reset();
    if (core_) core_->server_limit.returned(user_);
    place_.release();  // only after the session is back in the pool
    core_.reset();
  }

 private:
  std::shared_ptr<Core> core_;
  Pool::Permit place_;
  std::unique_ptr<Session> session_;
  SessionLimit::User user_{};
};

// Connects, or at the server's limit waits for a session to come back.
template <class Core>
async<Result<SessionLease<Core>>> await_session(std::shared_ptr<Core> core, Pool::Permit permit,
                                                SessionLimit::Turn& turn, SteadyTime deadline,
                                                Cancellation* cancellation) {
  using Session = typename Core::Session;
  const auto& options = core->options;
  while (true) {
    std::optional<Error> failure;
    if (turn.begin_connect()) {
      Result<std::unique_ptr<Session>> fresh = co_await Session::connect(*core);
      if (!core->opened) co_return not_open(options.name);
      if (fresh) {
        // It stays in the pool, or a timeout shorter than a connect would never get one.
        core->idle.push_back(std::move(*fresh));
        turn.connected();
      } else if (!turn.failed(fresh.error())) {
        failure = fresh.error();
      } else if (!std::exchange(core->limit_logged, true)) {
        core->warn("calls wait for its open connections: " + fresh.error().message());
      }
    } else {
      const bool in_time = co_await turn.wait(deadline, cancellation);
      if (!in_time) co_return core->server_limit.timed_out(options.name, options.acquire_timeout);
    }
    if (!core->opened) co_return not_open(options.name);
    if (is_requested(cancellation)) co_return statement_cancelled();
    if (!failure && (core->idle.empty() || !turn.may_take_idle())) continue;
    if (std::unique_ptr<Session> session = core->take_idle())
      co_return SessionLease<Core>(core, std::move(permit), std::move(session), turn.user());
    if (failure) co_return *failure;
    if (core->real_clock->steady() >= deadline)
      co_return Error(ErrorKind::not_connected,
                      "the new sessions of data source '" + options.name + "' end at once");
  }
}

template <class Core>
async<Result<SessionLease<Core>>> acquire(
    std::shared_ptr<Core> core, Caller caller = Caller(), Pool::Use use = Pool::Use::statement,
    Cancellation* cancellation = nullptr,
    std::shared_ptr<SessionHeir<typename Core::Session>> heir = nullptr) {
  using Session = typename Core::Session;
  const auto& options = core->options;
  if (!core->opened) co_return not_open(options.name);
  const SteadyTime deadline = core->real_clock->steady() + options.acquire_timeout;
  Pool::Permit place = co_await core->places.enter(caller, use, cancellation, *core->real_clock,
                                                   options.acquire_timeout, heir);
  if (is_requested(cancellation)) co_return statement_cancelled();
  if (!place && core->server_limit.is_reached())
    co_return core->server_limit.timed_out(options.name, options.acquire_timeout);
  if (!place)
    co_return no_free_connection(options.name, options.pool_size, options.acquire_timeout);
  if (!core->opened) co_return not_open(options.name);
  const SessionLimit::User user = SessionLimit::user_of(caller, use);
  SessionLimit::Turn turn(core->server_limit, user);
  std::unique_ptr<Session> session = heir ? std::move(heir->session) : nullptr;
  if (!session && turn.may_take_idle()) session = core->take_idle();
  if (session) co_return SessionLease<Core>(core, std::move(place), std::move(session), user);
  co_return co_await await_session(core, std::move(place), turn, deadline, cancellation);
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
    if (std::exchange(logs_warnings_, false))
      for (const Error& warning : warnings()) core->warn(warning.message());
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
    core_->server_limit.join(seat, name());
    logs_warnings_ = seat.home();
  }
  std::vector<Error> warnings() const final { return core_->options.warnings; }
  bool cleans_sessions() const final { return core_->options.cleans_sessions; }
  void add_own_table(std::string_view table) final { core_->options.own_tables->add(table); }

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

 private:
  bool logs_warnings_ = true;
};

}  // namespace drom::sql
