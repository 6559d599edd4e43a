// Requests to the JetStream API, which is JSON over plain NATS. The library's own JetStream calls
// block, one thread for each. Event loop thread only; the caller keeps the arguments alive.
#pragma once

#include "connectors/nats/client.hpp"

namespace drom::nats {

// Error::type of a stream or consumer that does not exist.
inline constexpr std::string_view kNotFound = "not_found";

// Sets the failure of a publish that the stream has refused, or that has found none. True if the
// stream has dropped it as a duplicate.
bool read_confirmation(Call& call);

// Returns the name of the stream that stores `subject`.
async<Result<std::string>> find_stream(Client& client, std::string subject);
async<bool> has_stream(Client& client, std::string name);
// Creates a missing stream. An existing one is never changed.
async<Result<void>> ensure_stream(Client& client, std::string name,
                                  std::vector<std::string> subjects);

struct ConsumerInfo {
  int64_t delivered = 0;       // the highest sequence that any process has got
  int64_t serial = 0;          // of the last delivery
  int64_t floor = 0;           // all up to this sequence are acknowledged
  int64_t unacknowledged = 0;  // delivered ones
  int64_t undelivered = 0;
  int64_t pulls = 0;  // that wait
  milliseconds ack_wait{};
  int64_t batch_max = 0;       // of a pull; 0: no limit
  milliseconds expires_max{};  // the same
  std::string created;
  bool clustered = false;
  std::string leader;  // empty: none, or no cluster
};

// Fails as denied for a consumer whose settings would lose messages.
async<Result<ConsumerInfo>> consumer_info(Client& client, const Options& options,
                                          std::string stream);
async<Result<void>> create_consumer(Client& client, const Options& options, std::string stream);

}  // namespace drom::nats
