// AWS Signature Version 4, in headers and in presigned URLs. Pure functions; any thread.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "drom/base/time.hpp"

namespace drom::aws {

// Names and values, not encoded. A name can repeat.
using Pairs = std::vector<std::pair<std::string, std::string>>;

struct Keys {
  std::string access_key;
  std::string secret_key;     // secret
  std::string session_token;  // secret; empty for long-term keys
  bool operator==(const Keys&) const = default;
};

// What a signature covers.
struct Signable {
  std::string_view method;
  std::string_view host;  // as in the Host header
  std::string_view path;  // as on the wire: see encode_path()
  Pairs query;
  Pairs headers;                  // all are signed
  std::string_view payload_hash;  // sha256_hex() of the body, or kUnsignedPayload
};

struct SigningScope {
  std::string_view service;  // "s3" signs its path as it is; the others normalise and encode it
  std::string_view region;
  WallTime time;
};

inline constexpr std::string_view kUnsignedPayload = "UNSIGNED-PAYLOAD";

// Appends X-Amz-Date, X-Amz-Security-Token and Authorization to the headers.
void sign(Signable& request, const Keys& keys, const SigningScope& scope);
// The query of a presigned URL, encoded, with the signature last.
std::string presign(Signable request, const Keys& keys, const SigningScope& scope,
                    std::chrono::seconds lifetime);

std::string sha256_hex(std::string_view bytes);
// The 16 bytes of the digest, for Content-MD5 and the checksums of SQS.
std::string md5(std::string_view bytes);
// Escapes all but the unreserved characters of RFC 3986.
std::string encode(std::string_view text);
// The same, but keeps slashes.
std::string encode_path(std::string_view path);
// "a=1&b=2", for a query or a form.
std::string encode_pairs(const Pairs& pairs);

}  // namespace drom::aws
