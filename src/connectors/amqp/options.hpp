// The options of connection factories and endpoints, checked and typed. Load time.
#pragma once

#include "connectors/amqp/peers.hpp"
#include "credentials/layered_login.hpp"
#include "net/amqp/connection.hpp"
#include "spi/checkup.hpp"

namespace drom::jms {

inline constexpr net::TlsNames kTlsNames{
    .ca = "trustStoreLocation", .certificate = "keyStoreLocation", .password = "keyStorePassword"};

// How to reach a broker. The bean drom.amqp is one.
struct Broker : std::enable_shared_from_this<Broker> {
  std::vector<http::Target> targets = {{false, "localhost", 5672}};
  amqp::ConnectOptions connect;  // `container` is the client id
  net::ClientTls tls;            // without a key file, the file of the certificate has the key
  credentials::LayeredLogin secrets;
  std::string queue_prefix;
  std::string topic_prefix;
  size_t prefetch = 1000;
  milliseconds send_timeout{30'000};
  bool local_expiry = true;
  std::optional<PeerTraits> preset;  // nullopt: by the product that the broker names

  // Equal for endpoints that can share a transaction. Holds secrets.
  std::string identity() const;
};

// The numbers are those of the annotation x-opt-jms-msg-type.
enum class MessageType : uint8_t { empty = 0, map = 2, bytes = 3, stream = 4, text = 5 };
std::optional<MessageType> message_type(std::string_view name);

struct MappingOptions {
  std::optional<MessageType> type;  // nullopt: by the body
  bool encode_names = true;
  bool annotations_as_headers = false;
  bool null_body = true;
  bool group_by_key = true;
  bool persistent = true;
  uint8_t priority = 4;
  milliseconds time_to_live{0};
  milliseconds delay{0};
  bool preserve_qos = false;
  bool no_time_to_live = false;
  bool keeps_envelope = true;
  std::optional<std::string> content_encoding;
};

struct ReplyOptions {
  std::optional<Destination> to;
  bool disabled = false;
  bool exclusive = false;
  bool to_same_destination = false;
  bool by_message_id = false;
  bool persistent = true;
  milliseconds timeout{20'000};
  bool names_timeout = false;
};

struct SourceOptions {
  size_t concurrent = 1;
  std::string selector;
  Subscription subscription;
  std::optional<int64_t> priority;
  std::optional<int64_t> deliveries_max;  // nullopt: by the peer; 0: no limit
  milliseconds redelivery_delay{1000};
};

struct EndpointOptions {
  std::string uri;
  Broker broker;
  Destination destination;
  MappingOptions mapping;
  ReplyOptions reply;
  SourceOptions source;
  size_t message_bytes_max = 0;
  bool transacted = false;
  bool joins = true;  // a send takes part in the transactions of its exchange
  bool must_connect = false;
  bool report_message_id = false;
};

ConfigSpec endpoint_spec();
ConfigSpec factory_spec();
ConfigSpec pool_spec();
ComponentInfo ibmmq_component();

// Reads a URL of Qpid JMS, Artemis or ActiveMQ. Errors never quote it, as it can hold a password.
Result<void> read_broker_url(std::string_view url, Broker& out);
// Applies the options that factories and endpoints have in common.
Result<void> read_broker(const Config& config, Broker& out);
Result<EndpointOptions> read_endpoint(const Config& config, BuildContext& context);

std::unique_ptr<Endpoint> make_endpoint(EndpointOptions options, BuildContext& context);
std::unique_ptr<Consumer> make_consumer(const EndpointOptions& options, BuildContext& context);
std::unique_ptr<Producer> make_producer(const EndpointOptions& options, BuildContext& context);
DoctorCheck amqp_check(const Shard& shard, const EndpointOptions& options, EndpointUse use);

}  // namespace drom::jms
