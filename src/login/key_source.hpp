// The public keys of an identity provider (JWKS): fetched on demand, one fetch at a time, and at
// most once per `interval` whatever callers send. Event loop thread only.
#pragma once

#include <functional>

#include "login/keys.hpp"
#include "net/http/client/client.hpp"
#include "net/http/wire/url.hpp"
#include "rt/task_group.hpp"

namespace drom::login {

struct KeySourceOptions {
  http::Url url;
  std::string issuer;  // not empty: `url` is that of its OpenID configuration, which names the keys
  http::ClientOptions client;
  milliseconds refresh{0};    // keys of this age are used only during an outage
  milliseconds max_stale{0};  // and for this much longer
  milliseconds interval{0};   // from the end of a fetch to the next
  milliseconds timeout{0};
};

class KeySource {
 public:
  KeySource(KeySourceOptions options, std::string name, BuildContext& context);

  // Call before keys(): renews keys that are nearly due. True if the caller should wait for that.
  bool renew();
  const std::vector<Key>& keys() const { return keys_; }
  // Starts a fetch if the interval allows it. True if one is running.
  bool refetch();
  // True if the last fetch has failed, so the provider can have keys that are not known here.
  bool failed() const { return failed_; }
  // Calls `then` at the end of the running fetch.
  void after_fetch(std::function<void()> then) { waiting_.push_back(std::move(then)); }
  async<> stop();

 private:
  async<> run_fetch();
  async<Result<std::vector<Key>>> fetch();
  async<Result<std::string>> get(const http::Url& url, SteadyTime deadline);
  void end_fetch(bool failed);

  KeySourceOptions options_;
  std::string name_;
  std::shared_ptr<http::HttpClient> client_;
  Clock& clock_;
  Log& log_;
  std::vector<Key> keys_;
  SteadyTime fetched_at_{};
  std::optional<SteadyTime> tried_at_;
  bool fetching_ = false;
  bool failed_ = false;
  bool stopped_ = false;
  std::vector<std::function<void()>> waiting_;
  TaskGroup tasks_;
};

}  // namespace drom::login
