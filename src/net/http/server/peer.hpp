// The identity of a connected client. Event loop thread only.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <string>

#include "net/stream/tls.hpp"

namespace drom::http {

struct Peer {
  std::string address;      // without the port; "": already disconnected
  std::string certificate;  // the subject of its certificate: "CN=till-7,O=Shop"
};

std::string address_of(const boost::asio::ip::tcp::socket& socket);
// "" if the client sent no certificate. The handshake has already verified it.
std::string certificate_subject(const SSL* connection);

}  // namespace drom::http
