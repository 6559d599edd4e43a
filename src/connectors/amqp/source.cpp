#include "connectors/amqp/source.hpp"

#include "net/amqp/requests.hpp"
#include "net/http/wire/http_text.hpp"

namespace drom::jms {
namespace {

using amqp::Data;

constexpr std::string_view kExchanges = "/exchanges/";
constexpr int64_t kUnusedQueueLifeMs = 60'000;

// RabbitMQ's HTTP over AMQP: the subject is the method, and that of the reply is the status.
async<Result<void>> manage(std::shared_ptr<amqp::Requests> node, const char* method,
                           std::string path, Data body, milliseconds timeout) {
  amqp::WireMessage request;
  request.subject = method;
  request.to = std::move(path);
  request.body.push_back(std::move(body));
  const Result<amqp::WireMessage> reply = co_await node->call(std::move(request), timeout);
  if (!reply) co_return reply.error();
  if (reply->subject.starts_with('2')) co_return Result<void>();
  const amqp::Condition why{"", reply->body.empty() ? "" : reply->body[0].bytes, {}};
  co_return amqp::to_error(
      why, "RabbitMQ refused the queue of the subscription",
      reply->subject.starts_with('4') ? ErrorKind::denied : ErrorKind::transient);
}

// RabbitMQ 4 delivers only from queues. This binds one to "EXCHANGE/KEY" and returns its address.
// The queue ends with its consumer.
async<Result<std::string>> bind_own_queue(Shard shard, std::shared_ptr<amqp::Connection> connection,
                                          std::string binding) {
  const size_t slash = std::min(binding.find('/'), binding.size());
  const auto part = [](const std::string& text) {
    return Data::string(http::unescape(text, false).value_or(text));
  };
  const std::string name = "drom.subscription." + shard.rng.uuid();
  amqp::LinkOptions link;
  link.name = name;
  link.address = "/management";
  link.local_address = "$me";
  link.settle_mode = amqp::SettleMode::presettled;
  link.properties.add(Data::symbol("paired"), Data::boolean(true));
  const auto node = co_await amqp::Requests::attach(shard, connection, link, link);
  if (!node) co_return node.error();

  Data arguments;
  arguments.add(Data::string("x-expires"), Data::of(amqp::Type::int64, kUnusedQueueLifeMs));
  Data queue;
  queue.add(Data::string("durable"), Data::boolean(false))
      .add(Data::string("exclusive"), Data::boolean(true))
      .add(Data::string("auto_delete"), Data::boolean(true))
      .add(Data::string("arguments"), std::move(arguments));
  const std::string address = "/queues/" + name;
  const Result<void> declared = co_await manage(*node, "PUT", address, queue, link.timeout);
  if (!declared) co_return declared.error();

  Data bound;
  bound.add(Data::string("source"), part(binding.substr(0, slash)))
      .add(Data::string("destination_queue"), Data::string(name))
      .add(Data::string("binding_key"), part(binding.erase(0, slash + 1)))
      .add(Data::string("arguments"), Data::of(amqp::Type::map, 0));
  const std::string bindings = "/bindings";
  const Result<void> done = co_await manage(*node, "POST", bindings, bound, link.timeout);
  if (!done) co_return done.error();
  co_return address;
}

async<Result<LinkPtr>> attach_to_exchange(Shard shard, std::shared_ptr<amqp::Connection> connection,
                                          amqp::LinkOptions link) {
  const std::string binding = link.address.substr(kExchanges.size());
  Result<std::string> queue = co_await bind_own_queue(shard, connection, binding);
  if (!queue && queue.error().retryable()) co_return queue.error();
  // Where the broker permits the older addresses, it makes a queue that needs other rights.
  link.address = queue ? *queue : "/exchange/" + http::unescape(binding, false).value_or(binding);
  Result<LinkPtr> out = co_await connection->attach(link);
  if (out || queue) co_return out;
  queue.error().hint = "check the exchange, and the user's rights on queues drom.subscription.*";
  co_return queue.error();
}

}  // namespace

Result<void> check_features(const EndpointOptions& options, const PeerTraits& peer) {
  const SourceOptions& source = options.source;
  if (options.transacted && !peer.transactions) return lacks_transactions(peer);
  if (!source.selector.empty() && !peer.selectors)
    return lacks(peer, "selectors", "use the step `filter`");
  if (source.subscription.shared && !peer.shared_subscriptions)
    return lacks(peer, "shared subscriptions",
                 "consume a queue that the broker feeds from the topic");
  if (source.subscription.durable && !peer.durable_subscriptions)
    return lacks(peer, "durable subscriptions", "consume a queue that is bound to the topic");
  return {};
}

async<Result<LinkPtr>> attach_source(Shard shard, std::shared_ptr<Session> session,
                                     const EndpointOptions& options,
                                     std::function<void()> on_change) {
  const PeerTraits& peer = session->peer();
  if (Result<void> able = check_features(options, peer); !able) co_return able.error();
  if (options.transacted) {
    const Result<void> prepared = co_await session->prepare_transactions();
    if (!prepared) co_return prepared.error();
  }
  const Result<Destination> from = co_await session->resolve(options.destination);
  if (!from) co_return from.error();
  const SourceOptions& source = options.source;
  amqp::LinkOptions wanted = link_to(*from, amqp::Role::receiver, peer);
  if (from->kind == Destination::Kind::topic) peer.subscribe(source.subscription, wanted);
  if (!source.selector.empty()) select(source.selector, wanted);
  if (source.priority)
    wanted.properties.add(Data::symbol("priority"), Data::of(amqp::Type::int32, *source.priority));
  wanted.message_bytes_max = options.message_bytes_max;
  wanted.on_change = std::move(on_change);
  async<Result<LinkPtr>> attaching = peer.path_addresses && wanted.address.starts_with(kExchanges)
                                         ? attach_to_exchange(shard, session->connection(), wanted)
                                         : session->connection()->attach(wanted);
  Result<LinkPtr> link = co_await std::move(attaching);
  // A peer lists the filters that it applies.
  if (link && !source.selector.empty() && (*link)->remote().filter.items.empty())
    co_return lacks(peer, "selectors", "use the step `filter`");
  co_return link;
}

WallTime expiry_of(const amqp::WireMessage& message, WallTime arrived, const PeerTraits& peer) {
  if (message.expiry_time <= 0)
    return message.ttl_ms == 0 ? WallTime::max() : arrived + milliseconds(message.ttl_ms);
  if (message.expiry_time > amqp::kYear9999EndUs / 1000) return WallTime::max();
  const WallTime out{milliseconds(message.expiry_time)};
  // A peer without `modified` cannot judge by its own clock, and the message would be gone. One that
  // comes too late already can be a dead letter, or the clocks differ.
  return peer.modified || out > arrived ? out : WallTime::max();
}

amqp::State outcome_of_expired(const PeerTraits& peer) {
  using Kind = amqp::State::Kind;
  if (peer.modified) return {.kind = Kind::modified, .failed = true, .undeliverable = true};
  if (peer.rejected) return {.kind = Kind::rejected, .condition = {"drom:expired", "expired", {}}};
  return {};
}

}  // namespace drom::jms
