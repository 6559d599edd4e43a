#include "net/http/server/server.hpp"

#include <fcntl.h>
#include <poll.h>

#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "drom/spi/build_context.hpp"
#include "net/http/server/server_checkup.hpp"
#include "net/http/server/session.hpp"
#include "net/http/server/tally.hpp"
#include "observe/listening.hpp"
#include "rt/files/descriptors.hpp"
#include "rt/task_failures.hpp"
#include "spi/placement.hpp"

namespace drom::http {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using ErrorCode = boost::system::error_code;

constexpr milliseconds kSessionSweepPeriod(250);
constexpr milliseconds kAcceptPause(100);
constexpr milliseconds kRoomPause(20);  // other shards do not tell when they have room
constexpr milliseconds kFlushPause(2);
constexpr milliseconds kComplaintPeriod(10'000);  // between overload log lines
constexpr size_t kConnectionsMin = 4;
constexpr const char* kRaiseFileLimit = " (raise the limit of open files: ulimit -n, LimitNOFILE)";

// std::function holds these, so they are free functions with parameters by value.
bool is_any_address(const std::string& host) { return host == "0.0.0.0" || host == "::"; }

async<Result<void>> start_server(std::shared_ptr<HttpServer> server, Listening& listening) {
  Result<void> started = co_await server->start();
  if (started) listening.servers.push_back(server->listening());
  co_return started;
}
async<> stop_server(std::shared_ptr<HttpServer> server) { co_await server->stop(); }

}  // namespace

Result<HttpServer*> HttpServer::of(BuildContext& context) {
  Result<ServerSettings> settings = read_server_settings(context.properties());
  if (!settings) return std::move(settings.error());
  // Before the server, so that it goes after it.
  HttpTally& tally = shared_tally<HttpTally>(context);
  Listening& listening = context.shared<Listening>([] { return std::make_shared<Listening>(); });
  HttpServer& server = context.shared<HttpServer>([&] {
    auto made = std::make_shared<HttpServer>(context.io(), context.clock(), context.log(),
                                             *settings, &tally);
    made->seat_ = Placement::of(context).seat();
    made->group_ = made->seat_.crew->common<ServerGroup>("", std::make_shared<ServerGroup>);
    const Placement::Building everywhere(context, Placement::Kind::engine, "http server");
    listening.hooks.insert("http server");
    add_check(context, server_check(*settings, context.log()));
    context.on_start("http server", [made, &listening] { return start_server(made, listening); });
    context.on_stop("http server", [made] { return stop_server(made); });
    return made;
  });
  return &server;
}

HttpServer::HttpServer(asio::io_context& io, Clock& clock, Log& log, ServerSettings settings,
                       HttpTally* tally)
    : io_(io),
      outside_(Outside::of(io)),
      clock_(clock),
      log_(log),
      settings_(std::move(settings)),
      tally_(tally),
      acceptor_(io),
      sweep_(io, clock, kSessionSweepPeriod),
      room_(clock.make_alarm()) {}

HttpServer::~HttpServer() = default;

Result<void> HttpServer::add(const std::shared_ptr<Route>& route) {
  routes_.push_back(route);
  return router_.add(route->path, route->prefix, route->methods, route);
}

void HttpServer::remove(const Route* route) { router_.remove(route); }

async<Result<void>> HttpServer::start() {
  if (!seat_.home()) join_group();
  if (!seat_.home() || acceptor_.is_open()) co_return Result<void>();
  if (!settings_.tls.certificate.empty()) {
    Result<TlsContext> tls = make_server_context(settings_.tls, log_);
    if (!tls) co_return std::move(tls.error());
    tls_ = *tls;
  }
  ErrorCode ec;
  const asio::ip::address address =
      asio::ip::make_address(settings_.host == "localhost" ? "127.0.0.1" : settings_.host, ec);
  if (ec)
    co_return Error(ErrorKind::config,
                    settings_.properties + ".host '" + settings_.host + "' is no IP address",
                    "use 127.0.0.1, 0.0.0.0 or the address of one interface");
  const tcp::endpoint endpoint(address, settings_.port);
  acceptor_.open(endpoint.protocol(), ec);
  if (!ec) file::close_on_exec(acceptor_.native_handle());
  if (!ec) acceptor_.set_option(tcp::acceptor::reuse_address(true), ec);
  if (!ec) acceptor_.bind(endpoint, ec);
  if (!ec) acceptor_.listen(asio::socket_base::max_listen_connections, ec);
  if (ec) {
    ErrorCode ignored;  // the first error is the one to report
    acceptor_.close(ignored);
    co_return Error(ErrorKind::config,
                    "cannot listen on " + settings_.host + ":" + std::to_string(settings_.port) +
                        ": " + ec.message(),
                    "choose another " + settings_.properties + ".port, or 0 for any free one");
  }
  port_ = acceptor_.local_endpoint(ec).port();
  draining_ = false;
  fit_descriptor_limit();
  keep_spare();
  join_group();
  spawn_detached(io_, settings_.name, accept_loop(shared_from_this()));
  co_return Result<void>();
}

std::string HttpServer::url() const {
  std::string host = is_any_address(settings_.host) ? "127.0.0.1" : settings_.host;
  if (host.find(':') != std::string::npos) host = "[" + host + "]";
  return (tls_ ? "https://" : "http://") + host + ":" + std::to_string(port_);
}

std::string HttpServer::listening() const {
  return settings_.name + " listening on " + url() +
         (is_any_address(settings_.host) ? " (all interfaces)" : "");
}

async<> HttpServer::accept_loop(std::shared_ptr<HttpServer> self) {
  while (!self->draining_) {
    ErrorCode ec;
    tcp::socket socket =
        co_await self->acceptor_.async_accept(asio::redirect_error(asio::use_awaitable, ec));
    if (!ec) file::close_on_exec(socket.native_handle());
    if (!ec) co_await self->make_room();
    if (self->draining_) break;
    if (!ec) {
      self->distribute(std::move(socket));
      continue;
    }
    co_await self->after_failed_accept(ec);
  }
}

// Clients leave a quarter of the free descriptors to the files and connections of the routes.
void HttpServer::fit_descriptor_limit() {
  const size_t twelfth = file::free_descriptors() / 12;
  const size_t share = settings_.serves_probes ? twelfth : 8 * twelfth;
  settings_.connections_max = std::min(connections_wanted_, std::max(share, kConnectionsMin));
}

void HttpServer::keep_spare() {
  if (settings_.serves_probes && !spare_)
    spare_ = file::Fd(::open("/dev/null", O_RDONLY | O_CLOEXEC));
}

async<> HttpServer::after_failed_accept(ErrorCode failure) {
  const bool exhausted = failure.value() == EMFILE || failure.value() == ENFILE;
  // Without a descriptor, accept() fails also if no client waits.
  if (pollfd port{acceptor_.native_handle(), POLLIN, 0}; exhausted && ::poll(&port, 1, 0) == 0) {
    co_await acceptor_.async_wait(tcp::acceptor::wait_read,
                                  asio::redirect_error(asio::use_awaitable, failure));
    co_return;
  }
  if (may_complain())
    log_.warn(settings_.name, "cannot accept a connection: " + failure.message() +
                                  (exhausted ? kRaiseFileLimit : ""));
  if (exhausted) {
    if (spare_) co_return spare_.reset();
    const bool closed = co_await close_idlest_in_group();
    if (closed) co_return;
  }
  co_await clock_.sleep(kAcceptPause);
}

async<bool> HttpServer::close_idlest_in_group() {
  bool closed = close_idlest();
  if (!closed && !seat_.alone()) closed = co_await close_idlest_elsewhere();
  co_return closed;
}

// Closes the longest-idle connection, so that keep-alive clients cannot lock others out. If all are
// busy, the next client waits here and the rest wait in the listen backlog.
async<> HttpServer::make_room() {
  while (open_in_group() >= settings_.connections_max && !draining_) {
    const bool closed = co_await close_idlest_in_group();
    if (closed) continue;
    if (may_complain())
      log_.warn(settings_.name, "new clients wait: none of the " + std::to_string(open_in_group()) +
                                    " connections is idle" +
                                    (settings_.connections_max < connections_wanted_
                                         ? kRaiseFileLimit
                                         : " (" + settings_.properties + ".maxConnections)"));
    co_await room_->wait(seat_.alone() ? milliseconds::max() : kRoomPause);
  }
}

bool HttpServer::close_idlest() {
  Session* idlest = nullptr;
  for (Session* session : sessions_)
    if (session->idle() && (!idlest || session->idle_since_ < idlest->idle_since_))
      idlest = session;
  if (idlest) idlest->close();
  return idlest != nullptr;
}

async<> HttpServer::stop() {
  if (draining_) co_return;
  draining_ = true;
  leave_group();
  ErrorCode ignored;  // never opened or already closed; both are fine
  acceptor_.close(ignored);
  room_->ring();
  // A session that ends is destroyed later, when its pending read has ended: the list stays valid.
  const std::vector<Session*> sessions = sessions_;
  for (Session* session : sessions) session->drain();
  co_await flush();
}

// The loop terminates: a closed session is destroyed with its last operation.
async<> HttpServer::flush(const Route* route) {
  const SteadyTime until = clock_.steady() + settings_.drain_timeout;
  while (true) {
    const std::vector<Session*> late = writing(route);
    const bool leaving = draining_ && open_ == 0 && (!sessions_.empty() || sweep_.running());
    if (late.empty() && !leaving) co_return;
    if (!late.empty() && clock_.steady() >= until) {
      log_.warn(settings_.name,
                "answers cut off, as their clients did not take them within drainTimeout: " +
                    std::to_string(late.size()));
      for (Session* session : late) session->close();
    }
    co_await clock_.sleep(kFlushPause);
  }
}

std::vector<Session*> HttpServer::writing(const Route* route) const {
  std::vector<Session*> out;
  for (Session* session : sessions_)
    if (session->writes(route)) out.push_back(session);
  return out;
}

void HttpServer::holds_answer(Session& session, size_t bytes) {
  session.answer_bytes_ = bytes;
  session.answer_since_ = ++answers_;
  group_->held_answers += bytes;
  while (group_->held_answers > settings_.answer_memory_max) {
    Session* oldest = nullptr;
    for (Session* each : sessions_)
      if (each != &session && each->answer_bytes_ > 0 &&
          (!oldest || each->answer_since_ < oldest->answer_since_))
        oldest = each;
    if (!oldest) return;
    if (may_complain())
      log_.warn(settings_.name,
                "answers are cut off: together they are larger than " + settings_.properties +
                    ".maxAnswerMemory, and their clients have been taking them longest");
    oldest->close();
  }
}

void HttpServer::answer_ended(Session& session) {
  if (session.answer_bytes_ > 0) group_->held_answers -= std::exchange(session.answer_bytes_, 0);
}

void HttpServer::answers(int status) {
  if (tally_) ++tally_->answers[status];
}

bool HttpServer::may_complain() {
  const SteadyTime now = clock_.steady();
  if (now < quiet_until_) return false;
  quiet_until_ = now + kComplaintPeriod;
  return true;
}

void HttpServer::turned_away(std::string_view reason) {
  ++turned_away_;
  if (!may_complain()) return;
  log_.warn(settings_.name,
            "requests answered with 503: " + std::to_string(std::exchange(turned_away_, 0)) + "; " +
                std::string(reason));
}

// Some senders never repeat a request, so the operator has to know.
void HttpServer::too_large(const Route& route) {
  if (may_complain())
    log_.warn(settings_.name,
              "a request to " + route.path + " was answered with 413: its body has more than " +
                  std::to_string(route.body_bytes_max) + " bytes (raise maxBodySize)");
}

const std::string& HttpServer::date() {
  const WallTime now = clock_.wall();
  if (now >= date_until_) {
    date_ = "Date: " + http_date(now) + "\r\n";
    date_until_ = std::chrono::floor<std::chrono::seconds>(now) + std::chrono::seconds(1);
  }
  return date_;
}

void HttpServer::joined(Session& session) {
  session.place_ = sessions_.size();
  sessions_.push_back(&session);
  ++open_;
  ++*load_;
}

void HttpServer::left(Session& session) {
  Session* last = sessions_.back();
  sessions_[session.place_] = last;
  last->place_ = session.place_;
  sessions_.pop_back();
}

void HttpServer::closed() {
  keep_spare();
  --*load_;
  if (open_-- == settings_.connections_max) room_->ring();
}

void HttpServer::became_idle(Session& session) {
  session.idle_since_ = ++answers_;
  if (open_ >= settings_.connections_max) room_->ring();
}

}  // namespace drom::http
