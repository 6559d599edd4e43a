// The host and port that a connection goes to. Plain data.
#pragma once

#include <cstdint>
#include <string>

namespace drom::http {

struct Target {
  bool tls = false;
  std::string host;  // without the brackets of IPv6
  uint16_t port = 80;
  bool public_only = false;       // refuse private network addresses
  std::string authority() const;  // "host:port", the port only when it is not the default
  std::string place() const;      // "host:port", always
  friend bool operator==(const Target&, const Target&) = default;
};

}  // namespace drom::http
