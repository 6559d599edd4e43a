// The options of a `nats:` endpoint, and the parts that are made from them. Event loop thread only.
#pragma once

#include "broker/source.hpp"
#include "credentials/login.hpp"
#include "net/stream/tls_options.hpp"

namespace drom::nats {

struct Address {
  std::string place() const { return host + ":" + std::to_string(port); }

  std::string host;  // IPv6 in brackets
  uint16_t port = 4222;
};

// Plain data, so a copy can go to any thread.
struct ServerSettings {
  std::vector<Address> addresses;
  bool shuffles = true;
  bool secure = false;
  bool names_protocol = false;  // the route says whether it wants TLS
  net::ClientTls tls;
  std::string credentials_file;
  std::string nkey;
  std::string seed_file;
  milliseconds connect_timeout{};
  milliseconds timeout{};  // of a request
  bool names_timeout = false;
  milliseconds ping_interval{};
  int pings_max = 0;
  bool user_in_url = false;
  bool secret_in_url = false;

  // Percent-decodes what comes from a URL.
  credentials::Credential decoded(credentials::Credential login) const;
};

struct Server : ServerSettings {
  std::string name() const;  // the addresses
  // Equal for endpoints that can share a connection. It can hold a secret.
  std::string id() const;

  credentials::Login login;  // a secret without a user is a token
  // The address that the next connection tries last. The copies share it.
  std::shared_ptr<std::optional<size_t>> avoided = std::make_shared<std::optional<size_t>>();
};

struct Options {
  std::string uri;
  std::string route;
  Server server;
  std::string subject;
  bool jetstream = false;
  std::string stream;  // empty: the one that has the subject
  std::vector<std::string> stream_subjects;

  bool transacted = true;
  bool deduplicates = true;
  bool keeps_envelope = true;
  std::string reply_subject;
  ExpressionPtr key;
  ExpressionPtr id;

  broker::SourceOptions source;
  std::string group;  // the queue group, or the durable consumer
  bool replies = true;
  bool from_start = true;
  std::string key_field;
  std::string dead_letter_subject;
  milliseconds ack_wait{};
  milliseconds pull_timeout{};
};

ConfigSpec endpoint_spec();
// Errors: config.
Result<Options> read_options(const Config& config, BuildContext& context);
Result<void> check_target(const Options& options, const Config& config);
Result<void> check_source(const Options& options, const Config& config);

Result<std::unique_ptr<Producer>> make_publisher(const Options& options, BuildContext& context);
std::unique_ptr<Consumer> make_stream_source(const Options& options, BuildContext& context);
std::unique_ptr<Consumer> make_subscriber(const Options& options, BuildContext& context);

}  // namespace drom::nats
