#include "connectors/redis/connection.hpp"

#include <boost/asio/post.hpp>
#include <deque>

#include "base/error_reason.hpp"
#include "net/stream/connection.hpp"
#include "rt/outside.hpp"
#include "rt/task_failures.hpp"
#include "rt/virtual_time.hpp"

namespace drom::redis {
namespace {

namespace asio = boost::asio;
using ErrorCode = boost::system::error_code;

// hiredis moves the rest of its buffer after each KiB that it parses, so larger reads cost more.
constexpr size_t kReadBytes = size_t{16} * 1024;
constexpr size_t kKeptBytes = size_t{1024} * 1024;
constexpr milliseconds kLatePeriod{500};
constexpr milliseconds kBlockTrusted{5000};  // a longer block looks like a frozen server

class Socket final : public Connection,
                     public net::Connection::Listener,
                     public std::enable_shared_from_this<Socket> {
 public:
  Socket(const Shard& shard, Server server, Address address, Events events)
      : shard_(shard),
        server_(std::move(server)),
        address_(std::move(address)),
        events_(std::move(events)),
        outside_(Outside::of(shard.io)),
        socket_(std::make_shared<net::Connection>(shard.io, kReadBytes, kKeptBytes)),
        reader_(server_.reply_bytes_max),
        alarm_(shard.clock.make_alarm()),
        heard_(shard.clock.steady()) {
    note_waiting();
  }

  void start() {
    const bool asks = server_.login.secrets.login().changes() || !server_.login.password.empty();
    spawn_detached(shard_.io, "redis", asks ? log_in_and_connect() : connect(), shared_from_this());
    spawn_detached(shard_.io, "redis", watch(), shared_from_this());
  }

  void send(CallPtr call) override {
    DROM_ASSERT(!closed_);
    // After a failed AUTH or SELECT, a command would run as another user or in another database.
    if (!ready_) return unsent_.push_back(std::move(call));
    enqueue(std::move(call));
  }

  void resume() override {
    if (!std::exchange(paused_, false) || closed_) return;
    heard_ = shard_.clock.steady();
    note_waiting();
    socket_->read();
  }

  bool is_late() const override { return late_at_ > heard_; }

  void close(const Error& why) override {
    if (std::exchange(closed_, true)) return;
    const auto self = shared_from_this();
    socket_->close();
    attempt_ = {};
    awaited_.reset();
    alarm_->ring();
    events_.closed(why);
    for (Calls* const calls : {&replicating_, &unreplicated_, &pending_, &unsent_})
      end_all(*calls, why);
  }

 private:
  using Calls = std::deque<CallPtr>;

  Error lost(const std::string& what, std::string hint = {}) const {
    return Error(ErrorKind::not_connected, "Redis at " + address_.place() + ": " + what,
                 std::move(hint));
  }

  void on_lost(const ErrorCode& ec) override {
    if (const auto refused = http::refused_by_alert(address_.place(), ec)) return close(*refused);
    close(lost("the connection was lost: " + ec.message(),
               ready_ ? "" : "check whether the server needs ssl=true or a certificateFile"));
  }

  async<> log_in_and_connect() {
    const credentials::Login login = server_.login.secrets.login().at(address_.host, address_.port);
    Result<credentials::Credential> who = co_await login.get(server_.connect_timeout);
    if (!who) co_return close(who.error());
    if (!who->user.empty()) server_.login.username = who->user;
    if (login.changes()) server_.login.password = who->secret;
    who_ = std::move(*who);
    credentials::LoginRequest request{address_.place(), server_.login.username,
                                      server_.login.password};
    request.timeout = server_.connect_timeout;
    Result<credentials::LoginAttempt> attempt = co_await login.guard().begin(request);
    if (!attempt) {
      login.refused(who_);
      co_return close(attempt.error());
    }
    if (closed_) co_return;
    attempt_ = std::move(*attempt);
    co_await connect();
  }

  async<> connect() {
    const auto unreachable = [this](const ErrorCode& ec) {
      return lost("cannot connect: " + ec.message(), "check the host and the port");
    };
    net::ConnectPlan plan{address_, server_.tls, deadline(), unreachable};
    plan.keep_alive = true;
    plan.guards_password = !server_.names_protocol && !server_.login.password.empty();
    const Result<void> connected = co_await socket_->open(shard_.clock, plan, weak_from_this());
    if (!connected) close(shard_.clock.steady() < plan.end ? connected.error() : silence());
    if (closed_) co_return;
    enqueue(greeting());
    socket_->read();
  }

  CallPtr greeting() const {
    auto out = std::make_shared<Call>();
    const std::string& user = server_.login.username;
    const std::string& password = server_.login.password;
    if (!user.empty())
      out->add({"AUTH", user, password});
    else if (!password.empty())
      out->add({"AUTH", password});
    if (server_.database != 0) out->add({"SELECT", std::to_string(server_.database)});
    if (!server_.client_name.empty()) out->add({"CLIENT", "SETNAME", server_.client_name});
    if (server_.topology == Topology::sentinel) out->add({"ROLE"});
    if (out->commands == 0) out->add({"PING"});
    return out;
  }

  void greeted(Call& call) {
    if (call.error && call.error->kind == ErrorKind::rejected) deny_all(*call.error);
    if (!call.error) attempt_.accepted();
    if (call.error && call.error->reason == ErrorReason::wrong_login) attempt_.refused(*call.error);
    if (call.error && call.error->refused())
      server_.login.secrets.login().at(address_.host, address_.port).refused(who_);
    if (call.error) return close(*call.error);
    if (server_.topology == Topology::sentinel && call.reply[0].text != "master")
      return close(lost("the sentinel names it, but it is not a master"));
    ready_ = true;
    for (CallPtr& waiting : std::exchange(unsent_, {})) enqueue(std::move(waiting));
  }

  void enqueue(CallPtr call) {
    socket_->write(call->wire);
    pending_.push_back(std::move(call));
    if (pending_.size() == 1) {
      heard_ = shard_.clock.steady();
      note_waiting();
    }
  }

  void on_written(bool whole) override {
    if (!whole) heard_ = shard_.clock.steady();  // a large value is making progress
  }

  void on_read(std::string_view bytes) override {
    heard_ = shard_.clock.steady();
    const Result<void> parsed = reader_.feed(bytes, replies_);
    for (Reply& reply : replies_)
      if (!closed_) take(std::move(reply));
    replies_.clear();
    if (!parsed) {
      const Error why = lost(parsed.error().what, parsed.error().hint);
      if (!pending_.empty()) {  // only the first call is at fault
        pending_.front()->error = why;
        pending_.front()->error->kind = parsed.error().kind;
        pending_.front()->error->reason = parsed.error().reason;
      }
      close(why);
    }
    if (closed_) return;
    ask_replicas();
    note_waiting();
    if (!paused_) socket_->read();
  }

  void take(Reply&& reply) {
    if (events_.published && (reply[0].text == "message" || reply[0].text == "pmessage")) {
      paused_ = !events_.published(std::move(reply));
      return;
    }
    if (pending_.empty()) return close(lost("it sent a reply without a command"));
    if (Call& first = *pending_.front(); !first.error) {
      if (const Reply* const failure = reply.failure())
        first.error = error_of(failure->text, address_.place());
      first.reply = std::move(reply);
    }
    if (++answered_ < pending_.front()->commands) return;
    answered_ = 0;
    const CallPtr call = std::move(pending_.front());
    pending_.pop_front();
    if (!ready_) return greeted(*call);
    if (call == wait_) return replicated();
    if (call->writes && server_.replicas > 0 && !call->error) return unreplicated_.push_back(call);
    // A master has become a replica. A new connection resolves its name again.
    if (call->error && call->error->kind == ErrorKind::not_connected) close(*call->error);
    events_.ended(call);
  }

  // One WAIT covers all earlier writes of the connection.
  void ask_replicas() {
    if (wait_ || unreplicated_.empty()) return;
    replicating_.swap(unreplicated_);
    wait_ = make_call("", {"WAIT", std::to_string(server_.replicas),
                           std::to_string(server_.replica_timeout.count())});
    wait_->blocks = server_.replica_timeout;
    enqueue(wait_);
  }

  void replicated() {
    const CallPtr wait = std::exchange(wait_, nullptr);
    if (!wait->error && wait->reply.integer < server_.replicas)
      wait->error = lost("the write has reached " + std::to_string(wait->reply.integer) +
                             " replicas, but minReplicas is " + std::to_string(server_.replicas),
                         "check the replicas, or raise replicaTimeout");
    if (wait->error) wait->error->kind = ErrorKind::not_connected;
    end_all(replicating_, wait->error);
  }

  void end_all(Calls& calls, const std::optional<Error>& error) const {
    for (const CallPtr& call : std::exchange(calls, {})) {
      if (!call->error) call->error = error;
      events_.ended(call);
    }
  }

  SteadyTime deadline() const {
    if (!ready_) return heard_ + server_.connect_timeout;
    if (pending_.empty() || paused_) return SteadyTime::max();
    const Call& first = *pending_.front();
    if (first.listens && VirtualTime::of(shard_.io).passed_ms) return SteadyTime::max();
    return heard_ + server_.timeout + first.blocks;
  }

  SteadyTime next_look() const {
    const SteadyTime end = deadline();
    if (!events_.late || end == SteadyTime::max()) return end;
    const milliseconds blocks = ready_ ? pending_.front()->blocks : milliseconds(0);
    return std::min<SteadyTime>(
        end, std::max(heard_, late_at_) + kLatePeriod + std::min(blocks, kBlockTrusted));
  }

  void note_waiting() {
    awaited_.reset();
    if (!ready_ || (!pending_.empty() && !pending_.front()->listens && !paused_))
      awaited_.emplace(outside_.answers);
    if (next_look() < wakes_) alarm_->ring();
  }

  async<> watch() {
    while (!closed_) {
      wakes_ = next_look();
      const milliseconds left =
          wakes_ == SteadyTime::max()
              ? milliseconds::max()
              : std::chrono::ceil<milliseconds>(wakes_ - shard_.clock.steady());
      if (left.count() > 0) {
        co_await alarm_->wait(left);
        continue;
      }
      if (wakes_ >= deadline()) co_return close(silence());
      late_at_ = shard_.clock.steady();
      events_.late();
    }
  }

  Error silence() const {
    if (!ready_)
      return lost("no connection within " + to_string(server_.connect_timeout),
                  "check the address and the option ssl, or raise connectTimeout");
    Error out = lost("no reply within " + to_string(server_.timeout) + "; the command can have run",
                     "check the server, or raise commandTimeout");
    out.kind = ErrorKind::timeout;
    out.blame = Blame::nobody;
    return out;
  }

  Shard shard_;
  Server server_;
  Address address_;
  Events events_;
  Outside& outside_;
  std::shared_ptr<net::Connection> socket_;
  ReplyReader reader_;
  std::unique_ptr<Alarm> alarm_;
  SteadyTime heard_;
  SteadyTime wakes_{};
  SteadyTime late_at_{};
  std::optional<Counted> awaited_;

  Calls unsent_;        // wait for the login
  Calls pending_;       // wait for replies
  Calls unreplicated_;  // wait for the next WAIT
  Calls replicating_;   // wait for `wait_`
  CallPtr wait_;
  size_t answered_ = 0;  // commands of the first pending call

  std::vector<Reply> replies_;
  bool ready_ = false;
  credentials::Credential who_;  // empty if the login never changes
  credentials::LoginAttempt attempt_;
  bool paused_ = false;
  bool closed_ = false;
};

}  // namespace

std::shared_ptr<Connection> Connection::open(const Shard& shard, const Server& server,
                                             const Address& address, Events events) {
  auto out = std::make_shared<Socket>(shard, server, address, std::move(events));
  // No event must come before the caller has the connection.
  asio::post(shard.io, [out] { out->start(); });
  return out;
}

}  // namespace drom::redis
