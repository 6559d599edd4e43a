// The blocking half of the credential chain: decides where the keys come from, reads the files and
// runs `credential_process`. What needs HTTP is left to chain.hpp. Runs on a lane.
#pragma once

#include <vector>

#include "credentials/source.hpp"
#include "net/aws/environment.hpp"
#include "net/http/wire/url.hpp"

namespace drom::aws {

inline constexpr const char* kNoKeysHint =
    "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY or AWS_PROFILE, or give the workload a role";

struct Role {
  std::string arn;
  std::string session_name = {};
  std::string external_id = {};
  std::string seconds = {};
};

struct Recipe {
  enum class Start : uint8_t { keys, web_identity, container, instance };
  Start start = Start::keys;
  credentials::Credential keys = {};
  http::Url url = {};      // of the container endpoint or the instance metadata
  std::string token = {};  // secret: the web identity, or the container's Authorization
  // Assumed in order. A web identity is exchanged for the first.
  std::vector<Role> roles = {};
  bool of_profile = false;
};

// In the order of the SDK for Java, which Camel uses: variables, web identity, profile, container,
// instance. A source that is configured but broken is an error, since the next one would be
// another identity. Errors: denied.
Result<Recipe> default_recipe(const Table& variables);
Result<Recipe> profile_recipe(const Table& variables, const std::string& name);

// The JSON of `credential_process`, the container endpoint and the instance metadata. Errors:
// denied; they do not quote it.
Result<credentials::Credential> parse_keys(std::string_view json, const std::string& origin);

}  // namespace drom::aws
