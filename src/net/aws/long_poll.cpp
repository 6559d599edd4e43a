#include "net/aws/long_poll.hpp"

#include "net/aws/real_time.hpp"

namespace drom::aws {
namespace {

constexpr milliseconds kPollSweepPeriod(250);
// Ten messages of 1 MiB, of which JSON can write each byte as six.
constexpr uint64_t kPollAnswerBytesMax = uint64_t{64} << 20U;

Error poll_interrupted() { return Error(ErrorKind::cancelled, "the long poll was interrupted"); }

}  // namespace

LongPoll::LongPoll(const Shard& shard)
    : io_(shard.io), clock_(RealTime::of(shard.io)), sweep_(io_, clock_, kPollSweepPeriod) {}

LongPoll::~LongPoll() = default;

void LongPoll::interrupt() {
  interrupted_ = true;
  if (connection_) connection_->close();
}

async<> LongPoll::close() {
  connection_.reset();
  co_return;
}

async<Result<void>> LongPoll::connect(const http::ClientOptions& options) {
  const Counted waiting(Outside::of(io_).answers);
  connection_.reset();
  way_ = {options.target, nullptr, nullptr};
  if (options.proxy && options.proxy->serves(options.target.host)) way_.proxy = options.proxy;
  if (options.target.tls) {
    Result<net::TlsContext> tls = http::make_client_tls(options.tls);
    if (!tls) co_return Error(ErrorKind::denied, tls.error().what, tls.error().hint);
    way_.tls = std::move(*tls);
  }
  connection_ = std::make_unique<http::Connection>(io_, sweep_);
  Result<void> connected = co_await connection_->connect(way_, clock_, options.connect_timeout);
  if (!connected) connection_.reset();
  co_return connected;
}

async<Result<http::Response>> LongPoll::send(const http::ClientOptions& options,
                                             const http::WireRequest& request, milliseconds wait) {
  for (bool reused = connection_ && !connection_->stale(); !interrupted_; reused = false) {
    if (!reused) {
      Result<void> connected = co_await connect(options);
      if (interrupted_) break;
      if (!connected) co_return std::move(connected.error());
    }
    const Counted waiting(wait.count() > 0 ? Outside::of(io_).news : Outside::of(io_).answers);
    Result<http::Response> response = co_await connection_->exchange(
        request, options.response_timeout + wait, milliseconds::max(), kPollAnswerBytesMax);
    const bool unanswered = connection_->unanswered();
    if (!response || !response->keep_alive || interrupted_) connection_.reset();
    if (response) co_return response;
    // The server might have closed a reused connection just as the request was sent.
    const bool raced = reused && unanswered && response.error().kind == ErrorKind::transient;
    if (!raced && !interrupted_) co_return response;
  }
  connection_.reset();
  co_return poll_interrupted();
}

}  // namespace drom::aws
