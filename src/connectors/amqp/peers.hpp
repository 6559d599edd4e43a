// What brokers differ in, and how a queue, a topic or a subscription is asked for. Pure functions.
#pragma once

#include "net/amqp/connection.hpp"

namespace drom::jms {

struct Destination {
  // The numbers are those of the annotation x-opt-jms-dest.
  enum class Kind : uint8_t { queue, topic, temporary_queue, temporary_topic };
  Kind kind = Kind::queue;
  std::string name;
  bool verbatim = false;  // `name` is an address of the broker
};

// Reads "orders", "queue:orders" or "topic://prices".
Destination read_destination(std::string_view text, Destination::Kind otherwise);

struct Subscription {
  std::string name;  // empty: none
  bool durable = false;
  bool shared = false;
  bool global = false;  // there is no client id
};

// Names the link and describes its source as Qpid JMS does.
void subscribe_as_jms(const Subscription& subscription, amqp::LinkOptions& link);

// A failed message that the peer cannot take back is retried by the consumer. Message ids are always
// strings.
struct PeerTraits {
  std::string name = "the broker";
  bool released = true;
  bool modified = true;
  bool rejected = true;
  bool keeps_rejected = true;  // has dead letters by default
  bool transactions = true;
  bool selectors = true;
  bool durable_subscriptions = true;
  bool shared_subscriptions = true;
  bool delays = true;
  bool temporary_queues = true;
  bool annotations = true;
  bool keeps_annotations = true;
  bool typed_ids = true;        // a correlation id can be a uuid or a number
  bool amqp_types = true;       // false: a property has one of the types of JMS
  bool one_session = true;      // false: each link has its own, because errors end the session
  bool checks_queues = true;    // false: accepts messages for a queue that does not exist
  bool names_links = false;     // expects the address as the name of a link
  bool routes = false;          // rejects if a queue is full, and releases what reaches no queue
  bool path_addresses = false;  // /queues/NAME and /exchanges/NAME/KEY, with percent escapes
  size_t native_id_bytes = 0;   // other clients see a correlation id as binary of this size
  std::string queue_prefix{};
  std::string topic_prefix{};
  // Called for each source on a topic.
  void (*subscribe)(const Subscription&, amqp::LinkOptions&) = subscribe_as_jms;
};

PeerTraits traits_of(const amqp::Peer& peer);

std::string address_of(const Destination& destination, const PeerTraits& peer);
amqp::LinkOptions link_to(const Destination& destination, amqp::Role role, const PeerTraits& peer);
void select(const std::string& selector, amqp::LinkOptions& link);

// The error for a feature that the peer lacks.
Error lacks(const PeerTraits& peer, const std::string& feature, std::string hint);
Error lacks_transactions(const PeerTraits& peer);

}  // namespace drom::jms
