// JSON Web Tokens with a shared secret (RFC 7519), which Camel sends as the metadata `jwt`. Pure.
#pragma once

#include <string>

#include "drom/base/time.hpp"

namespace drom::grpc {

struct Jwt {
  std::string algorithm;  // HS256, HS384 or HS512
  std::string secret;
  std::string issuer;  // these two: empty means any
  std::string subject;

  std::string token(WallTime now) const;
  bool accepts(std::string_view token, WallTime now) const;
  friend bool operator==(const Jwt&, const Jwt&) = default;
};

}  // namespace drom::grpc
