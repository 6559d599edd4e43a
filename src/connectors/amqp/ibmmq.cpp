// The component ibmmq: amqp with the rules of IBM MQ's AMQP channel. What the channel lacks is
// refused when the routes are loaded.
#include <algorithm>

#include "base/text.hpp"
#include "connectors/amqp/options.hpp"
#include "spi/option_sides.hpp"
#include "spi/step_support.hpp"

namespace drom::jms {
namespace {

constexpr size_t kQueueNameMax = 48;
constexpr size_t kClientIdMax = 256;
constexpr size_t kTopicBytesMax = 10'237;  // with the share name and the client id
constexpr uint16_t kNativePort = 1414;
constexpr size_t kCorrelIdBytes = 24;

bool is_name(const std::string& text, size_t size_max, std::string_view signs) {
  return text.size() <= size_max &&
         std::ranges::all_of(text, [signs](char c) { return is_letter_or_digit(c, signs); });
}

// IBM documents durable subscriptions only for Qpid JMS, so they are asked for in its way.
void subscribe(const Subscription& subscription, amqp::LinkOptions& link) {
  if (subscription.durable)
    subscribe_as_jms(subscription, link);
  else if (subscription.shared)
    link.name = link.address = "share:" + subscription.name + ":" + link.address;
}

PeerTraits channel_traits(bool annotations) {
  PeerTraits out;
  out.name = "IBM MQ";
  out.released = out.modified = out.rejected = out.keeps_rejected = out.transactions = false;
  out.selectors = out.delays = out.typed_ids = out.amqp_types = out.keeps_annotations = false;
  out.native_id_bytes = kCorrelIdBytes;
  out.annotations = annotations;
  out.names_links = true;
  out.subscribe = subscribe;
  return out;
}

Result<void> check(const EndpointOptions& options) {
  const Subscription& subscription = options.source.subscription;
  const std::string& name = options.destination.name;
  const std::string& client = options.broker.connect.container;
  struct Rule {
    bool broken;
    const char* what;
    const char* hint;
    LoadCause cause = LoadCause::mistake;
  };
  const Rule rules[] = {
      {options.transacted, "has no transactions",
       "leave out transacted=true: a message is accepted only after its route; send through an outbox, and drop duplicates with an inbox"},
      {options.source.deliveries_max > 0, "cannot reject a message, as maximumDeliveries needs",
       "give the route a `deadLetterChannel` that sends to the backout queue"},
      {options.mapping.delay.count() > 0, "has no deliveryDelay",
       "use the step `delay`, or an outbox"},
      {!options.source.selector.empty(), "is not supported with a selector",
       "use the step `choice`, or a queue for each kind of message", LoadCause::unsupported},
      {options.destination.kind == Destination::Kind::temporary_topic, "has no temporary topics",
       "use temp-queue:"},
      {options.destination.kind == Destination::Kind::queue &&
           !is_name(name, kQueueNameMax, "%/._"),
       "has no queue of such a name",
       "a name has up to 48 letters, digits and % / . _; write topic:NAME for a topic"},
      // IBM's pages list neither colon nor hyphen, but the default id of Qpid JMS has both.
      {!is_name(client, kClientIdMax, "%/._:-"), "refuses this clientId",
       "write up to 256 letters, digits and % / . _ : -"},
      {subscription.name.contains(':'), "refuses this subscriptionName",
       "write it without a colon"},
      {name.size() + subscription.name.size() + client.size() > kTopicBytesMax,
       "refuses a topic of this length",
       "topic, subscriptionName and clientId can have 10237 bytes together"},
  };
  for (const Rule& rule : rules)
    if (rule.broken)
      return Error(ErrorKind::config, std::string("IBM MQ's AMQP channel ") + rule.what, rule.hint,
                   rule.cause);
  return {};
}

ConfigSpec ibmmq_spec() {
  ConfigSpec spec = endpoint_spec();
  spec.name = "ibmmq";
  spec.title = "IBM MQ";
  spec.doc =
      "Sends to and consumes from IBM MQ 9.2.1 or later through its AMQP channel. It has the options of amqp, and refuses transacted=true, maximumDeliveries, deliveryDelay and selectors. Tested against a mock of the channel only.";
  spec.syntax = "ibmmq:[queue:|topic:]destinationName";
  spec.options.push_back(for_both(option(
      "messageAnnotations", OptionType::boolean,
      "Whether sent messages name their JMS type in annotations. The channel does not pass them on to AMQP clients.",
      "false")));
  spec.options.push_back(for_both(option(
      "targetClient", OptionType::text,
      "Ignored with a warning: the queue's PROPCTL decides whether readers get an MQRFH2 header.")));
  for (const char* const name : {"channel", "queueManager", "transportType"})
    spec.foreign.push_back(
        {name, "give host and port of a channel with CHLTYPE(AMQP); the port selects both"});
  spec.foreign.push_back(
      {"sslCipherSuite", "write useSsl=true; the channel's SSLCIPH selects the cipher"});
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: ibmmq:queue:DEV.QUEUE.1?host=localhost\n"
      "      steps:\n"
      "        - log: \"${body}\"\n";
  return spec;
}

Result<std::unique_ptr<Endpoint>> make_ibmmq(const Config& config, BuildContext& context) {
  // The default of amqp can be another product, from the properties of a framework.
  if (!config.has("host") && !config.has("port") && !config.has("brokerUrl") &&
      context.registry().names<Broker>().empty())
    return Error(ErrorKind::config, "ibmmq needs the address of the AMQP channel",
                 "give host and port, or declare a drom.amqp bean");
  // Read as a name, it would be that of another queue.
  if (const std::string& name = config.text("destinationName");
      name.starts_with("queue://") && !name.starts_with("queue:///") &&
      name.find('/', 8) != std::string::npos)
    return Error(ErrorKind::config, "'" + name + "' names a queue manager",
                 "write queue:///NAME, with a remote queue definition if needed");
  Result<EndpointOptions> options = read_endpoint(config, context);
  if (!options) return options.error();
  if (const Result<void> fits = check(*options); !fits) return fits.error();
  if (config.has("targetClient"))
    context.diagnostics().warning(
        "E0511", config.where("targetClient"), "targetClient has no effect on an AMQP channel",
        "for readers that expect no MQRFH2 header, give the queue PROPCTL(NONE)");
  if (std::ranges::count(options->broker.targets, kNativePort, &http::Target::port) > 0)
    context.diagnostics().warning("E0511", config.where(),
                                  "1414 is the usual port of IBM MQ's own protocol, not of AMQP",
                                  "give the port of a channel with CHLTYPE(AMQP), usually 5672");
  options->uri.replace(0, options->uri.find(':'), "ibmmq");
  options->broker.preset = channel_traits(config.flag("messageAnnotations"));
  return make_endpoint(std::move(*options), context);
}

}  // namespace

ComponentInfo ibmmq_component() {
  return {.scheme = "ibmmq",
          .spec = ibmmq_spec,
          .make = make_ibmmq,
          .message_id_headers = {"JMSMessageID"},
          .cure = {.risky_options = {"concurrentConsumers"}},
          .pipelining = [](std::string_view) { return Pipelining{.separate_paths = true}; }};
}

}  // namespace drom::jms
