// Checks whether an address is on the public internet. Stops untrusted URLs from reaching the
// internal network (SSRF), and passwords from leaving it in clear. Any thread.
#pragma once

#include <boost/asio/ip/address.hpp>

#include "drom/base/error.hpp"

namespace drom::http {

// False for private, loopback, link-local, shared, multicast, reserved and documentation addresses,
// also when they are wrapped in IPv6 (mapped, 6to4, NAT64, Teredo).
bool is_public_address(const boost::asio::ip::address& address);

// For a password that would go without TLS, although the route has not asked for that. Errors: denied.
Result<void> allow_plain_password(const std::string& host, const boost::asio::ip::address& address);
// The same for all addresses of `host`. It blocks, and leaves an unknown name to the connection.
Result<void> allow_plain_password(const std::string& host);

}  // namespace drom::http
