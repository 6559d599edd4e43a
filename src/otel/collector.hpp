// Sends the requests of one signal to a collector, and repeats them as OTLP/HTTP allows. It has its
// own connections, so that it never takes one from a route. Event loop thread only.
#pragma once

#include "net/http/client/client.hpp"
#include "otel/settings.hpp"
#include "rt/lane.hpp"
#include "rt/stop_source.hpp"

namespace drom::otel {

// A collector can accept a request and reject a part of it.
struct Accepted {
  uint64_t rejected = 0;
  std::string reason{};
};

class Collector {
 public:
  Collector(const Shard& shard, Destination destination);

  // Loads the certificates. Errors: config.
  Result<void> prepare() { return client_->prepare(options_); }
  // Waits up to the export timeout. `request` outlives the call. Errors: retryable ones if the
  // collector was not reached in time; all others are refusals.
  async<Result<Accepted>> send(std::string_view request);
  // From here on, nothing waits for a retry.
  void hurry() { stop_.stop(); }
  async<> close() { return client_->stop(); }

  // Is told of each failure that is followed by a retry.
  std::function<void(const Error&)> on_retry = [](const Error&) {};

 private:
  // The head of `request` lacks its last line break.
  async<Result<http::Response>> post(http::WireRequest request, milliseconds limit);
  async<Result<Accepted>> repeat(const http::WireRequest& request);
  Result<Accepted> judge(Result<http::Response> answer);
  std::string quoted(std::string_view said) const;

  Shard shard_;
  Destination destination_;
  std::shared_ptr<http::HttpClient> client_;
  http::ClientOptions options_;
  std::string head_;               // up to the value of Content-Length
  std::unique_ptr<Lane> lane_;     // compresses; made on first use
  credentials::Credential token_;  // the last one sent
  StopSource stop_;
  SteadyTime not_before_{};  // by Retry-After, for all requests
};

}  // namespace drom::otel
