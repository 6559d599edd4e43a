// OAuth 2.0 client credentials (RFC 6749, 4.4): gets a token, keeps it until shortly before it
// expires, and fetches one at a time however many exchanges wait for it. Endpoints with the same
// client and scope share a token. Event loop thread only.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "net/http/client/client.hpp"
#include "rt/wait_list.hpp"

namespace drom::http {

struct OAuthOptions {
  ClientOptions client;  // of the token endpoint
  std::string path;
  std::string client_id;
  std::string client_secret;  // secret
  std::string scope;
  std::string resource;
  bool secret_in_body = false;                    // else Basic authentication
  milliseconds lifetime = std::chrono::hours(1);  // used if the response specifies none
  milliseconds margin = std::chrono::seconds(5);  // before the expiry
  std::string uri;                                // without secrets, for messages
};

class TokenSource {
 public:
  TokenSource(std::shared_ptr<HttpClient> client, OAuthOptions options);

  // Errors: denied (wrong credentials), transient, timeout, not_connected. An error is cached for a
  // second, so that many exchanges do not flood the token endpoint.
  async<Result<std::string>> token(milliseconds budget);
  // Reports a 401 for this token. True if the next token() returns a different one.
  bool refused(std::string_view token);

 private:
  async<Result<std::string>> fetch(milliseconds budget);
  Result<std::string> read(const Response& response);

  std::shared_ptr<HttpClient> client_;
  OAuthOptions options_;
  std::string token_;
  SteadyTime expires_{};
  SteadyTime replaced_{};  // when a refused token was replaced for the last time
  bool ever_replaced_ = false;
  bool fetching_ = false;
  WaitList fetched_;
  std::optional<Error> failure_;
  SteadyTime failed_until_{};
};

// An engine's token sources, keyed by token request. Unused sources are dropped.
class TokenSources {
 public:
  // `options.client` must be prepared.
  std::shared_ptr<TokenSource> get(HttpClient& client, const OAuthOptions& options);

 private:
  std::map<std::vector<std::string>, std::weak_ptr<TokenSource>> by_request_;
};

}  // namespace drom::http
