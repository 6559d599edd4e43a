#include "net/aws/signer.hpp"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>
#include <map>

#include "base/hex.hpp"
#include "base/text.hpp"

namespace drom::aws {
namespace {

constexpr std::string_view kAlgorithm = "AWS4-HMAC-SHA256";

using Digest = std::array<unsigned char, EVP_MAX_MD_SIZE>;

// Empty if OpenSSL does not offer the algorithm, as with MD5 in FIPS mode.
std::string digest_of(const EVP_MD* algorithm, std::string_view bytes) {
  Digest out{};
  unsigned size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), out.data(), &size, algorithm, nullptr) != 1) return {};
  return {out.begin(), out.begin() + size};
}

std::string hmac(std::string_view key, std::string_view text) {
  Digest out{};
  unsigned size = 0;
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(), out.data(), &size);
  return {out.begin(), out.begin() + size};
}

// "20261130T120000Z".
std::string stamp_of(WallTime time) {
  std::string out = to_iso8601(time).substr(0, 19);
  std::erase_if(out, [](char c) { return c == '-' || c == ':'; });
  return out + 'Z';
}

std::string credential_scope(const SigningScope& scope, std::string_view stamp) {
  std::string out(stamp.substr(0, 8));
  return out.append("/").append(scope.region).append("/").append(scope.service) + "/aws4_request";
}

std::string canonical_path(std::string_view path, std::string_view service) {
  if (service == "s3") return path.empty() ? "/" : std::string(path);
  std::string out;
  for (std::string_view rest = path; !rest.empty();) {
    const std::string_view segment = take_field(rest, '/');
    if (segment == "..")
      out.resize(out.empty() ? 0 : out.rfind('/'));
    else if (!segment.empty() && segment != ".")
      out.append("/").append(segment);
  }
  if (out.empty() || path.ends_with('/')) out += '/';
  return encode_path(out);
}

std::string canonical_query(const Pairs& query) {
  Pairs sorted;
  for (const auto& [name, value] : query) sorted.emplace_back(encode(name), encode(value));
  std::ranges::sort(sorted);
  std::string out;
  for (const auto& [name, value] : sorted)
    out.append(out.empty() ? "" : "&").append(name).append("=").append(value);
  return out;
}

struct CanonicalHeaders {
  std::string lines;
  std::string names;
};

CanonicalHeaders canonical_headers(const Signable& request) {
  std::map<std::string, std::string> values{{"host", std::string(request.host)}};
  for (const auto& [name, value] : request.headers) {
    const auto [entry, first] = values.try_emplace(ascii_lower(name));
    entry->second.append(first ? "" : ",").append(with_single_spaces(value, " \t"));
  }
  CanonicalHeaders out;
  for (const auto& [name, value] : values) {
    out.lines.append(name).append(":").append(value).append("\n");
    out.names.append(out.names.empty() ? "" : ";").append(name);
  }
  return out;
}

std::string signature_of(const Signable& request, const CanonicalHeaders& headers, const Keys& keys,
                         const SigningScope& scope, std::string_view stamp) {
  std::string canonical(request.method);
  canonical.append("\n").append(canonical_path(request.path, scope.service));
  canonical.append("\n").append(canonical_query(request.query));
  canonical.append("\n").append(headers.lines).append("\n").append(headers.names);
  canonical.append("\n").append(request.payload_hash);
  std::string text(kAlgorithm);
  text.append("\n").append(stamp).append("\n").append(credential_scope(scope, stamp));
  text.append("\n").append(sha256_hex(canonical));
  std::string key = hmac("AWS4" + keys.secret_key, stamp.substr(0, 8));
  key = hmac(hmac(hmac(key, scope.region), scope.service), "aws4_request");
  return to_hex(hmac(key, text));
}

}  // namespace

void sign(Signable& request, const Keys& keys, const SigningScope& scope) {
  const std::string stamp = stamp_of(scope.time);
  request.headers.emplace_back("X-Amz-Date", stamp);
  if (!keys.session_token.empty())
    request.headers.emplace_back("X-Amz-Security-Token", keys.session_token);
  const CanonicalHeaders headers = canonical_headers(request);
  std::string value(kAlgorithm);
  value += " Credential=" + keys.access_key + "/" + credential_scope(scope, stamp);
  value += ", SignedHeaders=" + headers.names;
  value += ", Signature=" + signature_of(request, headers, keys, scope, stamp);
  request.headers.emplace_back("Authorization", std::move(value));
}

std::string presign(Signable request, const Keys& keys, const SigningScope& scope,
                    std::chrono::seconds lifetime) {
  const std::string stamp = stamp_of(scope.time);
  const CanonicalHeaders headers = canonical_headers(request);
  Pairs& query = request.query;
  query.emplace_back("X-Amz-Algorithm", kAlgorithm);
  query.emplace_back("X-Amz-Credential", keys.access_key + "/" + credential_scope(scope, stamp));
  query.emplace_back("X-Amz-Date", stamp);
  query.emplace_back("X-Amz-Expires", std::to_string(lifetime.count()));
  query.emplace_back("X-Amz-SignedHeaders", headers.names);
  if (!keys.session_token.empty()) query.emplace_back("X-Amz-Security-Token", keys.session_token);
  return encode_pairs(query) +
         "&X-Amz-Signature=" + signature_of(request, headers, keys, scope, stamp);
}

std::string sha256_hex(std::string_view bytes) { return to_hex(digest_of(EVP_sha256(), bytes)); }

std::string md5(std::string_view bytes) { return digest_of(EVP_md5(), bytes); }

std::string encode(std::string_view text) { return percent_encode(text, "-._~"); }

std::string encode_path(std::string_view path) { return percent_encode(path, "-._~/"); }

std::string encode_pairs(const Pairs& pairs) {
  std::string out;
  for (const auto& [name, value] : pairs)
    out.append(out.empty() ? "" : "&").append(encode(name)).append("=").append(encode(value));
  return out;
}

}  // namespace drom::aws
