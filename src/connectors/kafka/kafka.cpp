// kafka: topics of Apache Kafka as source and target, over librdkafka; the bean drom.kafka holds
// what several endpoints share.
#include "connectors/kafka/kafka_endpoint.hpp"
#include "connectors/kafka/kafka_login.hpp"
#include "connectors/kafka/kafka_message.hpp"
#include "connectors/kafka/kafka_options.hpp"
#include "connectors/kafka/kafka_renewals.hpp"
#include "connectors/kafka/kafka_serde.hpp"
#include "drom/spi/build_context.hpp"
#include "drom/spi/registry.hpp"
#include "spi/capabilities.hpp"
#include "spi/load/usage_rules.hpp"
#include "spi/placement.hpp"
#include "spi/span_names.hpp"
#include "spi/step_support.hpp"
#include "spi/traits.hpp"
#include "spi/with_call_ids.hpp"

namespace drom {
namespace kafka {
namespace {

// State shared by the endpoints of an engine.
struct Shared {
  Senders& senders;
  std::shared_ptr<Transactions> transactions;
  TransactionTable& table;
  SampleBoard& board;
};

constexpr const char* kTransactionsPart = "kafka transactions";

// Each shard is a member of the group.
void place_member(Options& options, BuildContext& context) {
  Placement& placement = Placement::of(context);
  placement.shares_source();
  placement.limit(options.consumers, "consumersCount=" + std::to_string(options.consumers));
  placement.uses(Placement::Kind::engine, kTransactionsPart);
  if (!options.assigned.empty()) placement.pin("partitionNumber");
  // With these two, a partition that moves to another member would be read again.
  if (options.seek.kind != SeekTo::Kind::committed) placement.pin("seekTo");
  if (!options.commits) placement.pin("a Kafka source that commits no offsets");
  for (auto& [name, value] : options.consumer_settings)
    if (name == "group.instance.id" && !placement.seat().home())
      value += "-thread" + std::to_string(placement.seat().index);
}

// A transactional id has one owner, and all Kafka sources of the engine take part in transactions.
void place_transactions(const Config& config, const ConnectionFactory* factory,
                        BuildContext& context) {
  if (!Placement::of(context).recording()) return;
  const Result<Options> options = read_options(config, factory, Role::target);
  if (!options || options->transaction_prefix.empty()) return;
  const Placement::Building all(context, Placement::Kind::engine, kTransactionsPart,
                                config.where());
  Placement::of(context).pin("Kafka transactions");
}

class KafkaEndpoint final : public Endpoint, public Examined, public EndpointSpans {
 public:
  KafkaEndpoint(const Config& config, const ConnectionFactory* factory, std::string uri,
                BuildContext& context, Shared shared)
      : config_(config),
        factory_(factory),
        uri_(std::move(uri)),
        context_(context),
        shared_(std::move(shared)) {}

