// The login with which an endpoint gets its requests: a password, or a token of OAuth 2.0 client
// credentials. Its stored form is a JSON object of texts. Event loop thread only.
#pragma once

#include <unordered_map>

#include "credentials/oauth.hpp"

namespace drom::webhooks {

// Errors: data.
Result<void> check_login(const Object& login);
// Empty if the login lacks it.
std::string_view login_field(const Object& login, std::string_view name);
// False for a secret, and for an unknown name, which SQL can have written for one.
bool is_plain_login_field(std::string_view name);
// The value of the header Authorization; empty unless it is a basic login.
std::string basic_authorization(const Object& login);

// Keeps the token of each endpoint until it expires or is refused.
class ReceiverTokens {
 public:
  ReceiverTokens(BuildContext& context, std::shared_ptr<http::HttpClient> client)
      : context_(context), client_(std::move(client)) {}

  // `login` has passed check_login(). `rules` is for the host of its tokenUrl.
  Result<credentials::Login> of(int64_t endpoint, const Object& login, http::ClientOptions rules);

 private:
  struct Kept {
    Object fields;
    credentials::Login login;
    SteadyTime used;
  };
  BuildContext& context_;
  std::shared_ptr<http::HttpClient> client_;
  std::unordered_map<int64_t, Kept> kept_;
  SteadyTime forget_at_{};
};

}  // namespace drom::webhooks
