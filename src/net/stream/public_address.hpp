// Checks whether an address is on the public internet. Stops untrusted URLs from reaching the
// internal network (SSRF). Pure; any thread.
#pragma once

#include <boost/asio/ip/address.hpp>

namespace drom::http {

// False for private, loopback, link-local, shared, multicast, reserved and documentation addresses,
// also when they are wrapped in IPv6 (mapped, 6to4, NAT64, Teredo).
bool is_public_address(const boost::asio::ip::address& address);

}  // namespace drom::http
