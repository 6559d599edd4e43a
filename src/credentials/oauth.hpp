// OAuth 2.0 client credentials (RFC 6749, 4.4), with a client secret or a signed assertion (RFC
// 7523). Event loop thread only.
#pragma once

#include <memory>
#include <string>

#include "credentials/login.hpp"
#include "net/http/client/client.hpp"

namespace drom::credentials {

struct OAuthOptions {
  http::ClientOptions client;  // of the token endpoint
  std::string path;
  std::string uri;             // without secrets, for messages
  Login login;                 // the client's id and secret
  std::string assertion_file;  // read for each token, in place of the secret
  std::string scope;
  bool scope_of_target = false;  // without `scope`, Target::azure_scope is asked for
  std::string resource;
  std::string audience;
  bool secret_in_body = false;                    // else Basic authentication
  milliseconds lifetime = std::chrono::hours(1);  // used if the response specifies none
  std::optional<milliseconds> margin;             // before the expiry; nullopt: the source's
  std::string hint = "check oauth2ClientId, oauth2ClientSecret and oauth2Scope";
};

// Sets target, path and uri from the URL of the token endpoint. Errors: config.
Result<void> set_token_endpoint(const std::string& url, OAuthOptions& options);

// Without `client` it uses that of the engine.
std::shared_ptr<Provider> make_oauth_provider(OAuthOptions options, BuildContext& context,
                                              std::shared_ptr<http::HttpClient> client = nullptr);

// For a connector with OAuth options of its own. Equal options share a token.
Login oauth_login(const OAuthOptions& options, BuildContext& context);

}  // namespace drom::credentials
