#include "connectors/amqp/options.hpp"
#include "spi/capabilities.hpp"
#include "spi/load/usage_rules.hpp"
#include "spi/span_names.hpp"
#include "spi/steering.hpp"
#include "spi/step_support.hpp"
#include "spi/traits.hpp"
#include "spi/with_call_ids.hpp"

namespace drom {
namespace jms {
namespace {

class AmqpEndpoint final : public Endpoint, public Examined, public EndpointSpans {
 public:
  AmqpEndpoint(EndpointOptions options, BuildContext& context)
      : options_(std::move(options)), context_(context) {}

  std::string uri() const override { return options_.uri; }
  std::string stable_name() const {
    const Subscription& subscription = options_.source.subscription;
    if (subscription.name.empty()) return uri();
    const std::string client = subscription.global ? "" : options_.broker.connect.container + "|";
    return uri() + "?subscription=" + client + subscription.name;
  }
  DeliverySemantics semantics() const {
    const bool kept = options_.destination.kind != Destination::Kind::topic ||
                      options_.source.subscription.durable;
    return {
        .source = kept ? DeliverySemantics::Source::redelivers : DeliverySemantics::Source::forgets,
        .in_order = true,
        .begins_transaction = options_.transacted,
        .joins_transaction = options_.joins,
        .channel = uri(),
        .id_header = "JMSMessageID",
        .key_header = "JMSXGroupID"};
  }
  EndpointTraits traits() const override {
    return {.stable_name = stable_name(), .semantics = semantics()};
  }
  SpanFacts fixed_facts(SpanLevel level) const override {
    return messaging::facts(level, {.system = "jms",
                                    .name = options_.destination.name,
                                    .subscription = options_.source.subscription.name});
  }
  void note(SpanLevel level, const Exchange& exchange, SpanNotes& notes) const override {
    if (level == SpanLevel::route) notes.header(messaging::kMessageId, exchange, "JMSMessageID");
  }

  Result<std::unique_ptr<Consumer>> make_consumer() override {
    const Subscription& subscription = options_.source.subscription;
    const auto needs = [this](const std::string& what, const char* hint) {
      return Error(ErrorKind::config, "the subscription to '" + uri() + "' needs " + what, hint);
    };
    if (subscription.durable || subscription.shared) {
      if (options_.destination.kind != Destination::Kind::topic)
        return needs("a topic", "write topic:NAME; a queue is durable and shared by itself");
      if (subscription.name.empty() || subscription.name.contains('|'))
        return needs("a name without |", "set subscriptionName");
      if (!subscription.shared && subscription.global)
        return needs("a client id", "set clientId, or subscriptionShared=true");
    }
    return jms::make_consumer(options_, context_);
  }

  DoctorCheck check(EndpointUse use) override {
    return amqp_check(context_.shard(), options_, use);
  }

  Result<std::unique_ptr<Producer>> make_producer() override {
    const Result<void> plain = refuse_steering(
        context_, {"CamelJmsDestination",
                   "choose the destination at the step: `toD: jms:queue:${header.queue}`"});
    if (!plain) return plain.error();
    return with_call_ids(jms::make_producer(options_, context_), context_,
                         {.endpoint = uri(), .id_header = "JMSMessageID"});
  }

 private:
  EndpointOptions options_;
  BuildContext& context_;
};

Result<std::unique_ptr<Endpoint>> make_amqp(const Config& config, BuildContext& context) {
  Result<EndpointOptions> options = read_endpoint(config, context);
  if (!options) return options.error();
  return make_endpoint(std::move(*options), context);
}

Result<void> make_factory(const std::string& name, const Config& config, BuildContext& context) {
  auto broker = std::make_shared<Broker>();
  broker->connect.user = config.text("user");
  Result<void> read;
  if (config.has("remoteURI")) read = read_broker_url(config.text("remoteURI"), *broker);
  if (read) read = read_broker(config, *broker);
  if (read) context.registry().bind(name, std::move(broker));
  return read;
}

Result<void> make_pool(const std::string& name, const Config& config, BuildContext& context) {
  const char* const which =
      config.has("targetConnectionFactory") ? "targetConnectionFactory" : "connectionFactory";
  const Result<Broker*> found =
      named_or_only<Broker>(context.registry(), config.text(which), "drom.amqp bean", which);
  if (!found) return found.error();
  if (!*found)
    return Error(ErrorKind::config, "the pool has no factory", "declare a drom.amqp bean");
  context.registry().bind(name, (*found)->shared_from_this());
  return {};
}

}  // namespace

std::unique_ptr<Endpoint> make_endpoint(EndpointOptions options, BuildContext& context) {
  return std::make_unique<AmqpEndpoint>(std::move(options), context);
}

}  // namespace jms

void register_amqp_connector(Registry& registry) {
  for (const char* const scheme : {"amqp", "ibmmq"})
    add_usage_rules(registry, scheme,
                    {.needs = {{OptionSide::source,
                                {"subscriptionName", "subscriptionId"},
                                {"subscriptionDurable=true", "subscriptionShared", "durable",
                                 "shared", "durableSubscriptionName"}}}});
  registry.add(jms::ibmmq_component());
  registry.add(BeanInfo{"drom.amqp",
                        jms::factory_spec,
                        jms::make_factory,
                        {"org.apache.qpid.jms.JmsConnectionFactory",
                         "org.apache.activemq.artemis.jms.client.ActiveMQConnectionFactory",
                         "org.apache.activemq.artemis.jms.client.ActiveMQJMSConnectionFactory",
                         "org.apache.activemq.ActiveMQConnectionFactory",
                         "org.apache.activemq.spring.ActiveMQConnectionFactory"},
                        {"brokerUrl"}});
  registry.add(BeanInfo{"org.messaginghub.pooled.jms.JmsPoolConnectionFactory",
                        jms::pool_spec,
                        jms::make_pool,
                        {"org.apache.activemq.pool.PooledConnectionFactory",
                         "org.apache.activemq.jms.pool.PooledConnectionFactory",
                         "org.springframework.jms.connection.CachingConnectionFactory"}});
  registry.add(ComponentInfo{
      .scheme = "amqp",
      .spec = jms::endpoint_spec,
      .make = jms::make_amqp,
      .aliases = {"jms", "activemq", "activemq6", "sjms", "sjms2"},
      .message_id_headers = {"JMSMessageID"},
      .cure = {.risky_options = {"concurrentConsumers"}},
      .attempts = {"JMSXDeliveryCount", 1},
      .pipelining = [](std::string_view) { return Pipelining{.separate_paths = true}; }});
}

}  // namespace drom
