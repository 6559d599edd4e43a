// The validated options of the RabbitMQ bean and endpoints. Plain data; load time.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "credentials/layered_login.hpp"
#include "drom/config/config.hpp"
#include "drom/model/headers.hpp"
#include "drom/spi/build_context.hpp"
#include "machines/verdict.hpp"
#include "net/stream/tls_options.hpp"

namespace drom::rabbitmq {

// So that the structs below can be compared.
inline bool operator==(const Headers& a, const Headers& b) { return std::ranges::equal(a, b); }

struct Address {
  std::string host;
  int port = 0;  // 0: default
  bool operator==(const Address&) const = default;
};

// The last good content of the files. The names of the files decide whether brokers are equal.
struct Certificates {
  net::TlsContext context;  // null: each connection reads the files itself
  bool operator==(const Certificates&) const { return true; }
};

// The connection factory, bound in the registry by the bean drom.rabbitmq.
struct Broker {
  std::vector<Address> addresses;  // tried in this order
  std::string virtual_host = "/";
  std::string username = "guest";
  std::string password = "guest";
  std::string connection_name;
  int heartbeat_s = 30;  // 0: none
  milliseconds connect_timeout{10000};
  bool tls = false;
  bool names_protocol = false;  // the route says whether it wants TLS
  net::ClientTls files;
  bool verify_hostname = true;
  Certificates certificates;
  credentials::LayeredLogin secrets;
  boost::asio::io_context* io = nullptr;  // where `secrets` is asked
  bool operator==(const Broker&) const = default;
};

struct Topology {
  std::string exchange;  // "": the default exchange
  std::string exchange_type = "direct";
  std::vector<std::string> queues;
  std::vector<std::string> routing_keys;
  bool declare_exchange = false;
  bool declare_queues = false;
  bool bind = false;
  bool exchange_durable = true;
  bool exchange_auto_delete = false;
  bool durable = true;  // this and the following: of the queues
  bool auto_delete = false;
  bool exclusive = false;
  Headers queue_arguments;
  Headers exchange_arguments;
  Headers binding_arguments;
  Headers consumer_arguments;  // of the subscriptions
  std::string dead_letter_exchange;
  std::string dead_letter_exchange_type = "direct";
  std::string dead_letter_queue;
  std::string dead_letter_routing_key;
  Headers dead_letter_arguments;  // of that queue
  // False if the queues can end with a connection.
  bool lasts() const { return !exclusive && !auto_delete; }
  bool operator==(const Topology&) const = default;
};

enum class Rejects : uint8_t { by_kind, always, never };

struct ConsumerOptions {
  uint16_t prefetch = 250;
  bool spools = true;  // false: the route has chosen the prefetch, and so its memory
  size_t concurrent = 1;
  bool exclusive = false;  // of the subscription
  Rejects rejects = Rejects::by_kind;
  bool has_dead_letters = false;
  bool counts_deliveries = false;  // known to be a quorum queue
  bool replies = true;
  milliseconds requeue_delay{1000};
  milliseconds consumer_timeout = std::chrono::minutes(30);  // the broker's, as far as is known
  bool must_connect = false;                                 // at the start
};

// Only rejectAndDontRequeue limits the attempts. Otherwise the queue's own limit applies, if any.
RetryRules retry_rules(const ConsumerOptions& options);

enum class Unroutable : uint8_t { fail, park, drop };

// Producers with equal options share a connection.
struct SenderOptions {
  std::string uri;
  Broker broker;
  Topology topology;  // declared at every connect
  bool mandatory = true;
  Unroutable unroutable = Unroutable::fail;
  std::string exchange_type;  // "": ask the broker
  std::string park_queue;     // only when unroutable is park
  size_t window = 1000;
  bool must_connect = false;  // at the start
  bool operator==(const SenderOptions&) const = default;
};

struct ProducerOptions {
  ExpressionPtr routing_key;
  ExpressionPtr message_id;
  ExpressionPtr type;
  ExpressionPtr content_type;
  ExpressionPtr correlation_id;
  ExpressionPtr reply_to;
  ExpressionPtr expiration;
  ExpressionPtr priority;
  ExpressionPtr content_encoding;
  ExpressionPtr app_id;
  ExpressionPtr user_id;
  ExpressionPtr time;
  bool keeps_envelope = true;
  bool names_persistence = false;  // persistent is written
  bool persistent = true;
  bool timestamp = true;
  bool allow_null_body = true;
  milliseconds confirm_timeout{30000};
  milliseconds reply_timeout{30000};
  bool names_reply = false;  // replyTimeout is written
  bool transacted = true;
};

struct EndpointOptions {
  std::string uri;  // without secrets
  Broker broker;
  Topology topology;  // as the consumer declares it
  ConsumerOptions consumer;
  ProducerOptions producer;
  SenderOptions sender;
};

ConfigSpec broker_spec();
ConfigSpec endpoint_spec();
bool has_queue_type(const Topology& topology, std::string_view type);
// The error for consuming from a stream queue, which is unsupported.
Error no_stream(const std::string& uri);
Result<Topology> read_topology(const Config& config);
Result<EndpointOptions> read_endpoint(const Config& config, const Registry& registry);
// Makes the brokers of `options` follow changes of their login and certificates. Errors: config.
Result<void> follow_secrets(EndpointOptions& options, BuildContext& context);
BeanInfo broker_bean();

}  // namespace drom::rabbitmq
