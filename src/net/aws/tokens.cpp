#include "net/aws/tokens.hpp"

#include <algorithm>

#include "base/base64.hpp"
#include "base/text.hpp"

namespace drom::aws {

std::string rds_token(const Keys& keys, std::string_view region, std::string_view host,
                      uint16_t port, std::string_view user, WallTime now) {
  const std::string place = ascii_lower(host) + ":" + std::to_string(port);
  const std::string no_body = sha256_hex("");
  const Pairs query{{"Action", "connect"}, {"DBUser", std::string(user)}};
  return place + "/?" +
         presign({"GET", place, "/", query, {}, no_body}, keys, {"rds-db", region, now},
                 kTokenLifetime);
}

std::string msk_token(const Keys& keys, std::string_view region, WallTime now) {
  // Nothing is sent to this host. The signers of AWS use it in all partitions.
  // lint: allow(plugin-name) a host of AWS
  const std::string host = "kafka." + std::string(region) + ".amazonaws.com";
  const std::string no_body = sha256_hex("");
  const Pairs query{{"Action", "kafka-cluster:Connect"}};
  const std::string signed_query = presign({"GET", host, "/", query, {}, no_body}, keys,
                                           {"kafka-cluster", region, now}, kTokenLifetime);
  std::string out =
      encode_base64("https://" + host + "/?" + signed_query + "&User-Agent=dromedary");
  std::ranges::replace(out, '+', '-');
  std::ranges::replace(out, '/', '_');
  std::erase(out, '=');
  return out;
}

}  // namespace drom::aws
