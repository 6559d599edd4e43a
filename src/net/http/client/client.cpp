#include "net/http/client/client.hpp"

#include <algorithm>
#include <boost/asio/io_context.hpp>

#include "drom/spi/build_context.hpp"
#include "net/http/client/answer_stream.hpp"

namespace drom::http {
namespace {

constexpr milliseconds kSweepPeriod(50);
constexpr milliseconds kStopPause(2);
constexpr milliseconds kRefusalHold(1000);

async<> stop_client(std::shared_ptr<HttpClient> client) { co_await client->stop(); }

// The remaining time for a request. Reads the clock only if there is a limit.
class Budget {
 public:
  Budget(Clock& clock, milliseconds total) : clock_(clock), limited_(total != milliseconds::max()) {
    if (limited_) until_ = clock.steady() + total;
  }
  milliseconds cap(milliseconds wanted) const {
    if (!limited_) return wanted;
    const auto left = std::chrono::ceil<milliseconds>(until_ - clock_.steady());
    return std::clamp(left, milliseconds(0), wanted);
  }

 private:
  Clock& clock_;
  bool limited_;
  SteadyTime until_{};
};

Error out_of_time() { return Error(ErrorKind::timeout, "no answer within the total time"); }

// Expire before the server's idle timeout, so that no request races with its close.
milliseconds idle_time(const ClientOptions& options, const Response& response) {
  if (!response.idle) return options.idle_timeout;
  return std::clamp<milliseconds>(*response.idle - std::chrono::seconds(1), milliseconds(0),
                                  options.idle_timeout);
}

std::string key_of(const ClientOptions& options, bool proxied) {
  const Target& target = options.target;
  std::string key = target.tls ? "https://" : "http://";
  key.append(target.host).append(":").append(std::to_string(target.port));
  if (target.tls) key.append(" ").append(options.tls.id());
  if (target.public_only) key += " public";
  // Different proxy users must not share a tunnel.
  if (proxied) key.append(" ").append(options.proxy->name()).append(options.proxy->authorization);
  return key;
}

}  // namespace

Result<void> read_client_tls(const Config& config, ClientTls& out) {
  Result<void> read = net::read_tls(config, out);
  if (!read || !out.has_half_a_pair()) return read;
  return Error(ErrorKind::config, "certificateFile and keyFile belong together",
               "give both, or none");
}

HttpClient& HttpClient::of(BuildContext& context) {
  return context.shared<HttpClient>([&] {
    auto made = std::make_shared<HttpClient>(context.io(), context.clock());
    made->log_to(context.log());
    context.on_stop("http client", [made] { return stop_client(made); });
    return made;
  });
}

HttpClient::HttpClient(boost::asio::io_context& io, Clock& clock)
    : io_(io),
      outside_(Outside::of(io)),
      clock_(clock),
      sweep_(io, clock, kSweepPeriod),
      pool_(std::make_shared<ConnectionPool>(clock)) {}

HttpClient::~HttpClient() = default;

Result<std::shared_ptr<HttpClient::Host>> HttpClient::host(const ClientOptions& options) {
  const bool proxied = options.proxy && options.proxy->serves(options.target.host);
  const std::string fresh = options.key.empty() ? key_of(options, proxied) : std::string();
  const std::string& key = options.key.empty() ? fresh : options.key;
  if (std::shared_ptr<Host> known = pool_->find(key)) return known;
  Way way;
  way.target = options.target;
  if (proxied) way.proxy = options.proxy;
  if (options.target.tls) {
    TlsContext& shared = contexts_[options.tls.id()];
    Result<TlsContext> tls = shared ? shared : make_client_tls(options.tls, log_);
    if (!tls) return std::move(tls.error());
    way.tls = shared = std::move(*tls);
  }
  return pool_->add(key, std::move(way));
}

Result<void> HttpClient::prepare(ClientOptions& options) {
  options.key = key_of(options, options.proxy && options.proxy->serves(options.target.host));
  Result<std::shared_ptr<Host>> prepared = host(options);
  if (!prepared) return std::move(prepared.error());
  return {};
}

async<Result<std::unique_ptr<Connection>>> HttpClient::connect(std::shared_ptr<Host> host,
                                                               milliseconds timeout) {
  if (host->refusal && clock_.steady() < host->refused_until) co_return *host->refusal;
  if (timeout.count() <= 0) co_return out_of_time();
  auto connection = std::make_unique<Connection>(io_, sweep_);
  Result<void> connected = co_await connection->connect(host->way, clock_, timeout);
  host->refusal.reset();
  if (connected) co_return std::move(connection);
  if (connected.error().refused()) {
    host->refusal = connected.error();
    host->refused_until = clock_.steady() + kRefusalHold;
  }
  co_return std::move(connected.error());
}

async<Result<std::unique_ptr<Connection>>> HttpClient::connect_only(const ClientOptions& options) {
  const Result<std::shared_ptr<Host>> found = host(options);
  if (!found) co_return found.error();
  co_return co_await connect(*found, options.connect_timeout);
}

async<Result<Response>> HttpClient::send(const ClientOptions& options, const WireRequest& request,
                                         milliseconds total) {
  const Counted waiting(outside_.answers);
  const Budget budget(clock_, total);
  Result<std::shared_ptr<Host>> found = host(options);
  if (!found) co_return std::move(found.error());
  const std::shared_ptr<Host> host = *found;
  std::optional<ConnectionPool::Lease> lease =
      pool_->try_lease(host, options.connections, request.caller);
  if (!lease) {
    Result<ConnectionPool::Lease> waited = co_await pool_->wait(
        host, options.connections, request.caller, budget.cap(options.lease_timeout));
    if (!waited) co_return std::move(waited.error());
    lease.emplace(std::move(*waited));
  }
  std::unique_ptr<Connection> connection = pool_->take(*host, options.connections);
  bool reused = connection != nullptr;
  while (true) {
    if (!connection) {
      Result<std::unique_ptr<Connection>> fresh =
          co_await connect(host, budget.cap(options.connect_timeout));
      if (!fresh) co_return std::move(fresh.error());
      connection = std::move(*fresh);
    }
    const milliseconds left = budget.cap(milliseconds::max());
    if (left.count() <= 0) co_return out_of_time();
    Result<Response> response = co_await connection->exchange(request, options.response_timeout,
                                                              left, options.body_bytes_max);
    // The server might have closed a reused connection just as the request was sent. Resend once,
    // and only an idempotent request.
    const bool ended = !response && response.error().kind == ErrorKind::transient;
    if (ended && reused && connection->unanswered() && request.idempotent &&
        (!request.source || request.source->rewind())) {
      connection.reset();
      reused = false;
      continue;
    }
    const milliseconds idle = response ? idle_time(options, *response) : milliseconds(0);
    if (response && connection->unfinished()) {
      AnswerStream::Way way{shared_from_this(), host, std::move(*lease), std::move(connection),
                            idle};
      response->stream = std::make_shared<AnswerStream>(std::move(way));
    } else if (response && response->keep_alive) {
      keep(host, std::move(connection), idle);
    }
    co_return response;
  }
}

void HttpClient::keep(const std::shared_ptr<Host>& host, std::unique_ptr<Connection> connection,
                      milliseconds idle_timeout) {
  if (!stopped_ && idle_timeout.count() > 0)
    pool_->give_back(host, std::move(connection), idle_timeout);
}

async<bool> HttpClient::pause(milliseconds duration) {
  struct Pausing {
    std::set<Alarm*>& all;
    Alarm* alarm;
    Pausing(std::set<Alarm*>& a, Alarm* one) : all(a), alarm(one) { all.insert(alarm); }
    Pausing(const Pausing&) = delete;
    Pausing& operator=(const Pausing&) = delete;
    ~Pausing() { all.erase(alarm); }
  };
  if (stopped_) co_return false;
  const std::unique_ptr<Alarm> alarm = clock_.make_alarm();
  const Pausing pausing(pauses_, alarm.get());
  const bool rung = co_await alarm->wait(duration);
  co_return !rung;
}

async<> HttpClient::stop() {
  stopped_ = true;
  for (Alarm* alarm : pauses_) alarm->ring();
  pool_->clear();
  // The sweep ends with the last connection, on its next turn.
  while (pool_->busy() == 0 && sweep_.running()) co_await clock_.sleep(kStopPause);
}

}  // namespace drom::http
