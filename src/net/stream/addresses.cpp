#include "net/stream/addresses.hpp"

#include <boost/asio/io_context.hpp>

#include "net/stream/public_address.hpp"
#include "net/stream/target.hpp"

namespace drom::http {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using ErrorCode = boost::system::error_code;

// The endpoint of an IP literal; empty for a host name.
Endpoints written_addresses(const Target& target) {
  ErrorCode ec;
  const asio::ip::address address = asio::ip::make_address(target.host, ec);
  if (!ec) return {{address, target.port}};
  if (target.host != "localhost") return {};
  return {{asio::ip::address_v4::loopback(), target.port},
          {asio::ip::address_v6::loopback(), target.port}};
}

async<Result<Endpoints>> resolve(asio::io_context& io, Clock& clock, Target target,
                                 milliseconds timeout) {
  Endpoints known = written_addresses(target);
  if (!known.empty()) co_return known;
  Result<Endpoints> found = co_await asio::use_service<Names>(io).find(clock, target.host, timeout);
  if (found)
    for (tcp::endpoint& endpoint : *found) endpoint.port(target.port);
  co_return found;
}

// Checks addresses after resolution. Only checked addresses are used to connect, which defeats DNS
// rebinding.
Result<void> keep_public(Endpoints& endpoints, const Target& target) {
  std::erase_if(endpoints, [](const tcp::endpoint& e) { return !is_public_address(e.address()); });
  if (!endpoints.empty()) return {};
  Error out(ErrorKind::denied, "'" + target.host + "' is no public address",
            "allowPrivateAddresses=true admits addresses of private networks");
  out.blame = Blame::nobody;
  return out;
}

}  // namespace

async<Result<Endpoints>> find_addresses(asio::io_context& io, Clock& clock, Target target,
                                        milliseconds timeout) {
  Result<Endpoints> found = co_await resolve(io, clock, target, timeout);
  if (!found || !target.public_only) co_return found;
  Result<void> allowed = keep_public(*found, target);
  if (!allowed) co_return std::move(allowed.error());
  co_return found;
}

Result<void> check_written_address(const Target& target) {
  Endpoints known = written_addresses(target);
  if (known.empty() || !target.public_only) return {};
  Result<void> kept = keep_public(known, target);
  if (!kept) kept.error().kind = ErrorKind::config;
  return kept;
}

}  // namespace drom::http
