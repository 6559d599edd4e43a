#include "net/stream/connection.hpp"

#include <openssl/x509v3.h>

#include <boost/asio/post.hpp>

#include "net/stream/public_address.hpp"
#include "rt/failpoint.hpp"
#include "rt/files/descriptors.hpp"
#include "rt/names.hpp"

namespace drom::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using ErrorCode = boost::system::error_code;
using http::Target;
using StepDone = std::function<void(const ErrorCode&)>;

// The endpoint of an IP literal; empty for a host name.
Endpoints written_addresses(const Target& target) {
  ErrorCode ec;
  const asio::ip::address address = asio::ip::make_address(target.host, ec);
  if (!ec) return {{address, target.port}};
  if (target.host != "localhost") return {};
  return {{asio::ip::address_v4::loopback(), target.port},
          {asio::ip::address_v6::loopback(), target.port}};
}

// Checks addresses after resolution. Only checked addresses are used to connect, which defeats DNS
// rebinding.
Result<void> keep_public(Endpoints& endpoints, const Target& target) {
  if (!target.public_only) return {};
  std::erase_if(endpoints,
                [](const tcp::endpoint& e) { return !http::is_public_address(e.address()); });
  if (!endpoints.empty()) return {};
  Error out(ErrorKind::denied, "'" + target.host + "' is no public address",
            "allowPrivateAddresses=true admits addresses of private networks");
  out.blame = Blame::nobody;
  return out;
}

// Runs one operation of the socket. Closes the socket if the operation takes longer than `timeout`.
async<ErrorCode> run_step(std::shared_ptr<Wire> wire, Clock& clock, milliseconds timeout,
                          std::function<void(StepDone)> start) {
  const std::shared_ptr<Alarm> alarm = clock.make_alarm();
  const auto result = std::make_shared<ErrorCode>(asio::error::timed_out);
  start([wire, alarm, result](const ErrorCode& ec) {
    *result = ec;
    alarm->ring();
  });
  const bool ended = co_await alarm->wait(timeout);
  ErrorCode ignored;  // close errors cannot be handled
  if (!ended || *result) std::ignore = wire->socket.close(ignored);
  co_return *result;
}

milliseconds time_left(const Clock& clock, SteadyTime end) {
  return std::max(std::chrono::ceil<milliseconds>(end - clock.steady()), milliseconds(0));
}

// Sets SNI, which must not be an IP address (RFC 6066, 3), and what the certificate must name.
void expect_host(SSL* ssl, const ConnectPlan& plan) {
  const char* const host = plan.target.host.c_str();
  ErrorCode no_address;
  asio::ip::make_address(host, no_address);
  if (no_address) SSL_set_tlsext_host_name(ssl, host);
  if (!plan.verify_host) return;
  SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  if (no_address)
    SSL_set1_host(ssl, host);
  else
    X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host);
}

}  // namespace

void Wire::close() {
  closed = true;
  ErrorCode ignored;  // close errors cannot be handled
  std::ignore = socket.close(ignored);
}

async<Result<void>> connect_socket(std::shared_ptr<Wire> wire, Clock& clock, ConnectPlan plan) {
  if (failpoint("reach_out", &plan.target.host))
    co_return Error(ErrorKind::not_connected, "a proof connects to no server");
  Result<Endpoints> found = written_addresses(plan.target);
  if (found->empty()) {
    auto& names = asio::use_service<Names>(wire->io);
    found = co_await names.find(clock, plan.target.host, time_left(clock, plan.end));
  }
  if (!found) co_return std::move(found.error());
  if (Result<void> allowed = keep_public(*found, plan.target); !allowed) co_return allowed;
  for (const tcp::endpoint& endpoint : *found) {
    if (!plan.guards_password || plan.tls) break;
    Result<void> allowed = http::allow_plain_password(plan.target.host, endpoint.address());
    if (!allowed) co_return allowed;
  }
  ErrorCode ec = asio::error::host_not_found;
  int64_t untried = std::ssize(*found);
  for (const tcp::endpoint& endpoint : *found) {
    const milliseconds left = time_left(clock, plan.end);
    if (left.count() == 0) ec = asio::error::timed_out;
    if (left.count() == 0 || wire->closed) break;
    const milliseconds share = std::max(left / untried--, std::min(left, plan.address_time_min));
    const auto start = [&](StepDone done) {
      wire->socket.async_connect({endpoint.address(), plan.target.port}, std::move(done));
      file::close_on_exec(wire->socket.native_handle());
    };
    ec = co_await run_step(wire, clock, share, start);
    if (!ec) break;
  }
  if (ec) co_return plan.unreachable(ec);
  std::ignore = wire->socket.set_option(tcp::no_delay(true), ec);
  std::ignore = wire->socket.non_blocking(true, ec);
  if (plan.keep_alive) std::ignore = wire->socket.set_option(tcp::socket::keep_alive(true), ec);
  co_return Result<void>();
}

