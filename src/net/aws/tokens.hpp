// The logins of RDS and MSK, which are presigned URLs. They are computed locally. Pure functions;
// any thread.
#pragma once

#include <cstdint>

#include "net/aws/signer.hpp"

namespace drom::aws {

inline constexpr std::chrono::seconds kTokenLifetime{900};

// The password of `user` at a PostgreSQL or MySQL instance.
std::string rds_token(const Keys& keys, std::string_view region, std::string_view host,
                      uint16_t port, std::string_view user, WallTime now);
// The token for Kafka's OAUTHBEARER.
std::string msk_token(const Keys& keys, std::string_view region, WallTime now);

}  // namespace drom::aws
