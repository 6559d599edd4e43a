// The provider of AWS keys: follows a Recipe over HTTP, to the container endpoint, the instance
// metadata (IMDSv2) and STS. Event loop thread only.
#pragma once

#include "credentials/login.hpp"
#include "net/aws/options.hpp"
#include "net/aws/recipe.hpp"

namespace drom::aws {

struct ChainOptions {
  Table variables;
  std::string profile;                        // not empty: only this profile gives keys
  std::optional<credentials::Login> written;  // in place of the search
  std::optional<Role> role;                   // assumed last
  Result<Settings> sts = Settings();          // an error counts only if a role is assumed
};

std::shared_ptr<credentials::Provider> make_chain(ChainOptions options, BuildContext& context);
credentials::Login cached_keys(std::shared_ptr<credentials::Provider> chain, BuildContext& context);
std::shared_ptr<KeySource> key_source_of(credentials::Login login);

inline Keys keys_of(const credentials::Credential& credential) {
  return {credential.user, credential.secret, credential.session_token};
}

}  // namespace drom::aws
