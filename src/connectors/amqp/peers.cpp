#include "connectors/amqp/peers.hpp"

#include <array>
#include <charconv>

#include "net/http/wire/http_text.hpp"

namespace drom::jms {

using amqp::Data;

namespace {

constexpr std::string_view kRabbitQueues = "/queues/";
constexpr std::string_view kRabbitTopics = "/exchanges/amq.topic/";

int major_version(const amqp::Peer& peer) {
  const Data* const version = peer.properties.find("version");
  int out = 0;
  if (version)
    std::from_chars(version->bytes.data(), version->bytes.data() + version->bytes.size(), out);
  return out;
}

// %2F stays, as it meant a slash in the older addresses too.
std::string path_segment(std::string_view name) {
  std::string out;
  while (!name.empty()) {
    const bool slash = name[0] == '/' || name.starts_with("%2F");
    out += slash ? "%2F" : http::encode_query(name.substr(0, 1));
    name.remove_prefix(slash && name[0] == '%' ? 3 : 1);
  }
  return out;
}

}  // namespace

Destination read_destination(std::string_view text, Destination::Kind otherwise) {
  constexpr std::array<std::string_view, 4> kPrefixes = {
      "queue:", "topic:", "temp-queue:", "temp-topic:"};
  for (size_t i = 0; i < kPrefixes.size(); ++i) {
    if (!text.starts_with(kPrefixes[i])) continue;
    text.remove_prefix(kPrefixes[i].size());
    if (text.starts_with("//")) text.remove_prefix(text.starts_with("///") ? 3 : 2);
    return {static_cast<Destination::Kind>(i), std::string(text)};
  }
  return {otherwise, std::string(text)};
}

void subscribe_as_jms(const Subscription& subscription, amqp::LinkOptions& link) {
  link.name = subscription.name;
  link.durable = link.copy = subscription.durable;
  if (!subscription.shared) return;
  link.capabilities.push_back("shared");
  if (subscription.global) link.capabilities.push_back("global");
  if (!subscription.durable)
    link.name += subscription.global ? "|global-volatile1" : "|volatile1";
  else if (subscription.global)
    link.name += "|global";
}

PeerTraits traits_of(const amqp::Peer& peer) {
  PeerTraits out;
  out.delays = peer.offers("DELAYED_DELIVERY");
  out.shared_subscriptions = peer.offers("SHARED-SUBS");
  if (const Data* const prefix = peer.properties.find("queue-prefix"))
    out.queue_prefix = prefix->bytes;
  if (const Data* const prefix = peer.properties.find("topic-prefix"))
    out.topic_prefix = prefix->bytes;
  if (peer.product == "ActiveMQ") {
    out.name = "ActiveMQ Classic";
    out.amqp_types = false;
  }
  if (peer.product == "RabbitMQ") {
    out.name = "RabbitMQ";
    out.modified = out.keeps_rejected = out.transactions = out.selectors = false;
    out.durable_subscriptions = out.temporary_queues = out.one_session = false;
    out.routes = true;
    out.path_addresses = out.checks_queues = major_version(peer) >= 4;
    // In version 3, a bare name would declare a queue that does not survive a restart.
    out.queue_prefix = out.path_addresses ? kRabbitQueues : "/amq/queue/";
    out.topic_prefix = out.path_addresses ? kRabbitTopics : "/topic/";
  }
  return out;
}

std::string address_of(const Destination& destination, const PeerTraits& peer) {
  const std::string& name = destination.name;
  if (destination.verbatim) return name;
  const std::string& prefix =
      destination.kind == Destination::Kind::topic ? peer.topic_prefix : peer.queue_prefix;
  const bool whole = name.starts_with(prefix) || (prefix.starts_with('/') && name.starts_with('/'));
  if (whole) return name;
  const bool escapes = peer.path_addresses && (prefix == kRabbitQueues || prefix == kRabbitTopics);
  return prefix + (escapes ? path_segment(name) : name);
}

amqp::LinkOptions link_to(const Destination& destination, amqp::Role role, const PeerTraits& peer) {
  constexpr std::array<const char*, 4> kCapabilities = {"queue", "topic", "temporary-queue",
                                                        "temporary-topic"};
  amqp::LinkOptions out;
  out.role = role;
  out.address = address_of(destination, peer);
  out.dynamic = destination.name.empty();
  if (peer.names_links && !out.dynamic) {
    out.name = out.address;
    // Under another name, the link would be one to another topic.
    out.name_in_use = destination.kind == Destination::Kind::topic ? amqp::NameInUse::refused
                                                                   : amqp::NameInUse::replaced;
  }
  out.own_session = !peer.one_session;
  out.rejects_when_full = peer.routes && role == amqp::Role::sender;
  out.releases_unrouted = out.rejects_when_full && destination.kind == Destination::Kind::topic;
  // Without the capability, Artemis makes a topic, which drops messages while nobody subscribes.
  out.capabilities = {kCapabilities[static_cast<size_t>(destination.kind)]};
  out.outcomes = {"amqp:accepted:list"};
  if (peer.rejected) out.outcomes.push_back("amqp:rejected:list");
  if (peer.released) out.outcomes.push_back("amqp:released:list");
  if (peer.modified) out.outcomes.push_back("amqp:modified:list");
  return out;
}

void select(const std::string& selector, amqp::LinkOptions& link) {
  constexpr int64_t kSelectorFilter = 0x0000468C00000004;  // apache.org:selector-filter:string
  link.filter.add(Data::symbol("jms-selector"),
                  Data::described(kSelectorFilter, Data::string(selector)));
}

Error lacks(const PeerTraits& peer, const std::string& feature, std::string hint) {
  return {ErrorKind::denied, peer.name + " has no " + feature + " over AMQP 1.0", std::move(hint)};
}

Error lacks_transactions(const PeerTraits& peer) {
  return lacks(peer, "transactions",
               "leave out transacted=true, and drop duplicates with an inbox");
}

}  // namespace drom::jms