  std::string uri() const override { return uri_; }
  std::string stable_name() const {
    const Result<Options> options = read_options(config_, factory_, Role::source);
    return uri_ + "?groupId=" + (options ? options->group : "");
  }
  DeliverySemantics semantics() const {
    const Result<Options> target = read_options(config_, factory_, Role::target);
    return {.in_order = config_.flag("breakOnFirstError"),
            .lists = config_.flag("batching"),
            .begins_transaction = true,
            .joins_transaction = target && !target->transaction_prefix.empty(),
            .channel = uri_,
            .key_header = kKey,
            .key = config_.expression("key"),
            .headers = {{kTopic, config_.text("topic")}, {kPartition, 0}},
            .inherited_key = inherited_key};
  }
  EndpointTraits traits() const override {
    return {.stable_name = stable_name(), .semantics = semantics()};
  }
  SpanFacts fixed_facts(SpanLevel level) const override {
    const Result<Options> options =
        read_options(config_, factory_, level == SpanLevel::route ? Role::source : Role::none);
    return messaging::facts(level, {.system = "kafka",
                                    .name = many_topics_ ? "" : config_.text("topic"),
                                    .group = options ? options->group : ""});
  }
  void note(SpanLevel level, const Exchange& exchange, SpanNotes& notes) const override {
    if (level != SpanLevel::route) return;
    if (many_topics_) notes.header(messaging::kDestination, exchange, kTopic);
    if (const Value* const partition = exchange.message.headers.find(kPartition))
      notes.text(messaging::kPartition, partition->to_text());
    notes.header(messaging::kKafkaOffset, exchange, kOffset);
    notes.header(messaging::kKafkaKey, exchange, kKey);
    notes.header(messaging::kBatchCount, exchange, kBatchSize);
  }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    Result<Options> options = read_options(config_, factory_, Role::source);
    if (!options) return options.error();
    Result<void> fit = check_consumer(*options);
    if (fit) fit = read_renewals(config_, factory_, context_, *options);
    if (fit) fit = add_serde(*options, Conversion::unmarshal);
    if (!fit) return fit.error();
    place_member(*options, context_);
    Result<ClientSettings> settings =
        ClientSettings::make(uri_, options->consumer_settings, options->renewals);
    if (!settings) return settings.error();
    if (context_.will_start()) fit = settings->check(RD_KAFKA_CONSUMER, uri_);
    if (!fit) return fit.error();
    warn_source(config_, context_.diagnostics());
    if (config_.flag("allowManualCommit"))
      for (const std::string name : {"ManualCommit", "BatchManualCommit"})
        context_.registry().bind_processor("org.apache.camel.component.kafka." + name,
                                           [](Exchange&) {});
    return kafka::make_consumer(context_.shard(), *options, std::move(*settings),
                                shared_.transactions, shared_.board,
                                RouteGraph::current(context_).downstream);
  }
  DoctorCheck check(EndpointUse use) override {
    Result<Options> options =
        read_options(config_, factory_, use == EndpointUse::source ? Role::source : Role::target);
    if (!options || !read_renewals(config_, factory_, context_, *options)) return {};
    return kafka_check(context_.shard(), *options, use);
  }
  Result<std::unique_ptr<Producer>> make_producer() override {
    return with_call_ids(make_sender(), context_, {.endpoint = uri_, .message_ids = false},
                         TypeOf::items);
  }

 private:
  Result<std::unique_ptr<Producer>> make_sender() {
    Result<Options> options =
        read_options(config_, factory_, Role::target, context_.env().instance());
    if (!options) return options.error();
    Result<void> fit = check_producer(*options);
    if (fit) fit = read_renewals(config_, factory_, context_, *options);
    if (fit) fit = add_serde(*options, Conversion::marshal);
    if (!fit) return fit.error();
    warn_target(config_, *options, context_.diagnostics());
    Result<ClientSettings> settings =
        ClientSettings::make(uri_, options->producer_settings, options->renewals);
    if (!settings) return settings.error();
    // toD makes many endpoints of the same settings.
    if (context_.will_start() && !shared_.senders.knows(*options))
      fit = settings->check(RD_KAFKA_PRODUCER, uri_);
    if (!fit) return fit.error();
    if (options->transaction_prefix.empty())
      return kafka::make_producer(*options, shared_.senders.get(*options, std::move(*settings)));
    auto target = std::make_shared<const TransactionalTarget>(*options, std::move(*settings));
    Result<void> wanted = shared_.transactions->want(target);
    if (!wanted) return wanted.error();
    shared_.table.keeper = shared_.transactions.get();
    shared_.table.routes.emplace(context_.route_id());
    return make_transactional_producer(std::move(target), shared_.transactions, shared_.table);
  }

  Result<void> add_serde(Options& options, Conversion conversion) {
    Result<std::shared_ptr<Serde>> made = Serde::make(config_, options, conversion, context_);
    if (!made) return made.error();
    options.serde = std::move(*made);
    if (options.serde && options.topic)
      return Error(ErrorKind::config, "overrideTopic cannot be used with a schema registry",
                   "use toD, so that each topic has its subjects");
    return {};
  }