async<Result<void>> start_tls(std::shared_ptr<Wire> wire, Clock& clock, ConnectPlan plan) {
  plan.tls = latest(plan.tls);
  wire->tls = std::make_unique<asio::ssl::stream<tcp::socket&>>(wire->socket, *plan.tls);
  SSL* const ssl = wire->tls->native_handle();
  expect_host(ssl, plan);
  const auto start = [&](StepDone done) {
    wire->tls->async_handshake(asio::ssl::stream_base::client, std::move(done));
  };
  const ErrorCode ec = co_await run_step(wire, clock, time_left(clock, plan.end), start);
  if (ec) co_return http::handshake_error(ssl, plan.target.place(), ec);
  co_return Result<void>();
}

Result<void> check_written_address(const Target& target) {
  Endpoints known = written_addresses(target);
  if (known.empty()) return {};
  Result<void> kept = keep_public(known, target);
  if (!kept) kept.error().kind = ErrorKind::config;
  return kept;
}

async<Result<void>> Connection::open(Clock& clock, ConnectPlan plan,
                                     std::weak_ptr<Listener> listener) {
  listener_ = std::move(listener);
  const std::shared_ptr<Wire> wire(shared_from_this(), &wire_);
  Result<void> connected = co_await connect_socket(wire, clock, plan);
  if (!connected || !plan.tls) co_return connected;
  co_return co_await start_tls(wire, clock, plan);
}

void Connection::read() {
  auto done = [self = shared_from_this()](const ErrorCode& ec, size_t size) {
    const std::shared_ptr<Listener> listener = self->listener_.lock();
    if (!listener || self->wire_.closed) return;
    if (ec) return listener->on_lost(ec);
    listener->on_read({self->input_.data(), size});
  };
  if (wire_.tls) return wire_.tls->async_read_some(asio::buffer(input_), std::move(done));
  wire_.socket.async_read_some(asio::buffer(input_), std::move(done));
}

void Connection::write(std::string_view bytes) {
  unsent_ += bytes;
  if (!std::exchange(writing_, true))
    asio::post(wire_.io, [self = shared_from_this()] { self->send(); });
}

void Connection::flush() {
  if (!writing_ && !unsent_.empty()) send();
}

void Connection::send() {
  writing_ = true;
  if (output_.empty()) output_.swap(unsent_);
  auto done = std::bind_front(&Connection::sent, shared_from_this());
  const asio::const_buffer rest = asio::buffer(output_) + written_;
  if (wire_.tls) return wire_.tls->async_write_some(rest, std::move(done));
  wire_.socket.async_write_some(rest, std::move(done));
}

void Connection::sent(const ErrorCode& ec, size_t size) {
  const std::shared_ptr<Listener> listener = listener_.lock();
  if (!listener || wire_.closed) return;
  if (ec) {  // the read ends after the bytes that have arrived
    ::shutdown(wire_.socket.native_handle(), SHUT_RD);
    return;
  }
  written_ += size;
  writing_ = written_ < output_.size();
  if (writing_) {
    send();
    return listener->on_written(false);
  }
  if (output_.capacity() > kept_bytes_max_) std::string().swap(output_);
  output_.clear();
  written_ = 0;
  listener->on_written(true);
  flush();
}

}  // namespace drom::net
