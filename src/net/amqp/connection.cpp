#include "net/amqp/connection.hpp"

#include <proton/connection.h>
#include <proton/connection_driver.h>
#include <proton/event.h>
#include <proton/link.h>
#include <proton/sasl.h>
#include <proton/session.h>
#include <proton/transport.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "base/lazy_library.hpp"
#include "machines/silence.hpp"
#include "net/amqp/engine.hpp"
#include "net/amqp/message_format.hpp"
#include "net/stream/connection.hpp"
#include "rt/outside.hpp"
#include "rt/real_clock.hpp"
#include "rt/wait_list.hpp"

namespace drom::amqp {
namespace {

namespace asio = boost::asio;
using ErrorCode = boost::system::error_code;

constexpr uint32_t kFrameBytesMax = 128 * 1024;
constexpr size_t kReadBytes = 64 * 1024;
constexpr milliseconds kDetachTime{2000};
constexpr milliseconds kCloseTime{5000};

EngineLink* user_of(pn_link_t* link) { return static_cast<EngineLink*>(pn_link_get_context(link)); }

class Driver final : public Connection,
                     public Engine,
                     public net::Connection::Listener,
                     public std::enable_shared_from_this<Driver> {
 public:
  Driver(const Shard& shard, ConnectOptions options)
      : io_(shard.io),
        options_(std::move(options)),
        place_(options_.target.place()),
        // Not the shard's generator: two processes with one seed must not share a container id.
        id_("drom." + std::to_string(Rng(entropy_seed() ^ shard.rng.next()).next())),
        clock_(make_real_clock(io_)),
        timer_(io_),
        socket_(std::make_shared<net::Connection>(io_, kReadBytes)) {}
  Driver(const Driver&) = delete;
  Driver& operator=(const Driver&) = delete;
  ~Driver() override {
    socket_->close();
    if (driver_.connection) pn_connection_driver_destroy(&driver_);
  }

  async<Result<void>> open() override {
    Result<void> loaded = load_libraries("amqp");
    if (!loaded) co_return loaded;
    const Counted awaited(awaited_answers());
    const SteadyTime end = clock_->steady() + options_.timeout;
    if (options_.login.changes()) co_await ask_login();
    if (failure_) co_return *failure_;
    credentials::LoginRequest login{options_.target.place(), options_.user, options_.password};
    login.timeout = options_.timeout;
    Result<credentials::LoginAttempt> attempt = co_await options_.login.guard().begin(login);
    if (!attempt) {
      fail(attempt.error());
      options_.login.refused(who_);
    }
    if (failure_) co_return *failure_;
    const net::ConnectPlan plan{
        .target = options_.target,
        .tls = options_.target.tls ? options_.tls : nullptr,
        .end = end,
        .unreachable = [this](const ErrorCode& ec) { return unreachable(ec.message()); },
        .address_time_min = milliseconds(0),
        .verify_host = options_.verify_host,
        .guards_password = !options_.names_protocol && !login.secret.empty()};
    const Result<void> connected = co_await socket_->open(*clock_, plan, weak_from_this());
    if (!connected) fail(connected.error());
    if (!failure_) start();
    const Check opened = [this] { return opened_; };
    co_await until(opened, end);
    if (!opened_) fail(unreachable("no answer in time"));
    if (opened_) attempt->accepted();
    if (failure_ && refuses_password_) attempt->refused(*failure_);
    if (failure_ && failure_->refused()) options_.login.refused(who_);
    if (failure_) co_return *failure_;
    co_return Result<void>();
  }

  const Peer& peer() const override { return peer_; }
  const Error* failure() const override { return failure_ ? &*failure_ : nullptr; }
  bool went_silent() const override { return silent_; }

  async<Result<std::shared_ptr<Link>>> attach(LinkOptions options) override {
    if (failure_) co_return *failure_;
    DROM_ASSERT(opened_);
    const Counted awaited(options.long_poll ? Outside::of(io_).news : awaited_answers());
    const SteadyTime began = clock_->steady();
    const SteadyTime end = began + options.timeout;
    const bool in_use = options.name_in_use != NameInUse::unchecked && !free_name(options);
    if (failure_) co_return *failure_;
    if (in_use && options.name_in_use == NameInUse::refused)
      co_return Error(ErrorKind::denied,
                      "the connection to " + place_ + " has a link '" + options.name + "' already",
                      "give each source on this topic a clientId of its own");
    if (options.name.empty() || in_use) options.name = id_ + "." + std::to_string(++links_);
    if (!options.own_session && !session_) session_ = begin_session();
    pn_session_t* const session = options.own_session ? begin_session() : session_;
    const auto link = open_link(shared_from_this(), session, std::move(options));
    const Check answered = [&link] { return link->attached() || link->failure(); };
    co_await until(answered, end);
    if (link->failure()) co_return *link->failure();
    if (link->attached()) co_return std::shared_ptr<Link>(link);
    end_if_silent(began);
    co_return Error(ErrorKind::timeout,
                    place_ + " does not answer the request for '" + link->address() + "'");
  }

  async<> close() override {
    if (opened_ && !failure_) {
      const Counted awaited(awaited_answers());
      pump();
      // RabbitMQ 3 answers a close at once, and drops the outcomes that its session has yet to read.
      const Check detached = [this] {
        return !pn_link_head(driver_.connection, PN_LOCAL_CLOSED | PN_REMOTE_ACTIVE);
      };
      const SteadyTime patience = clock_->steady() + kDetachTime;
      co_await until(detached, patience);
      pn_connection_close(driver_.connection);
      flush();
      const Check never = [] { return false; };
      const SteadyTime end = clock_->steady() + kCloseTime;
      co_await until(never, end);
    }
    abort();
  }

  void abort() override {
    fail(Error(ErrorKind::not_connected, "the connection to " + place_ + " was closed"));
  }

  void flush() override {
    if (failure_ || std::exchange(posted_, true)) return;
    asio::post(io_, [weak = weak_from_this()] {
      const std::shared_ptr<Driver> self = weak.lock();
      if (!self) return;
      self->posted_ = false;
      self->pump();
    });
  }
  size_t backlog() const override { return socket_->unsent().size(); }
  bool end_if_silent(SteadyTime began) override {
    if (!silence_.means_death(began, clock_->steady())) return false;
    silent_ = true;
    fail(unreachable("it has stopped answering"));
    return true;
  }
  Clock& real_clock() override { return *clock_; }
  size_t& awaited_answers() override { return Outside::of(io_).answers; }

 private:
  using Check = std::function<bool()>;

  async<> ask_login() {
    options_.login = options_.login.at(options_.target.host, options_.target.port);
    const Result<credentials::Credential> who = co_await options_.login.get(options_.timeout);
    if (!who) co_return fail(who.error());
    who_ = *who;
    if (!who_.user.empty()) options_.user = who_.user;
    options_.password = who_.secret;
    if (options_.user.empty())
      fail(Error(ErrorKind::denied, "the login to " + place_ + " has no user", "set username"));
  }

  // Also ends when the connection fails.
  async<> until(const Check& done, SteadyTime end) {
    while (!failure_ && !done()) {
      const auto left = std::chrono::ceil<milliseconds>(end - clock_->steady());
      if (left.count() <= 0) break;
      co_await changed_.wait(*clock_, left);
    }
  }

  Error unreachable(const std::string& why) const {
    return {ErrorKind::not_connected,
            (opened_ ? "lost the connection to " : "cannot connect to ") + place_ + ": " + why};
  }

  void start() {
    if (pn_connection_driver_init(&driver_, nullptr, nullptr) != 0)
      return fail(unreachable("out of memory"));
    ConnectOptions& o = options_;
    pn_connection_t* const connection = driver_.connection;
    pn_connection_set_container(connection, (o.container.empty() ? id_ : o.container).c_str());
    pn_connection_set_hostname(connection,
                               (o.hostname.empty() ? o.target.host : o.hostname).c_str());
    write_data(o.properties, pn_connection_properties(connection));
    if (!o.user.empty()) {
      pn_connection_set_user(connection, o.user.c_str());
      pn_connection_set_password(connection, o.password.c_str());
    }
    // Left to itself, Proton logs in as ANONYMOUS in spite of a password, because it cannot see TLS.
    if (o.mechanisms.empty()) o.mechanisms = o.user.empty() ? "ANONYMOUS" : "PLAIN";
    pn_sasl_t* const sasl = pn_sasl(driver_.transport);
    pn_sasl_allowed_mechs(sasl, o.mechanisms.c_str());
    pn_sasl_set_allow_insecure_mechs(sasl, true);
    pn_transport_set_max_frame(driver_.transport, kFrameBytesMax);
    pn_transport_set_idle_timeout(driver_.transport,
                                  static_cast<pn_millis_t>(o.idle_timeout.count()));
    pn_connection_open(connection);
    pump();
    socket_->read();
  }

  // False if a working link has the name.
  bool free_name(const LinkOptions& wanted) {
    bool is_free = true;
    each_link([&](const EngineLink& user, pn_link_t* link) {
      if (wanted.name != pn_link_name(link) ||
          pn_link_is_receiver(link) != (wanted.role == Role::receiver))
        return;
      if (user.failure())
        pn_link_detach(link);
      else
        is_free = false;
    });
    pump();  // Proton would write the new attach before the detach
    return is_free;
  }

  pn_session_t* begin_session() const {
    pn_session_t* const session = pn_session(driver_.connection);
    pn_session_open(session);
    return session;
  }

  void on_lost(const ErrorCode& ec) override {
    Error error = unreachable(ec == asio::error::eof ? "closed by the peer" : ec.message());
    if (!opened_) error.hint = kWrongPort;
    fail(http::refused_by_alert(place_, ec).value_or(error));
  }

  void on_read(std::string_view bytes) override {
    silence_.heard(clock_->steady());
    while (!bytes.empty() && !failure_) {
      const pn_rwbytes_t room = pn_connection_driver_read_buffer(&driver_);
      if (room.size == 0) return fail(unreachable("a frame is too large"));
      const size_t piece = bytes.copy(room.start, room.size);
      pn_connection_driver_read_done(&driver_, piece);
      bytes.remove_prefix(piece);
      dispatch();
    }
    flush();
    if (!failure_) socket_->read();
  }

  void write() {
    std::string& output = socket_->unsent();
    const size_t begin = output.size();
    for (;;) {
      const pn_bytes_t bytes = pn_connection_driver_write_buffer(&driver_);
      if (bytes.size == 0) break;
      output.append(bytes.start, bytes.size);
      pn_connection_driver_write_done(&driver_, bytes.size);
    }
    apply_formats(output, begin);
    socket_->flush();
  }

  void on_written(bool whole) override {
    if (whole) pump();
  }

  template <class Visit>
  void each_link(Visit visit) {
    if (!driver_.connection) return;
    for (pn_link_t* link = pn_link_head(driver_.connection, 0); link; link = pn_link_next(link, 0))
      if (EngineLink* const user = user_of(link)) visit(*user, link);
  }

  void pump() {
    dispatch();
    if (failure_) return;
    each_link([](EngineLink& user, pn_link_t*) { user.transfer(); });
    tick();
    write();
    dispatch();
  }

  void tick() {
    const auto now = std::chrono::floor<milliseconds>(clock_->steady().time_since_epoch()).count();
    const int64_t next = pn_transport_tick(driver_.transport, now);
    if (next == 0 || (tick_at_ms_ != 0 && tick_at_ms_ <= next)) return;
    tick_at_ms_ = next;
    timer_.expires_after(milliseconds(next - now + 1));
    timer_.async_wait([weak = weak_from_this()](const ErrorCode& ec) {
      const std::shared_ptr<Driver> self = weak.lock();
      if (ec || !self) return;
      self->tick_at_ms_ = 0;
      self->flush();
    });
  }

  void dispatch() {
    while (!failure_) {
      pn_event_t* const event = pn_connection_driver_next_event(&driver_);
      if (!event) return;
      pn_link_t* const link = pn_event_link(event);
      EngineLink* const user = link ? user_of(link) : nullptr;
      switch (pn_event_type(event)) {
        case PN_DELIVERY:
          if (user) user->on_delivery(pn_event_delivery(event));
          continue;
        case PN_CONNECTION_REMOTE_OPEN: on_open(); break;
        case PN_LINK_REMOTE_OPEN:
          if (user) user->on_attach();
          break;
        case PN_LINK_REMOTE_DETACH:
        case PN_LINK_REMOTE_CLOSE:
          if (user)
            end_link(*user, pn_link_remote_condition(link));
          else
            pn_link_free(link);
          break;
        case PN_SESSION_REMOTE_CLOSE: on_end(pn_event_session(event)); break;
        case PN_CONNECTION_REMOTE_CLOSE:
          fail(to_error(read_condition(pn_connection_remote_condition(driver_.connection)),
                        place_ + " closed the connection", ErrorKind::not_connected));
          break;
        case PN_TRANSPORT_ERROR:
        case PN_TRANSPORT_CLOSED: fail(transport_error()); break;
        default: continue;
      }
      changed_.ring_all();
    }
  }

  void on_open() {
    peer_.properties = read_data(pn_connection_remote_properties(driver_.connection));
    if (const Data* const product = peer_.properties.find("product"))
      peer_.product = product->bytes;
    const Data offered = read_data(pn_connection_remote_offered_capabilities(driver_.connection));
    if (offered.is_text()) peer_.capabilities.push_back(offered.bytes);
    for (const Data& item : offered.items) peer_.capabilities.push_back(item.bytes);
    // With this property the peer announces a CLOSE frame that has the reason.
    opened_ = !peer_.properties.find("amqp:connection-establishment-failed");
  }

  void end_link(EngineLink& link, pn_condition_t* condition) const {
    const Condition reason = read_condition(condition);
    const bool refused = !link.attached() && !reason.name.empty();
    link.fail(to_error(
        reason,
        place_ + (refused ? " refused" : " closed") + " the link to '" + link.address() + "'",
        refused ? ErrorKind::denied : ErrorKind::not_connected));
  }

  void on_end(pn_session_t* session) {
    bool used = false;
    each_link([&](EngineLink& user, pn_link_t* link) {
      if (pn_link_session(link) != session) return;
      used = true;
      end_link(user, pn_session_remote_condition(session));
    });
    if (session == session_) session_ = nullptr;
    pn_session_close(session);
    if (!used) pn_session_free(session);
  }

  Error transport_error() {
    const Condition reason = read_condition(pn_transport_condition(driver_.transport));
    silent_ = reason.text.starts_with("local-idle-timeout");
    if (reason.name != "amqp:unauthorized-access") {
      Error out = unreachable(reason.text.substr(0, 200));
      if (!opened_) out.hint = kWrongPort;
      return out;
    }
    const pn_sasl_outcome_t outcome = pn_sasl_outcome(pn_sasl(driver_.transport));
    refuses_password_ = outcome != PN_SASL_NONE && outcome != PN_SASL_OK && outcome != PN_SASL_TEMP;
    Error out = to_error(reason, place_ + " refused the login", ErrorKind::denied);
    if (reason.text.contains("[mech=none]"))
      out.hint = "the broker does not offer SASL " + options_.mechanisms +
                 " here; it may need TLS, a client certificate, or a user and a password";
    return out;
  }

  void fail(const Error& error) {
    if (failure_) return;
    failure_ = error;
    socket_->close();
    timer_.cancel();
    each_link([&](EngineLink& user, pn_link_t*) { user.fail(error); });
    changed_.ring_all();
  }

  static constexpr const char* kWrongPort =
      "check that this port speaks AMQP 1.0, and that both sides or neither use TLS";

  asio::io_context& io_;
  ConnectOptions options_;
  credentials::Credential who_;
  bool refuses_password_ = false;
  std::string place_;
  std::string id_;
  std::unique_ptr<Clock> clock_;
  asio::steady_timer timer_;
  int64_t tick_at_ms_ = 0;  // 0: the timer is off
  std::shared_ptr<net::Connection> socket_;
  pn_connection_driver_t driver_{};
  pn_session_t* session_ = nullptr;
  uint64_t links_ = 0;
  Peer peer_;
  WaitList changed_;
  Silence silence_;
  std::optional<Error> failure_;
  bool opened_ = false;
  bool posted_ = false;
  bool silent_ = false;
};

}  // namespace

bool Peer::offers(std::string_view capability) const {
  return std::find(capabilities.begin(), capabilities.end(), capability) != capabilities.end();
}

std::shared_ptr<Connection> make_connection(const Shard& shard, ConnectOptions options) {
  return std::make_shared<Driver>(shard, std::move(options));
}

}  // namespace drom::amqp