  Config config_;
  const ConnectionFactory* factory_;  // of the registry, or null
  std::string uri_;
  BuildContext& context_;
  Shared shared_;
  bool many_topics_ = config_.flag("topicIsPattern") || config_.given("overrideTopic") ||
                      config_.text("topic").find(',') != std::string::npos;
};

// The table of a context holds the object itself; endpoints share its ownership.
struct SharedTransactions {
  std::shared_ptr<Transactions> value;
};

Result<std::unique_ptr<Endpoint>> make_kafka(const Config& config, BuildContext& context) {
  // The only bean is the default, unless the endpoint names its own brokers: they must not receive
  // the bean's password.
  const ConnectionFactory* factory = nullptr;
  if (config.has("connectionFactory") || !config.given("brokers")) {
    Result<ConnectionFactory*> found =
        named_or_only<ConnectionFactory>(context.registry(), config.text("connectionFactory"),
                                         "drom.kafka bean", "connectionFactory");
    if (!found) return found.error();
    factory = *found;
  }
  Result<Options> options = read_options(config, factory, Role::none);
  if (!options) return options.error();
  warn_of_idle_login(config, *options, context.diagnostics());
  place_transactions(config, factory, context);
  const Shard services = context.shard();
  const auto make = [&] {
    auto out = std::make_shared<SharedTransactions>();
    out->value = std::make_shared<Transactions>(services);
    context.on_stop("kafka transactions", [made = out->value] { return made->close(); });
    return out;
  };
  const Shared shared{
      context.shared<Senders>([&] { return std::make_shared<Senders>(services); }),
      context.shared<SharedTransactions>(make).value,
      context.shared<TransactionTable>([] { return std::make_shared<TransactionTable>(); }),
      SampleBoard::of(context)};
  return std::unique_ptr<Endpoint>(
      std::make_unique<KafkaEndpoint>(config, factory, options->uri, context, shared));
}

Result<void> make_bean(const std::string& name, const Config& config, BuildContext& context) {
  context.registry().bind<ConnectionFactory>(
      name, std::make_shared<ConnectionFactory>(ConnectionFactory{config}));
  return {};
}

ConfigSpec header_deserializer_spec() {
  ConfigSpec spec;
  spec.name = "org.apache.camel.component.kafka.KafkaHeaderDeserializer";
  spec.title = "Kafka header deserializer";
  spec.doc =
      "The processor of Camel's Kafka kamelets that turns headers into text. It changes nothing, because the consumer delivers readable headers as text already.";
  spec.options = {{.name = "enabled", .type = OptionType::boolean, .doc = "Has no effect."}};
  spec.example = "- beans:\n    - name: headers\n      type: " + spec.name + "\n";
  return spec;
}

ConfigSpec commit_factory_spec() {
  ConfigSpec spec;
  spec.name = "org.apache.camel.component.kafka.consumer.DefaultKafkaManualCommitFactory";
  spec.title = "Kafka manual commit factory";
  spec.doc =
      "A bean of Camel's Kafka kamelets. It does nothing, because offsets are committed when their records are done.";
  spec.example = "- beans:\n    - name: commits\n      type: " + spec.name + "\n";
  return spec;
}

Result<void> make_idle_bean(const std::string& name, const Config&, BuildContext& context) {
  context.registry().bind_processor(name, [](Exchange&) {});
  return {};
}

}  // namespace
}  // namespace kafka

void register_kafka_connector(Registry& registry) {
  add_usage_rules(registry, "kafka",
                  {.needs = {{OptionSide::source, {"recordMetadata"}, {"batching=true"}}}});
  constexpr const char* kTopic = "choose the topic at the step: `overrideTopic=${header.topic}`";
  constexpr const char* kTime = "leave it out: a record has the time at which it is sent";
  ComponentInfo info{"kafka", kafka::endpoint_spec, kafka::make_kafka};
  info.pipelining = [](std::string_view query) {
    const bool plain =
        query.find("transactionalid") == query.npos && query.find("transactionid") == query.npos;
    return Pipelining{.separate_paths = plain, .ordered_options = plain};
  };
  info.message_id_headers = {"kafka.topic", "kafka.partition", "kafka.offset", "kafka.timestamp"};
  info.cure = {
      .message_id = "${header[kafka.topic]}-${header[kafka.partition]}-${header[kafka.offset]}",
      .risky_options = {"breakOnFirstError"}};
  info.steering = {
      {"kafka.OVERRIDE_TOPIC", kTopic},
      {"CamelKafkaOverrideTopic", kTopic},
      {"kafka.OVERRIDE_TIMESTAMP", kTime},
      {"CamelKafkaOverrideTimestamp", kTime},
  };
  info.sends_list_items = true;
  registry.add(std::move(info));
  registry.add(BeanInfo{"drom.kafka", kafka::bean_spec, kafka::make_bean, {}});
  registry.add(BeanInfo{
      kafka::commit_factory_spec().name, kafka::commit_factory_spec, kafka::make_idle_bean, {}});
  registry.add(
      BeanInfo{kafka::header_deserializer_spec().name,
               kafka::header_deserializer_spec,
               kafka::make_idle_bean,
               {"org.apache.camel.kamelets.utils.serialization.kafka.KafkaHeaderDeserializer"}});
  for (const std::string& type : {std::string("drom.kafka"), kafka::commit_factory_spec().name,
                                  kafka::header_deserializer_spec().name})
    registry.allow_copies(PartKind::bean_type, type);
  registry.allow_copies(PartKind::component, "kafka");
}

}  // namespace drom
