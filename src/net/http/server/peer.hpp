// Who is at the other end of a connection of the server. Shard thread only.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <string>

#include "net/stream/tls.hpp"

namespace drom::http {

struct Peer {
  std::string address;      // without the port; "": gone already
  std::string certificate;  // the subject of the one that it has shown: "CN=till-7,O=Shop"
};

std::string address_of(const boost::asio::ip::tcp::socket& socket);
// "": it has shown none. Ours have been checked by the handshake.
std::string certificate_subject(const SSL* connection);

}  // namespace drom::http
