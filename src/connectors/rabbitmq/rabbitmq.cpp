// rabbitmq: (also spring-rabbitmq:) and the bean drom.rabbitmq: AMQP 0-9-1 by librabbitmq.
#include "connectors/rabbitmq/ends.hpp"
#include "drom/spi/build_context.hpp"
#include "spi/capabilities.hpp"
#include "spi/load/usage_rules.hpp"
#include "spi/placement.hpp"
#include "spi/span_names.hpp"
#include "spi/traits.hpp"
#include "spi/with_call_ids.hpp"

namespace drom {
namespace {

class RabbitEndpoint final : public Endpoint, public Examined, public EndpointSpans {
 public:
  RabbitEndpoint(rabbitmq::EndpointOptions options, std::string routing_key, BuildContext& context)
      : options_(std::move(options)), routing_key_(std::move(routing_key)), context_(context) {}

  std::string uri() const override { return options_.uri; }
  std::string source() const override {
    std::string out = options_.uri;
    for (const std::string& queue : options_.topology.queues) out += ":" + queue;
    return out;
  }
  DeliverySemantics semantics() const {
    const rabbitmq::Topology& topology = options_.topology;
    DeliverySemantics out{.channel = uri(), .id_header = "rabbitmq.messageId"};
    out.id = options_.producer.message_id;
    if (topology.exchange_type != "fanout" &&
        routing_key_.find_first_of("$*#") == std::string::npos)
      out.subjects = topology.routing_keys;
    if (topology.exchange.empty() && !topology.queues.empty()) out.subjects = topology.queues;
    out.headers = {{"rabbitmq.exchange", topology.exchange}};
    if (!out.subjects.empty()) out.headers.emplace_back("rabbitmq.routingKey", out.subjects[0]);
    return out;
  }
  EndpointTraits traits() const override {
    return {.stable_name = source(), .semantics = semantics()};
  }
  SpanFacts fixed_facts(SpanLevel level) const override {
    const rabbitmq::Topology& topology = options_.topology;
    const bool source = level == SpanLevel::route;
    const bool queue = source && topology.queues.size() == 1 && !topology.queues[0].empty();
    const std::string& name = queue ? topology.queues[0] : topology.exchange;
    SpanFacts out = messaging::facts(level, {"rabbitmq", name.empty() ? "amq.default" : name});
    const bool constant = !routing_key_.empty() && routing_key_.find("${") == std::string::npos;
    if (!source && constant) out.attributes.set(messaging::kRoutingKey, routing_key_);
    return out;
  }
  void note(SpanLevel level, const Exchange& exchange, SpanNotes& notes) const override {
    if (level != SpanLevel::route) return;
    notes.header(messaging::kMessageId, exchange, "rabbitmq.messageId");
    notes.header(messaging::kRoutingKey, exchange, "rabbitmq.routingKey");
  }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    if (options_.topology.queues.empty())
      return Error(ErrorKind::config, "'" + uri() + "' as a source needs queues",
                   "write queues=NAME, several separated by commas; only a source that declares "
                   "and binds may have one of its own");
    if (rabbitmq::has_queue_type(options_.topology, "stream") ||
        options_.topology.consumer_arguments.find("x-stream-offset"))
      return rabbitmq::no_stream(uri());
    place_member();
    return rabbitmq::make_consumer(options_, context_);
  }
  DoctorCheck check(EndpointUse use) override {
    return rabbitmq::rabbitmq_check(context_.io(), options_, use);
  }
  Result<std::unique_ptr<Producer>> make_producer() override {
    return with_call_ids(rabbitmq::make_producer(options_, context_), context_, {.endpoint = uri()},
                         options_.producer.content_type ? TypeOf::nothing : TypeOf::body);
  }

 private:
  // The shards compete for the messages of a queue, as processes do.
  void place_member() const {
    Placement& placement = Placement::of(context_);
    const rabbitmq::Topology& topology = options_.topology;
    placement.shares_source();
    if (options_.consumer.exclusive || topology.exclusive || topology.auto_delete ||
        std::ranges::count(topology.queues, "") > 0 ||
        topology.queue_arguments.find("x-single-active-consumer"))
      placement.pin("a queue for one consumer");
    placement.limit(options_.consumer.concurrent,
                    "concurrentConsumers=" + std::to_string(options_.consumer.concurrent));
  }

  rabbitmq::EndpointOptions options_;
  std::string routing_key_;  // as written
  BuildContext& context_;
};

Result<std::unique_ptr<Endpoint>> make_rabbitmq(const Config& config, BuildContext& context) {
  Result<rabbitmq::EndpointOptions> options = rabbitmq::read_endpoint(config, context.registry());
  if (!options) return options.error();
  if (Result<void> read = rabbitmq::follow_secrets(*options, context); !read) return read.error();
  return std::unique_ptr<Endpoint>(
      std::make_unique<RabbitEndpoint>(std::move(*options), config.text("routingKey"), context));
}

}  // namespace

void register_rabbitmq_connector(Registry& registry) {
  add_usage_rules(registry, "rabbitmq",
                  {.needs = {{OptionSide::target,
                              {"queues", "deadLetterExchange", "deadLetterQueue"},
                              {"autoDeclareProducer=true"}},
                             {OptionSide::target, {"parkQueue"}, {"unroutable=park"}}}});
  registry.add(rabbitmq::broker_bean());
  ComponentInfo info{"rabbitmq", rabbitmq::endpoint_spec, make_rabbitmq};
  // Each exchange has a connection of its own, and several can be bound to one queue.
  info.pipelining = [](std::string_view query) {
    return Pipelining{.ordered_options = query.find("queues=") == query.npos};
  };
  info.message_id_headers = {"rabbitmq.messageId"};
  info.cure = {.id_option = "messageId", .risky_options = {"concurrentConsumers"}};
  info.aliases = {"spring-rabbitmq"};
  constexpr const char* kInstead =
      "write routingKey, messageId, priority and so on at the endpoint; choose the exchange at the "
      "step: `toD: rabbitmq:${header.exchange}`";
  info.steering = {
      {"rabbitmq.", kInstead}, {"CamelRabbitmq", kInstead}, {"CamelSpringRabbitmq", kInstead}};
  info.attempts = {"rabbitmq.deliveryCount"};
  registry.add(std::move(info));
  registry.allow_copies(PartKind::component, "rabbitmq");
  registry.allow_copies(PartKind::bean_type, "drom.rabbitmq");
}

}  // namespace drom
