// The component aws2-sqs: its options and its endpoint. This plugin also has aws2-sns, which sends
// messages of the same form.
#include "connectors/aws2_sqs/endpoint.hpp"
#include "connectors/aws2_sqs/sns.hpp"
#include "connectors/aws2_sqs/source.hpp"
#include "connectors/aws2_sqs/target.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/load/usage_rules.hpp"
#include "spi/option_sides.hpp"
#include "spi/traits.hpp"

namespace drom {
namespace sqs {
namespace {

constexpr const char* kQueueGroupProperty = "CamelAwsMessageGroupId";
constexpr const char* kDelayHeader = "CamelAwsSqsDelaySeconds";
constexpr int64_t kDelayMax = 900;
constexpr const char* kSetAtQueue = "set it at the queue";
constexpr const char* kAllArrive = "leave it out: all attributes are received";

std::vector<OptionSpec> queue_options() {
  using enum OptionType;
  return {
      {.name = "queueNameOrArn",
       .doc = "The name, ARN or URL of the queue; the name of a FIFO queue ends with .fifo.",
       .example = "orders.fifo",
       .required = true,
       .path = true},
      option("queueUrl", text,
             "The URL of the queue, which saves its look-up; it does not choose the server."),
      option("queueOwnerAWSAccountId", text, "The account of a queue that is not the caller's."),
      enum_option("amazonAWSHost", {"amazonaws.com"},
                  "Another server is named by uriEndpointOverride.", "amazonaws.com"),
      enum_option("protocol", {"https", "http"},
                  "Must be https, unless uriEndpointOverride names the server and its protocol.",
                  "https"),
      option("autoCreateQueue", boolean,
             "Creates the queue and deadLetterQueue if they are missing; changes no existing one.",
             "false"),
      for_target(bounded(option("delaySeconds", integer,
                                "For how long a standard queue hides a new message; the header "
                                "CamelAwsSqsDelaySeconds overrides it."),
                         0, kDelayMax)),
      for_target(enum_option(
          "operation",
          {"sendBatchMessage", "deleteMessage", "listQueues", "purgeQueue", "deleteQueue"},
          "Only sendBatchMessage is supported. It sends each item of a list or a text.")),
      for_target(option("batchSeparator", text,
                        "Separates the items of a text for sendBatchMessage.", ",")),
  };
}

ConfigSpec queue_spec() {
  ConfigSpec spec;
  spec.name = "aws2-sqs";
  spec.title = "AWS Simple Queue Service";
  spec.doc =
      "Sends to and receives from standard and FIFO queues of Amazon SQS. A message stays hidden "
      "until its route has ended, and a send ends when SQS has accepted it. Tested against "
      "emulators only.";
  spec.syntax = "aws2-sqs:queueNameOrArn";
  spec.consumes = spec.produces = true;
  add_group(spec.options, OptionSide::both, queue_options());
  add_source_options(spec.options);
  end_group(spec.options, OptionSide::source);
  add_target_options(spec.options, kQueueGroupProperty);
  end_group(spec.options, OptionSide::target);
  spec.foreign = {{"amazonSQSClient", "give region and the keys at the endpoint"},
                  {"attributeNames", kAllArrive},
                  {"messageAttributeNames", kAllArrive},
                  {"defaultVisibilityTimeout", "write visibilityTimeout"},
                  {"receiveMessageWaitTimeSeconds", "write waitTimeSeconds"},
                  {"deleteIfFiltered", "leave it out: a filtered message is deleted"},
                  {"concurrentRequestLimit", "write prefetchCount"},
                  {"headerFilterStrategy", "use `removeHeaders` before the endpoint"}};
  for (const char* const name :
       {"delayQueue", "maximumMessageSize", "messageRetentionPeriod", "policy", "redrivePolicy",
        "kmsMasterKeyId", "kmsDataKeyReusePeriodSeconds", "serverSideEncryptionEnabled"})
    spec.foreign.push_back({name, kSetAtQueue});
  aws::add_options(spec);
  end_group(spec.options, OptionSide::both);
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: aws2-sqs:orders.fifo\n"
      "      parameters:\n"
      "        region: eu-west-1\n"
      "        accessKey: test\n"
      "        secretKey: test\n"
      "        overrideEndpoint: true\n"
      "        uriEndpointOverride: http://127.0.0.1:9324\n"
      "      steps:\n"
      "        - log: \"${body}\"\n";
  return spec;
}

Result<void> add_delay(std::optional<int64_t> fallback, bool fifo, const Exchange& exchange,
                       Entry& entry) {
  const Value* const header = exchange.message.headers.find(kDelayHeader);
  entry.delay_s = fallback;
  if (!header || header->is_null()) return {};
  entry.delay_s = header->to_int();
  if (fifo)
    return Error(ErrorKind::data, "a FIFO queue cannot delay a single message",
                 "remove the header CamelAwsSqsDelaySeconds, and set DelaySeconds at the queue");
  if (entry.delay_s && *entry.delay_s >= 0 && *entry.delay_s <= kDelayMax) return {};
  return Error(ErrorKind::data, "the header CamelAwsSqsDelaySeconds is not a number from 0 to 900",
               "SQS delays a message by 15 minutes at most");
}

// `queues` do not create what is missing. The first is the endpoint's.
async<> examine_queues(std::vector<std::shared_ptr<Queue>> queues, EndpointUse use, bool creates,
                       aws::Client&, Findings& out) {
  if (use == EndpointUse::computed) co_return out.skip("the message chooses the queue");
  for (const std::shared_ptr<Queue>& queue : queues) {
    const std::string name = "the queue '" + queue->address().name + "'";
    const Result<void> found = co_await queue->find();
    Result<QueueFacts> facts = QueueFacts();
    if (found)
      facts = co_await queue->facts();
    else
      facts = found.error();
    if (facts)
      out.ok(name + " exists");
    else if (creates && aws::is_missing_resource(facts.error()))
      out.ok(name + " will be created");
    else if (found && facts.error().type.starts_with("AccessDenied"))
      out.skip("the attributes of " + name + ": there is no right to GetQueueAttributes");
    else
      aws::report(facts.error(), out);
    const bool receives = facts && use == EndpointUse::source && queue == queues.front();
    if (const std::string risk = receives ? redrive_warning(*facts) : ""; !risk.empty())
      out.warning(ailment::kSetting, risk, kRedriveCure);
  }
}

class QueueEndpoint final : public AwsEndpoint {
 public:
  using AwsEndpoint::AwsEndpoint;

  EndpointTraits traits() const override {
    return {.stable_name = uri(),
            .semantics = DeliverySemantics{.in_order = address_.is_fifo(),
                                           .channel = uri(),
                                           .key_header = kKeyHeader,
                                           .key = config_.expression("messageKey"),
                                           .obeyed_headers = {std::string(kDelayHeader)}}};
  }
  void note(SpanLevel level, const Exchange& exchange, SpanNotes& notes) const override {
    if (level == SpanLevel::route) notes.header(messaging::kMessageId, exchange, kMessageIdHeader);
  }

  DoctorCheck check(EndpointUse use) override {
    std::vector<std::shared_ptr<Queue>> queues = {std::make_shared<Queue>(client_, address_)};
    if (use == EndpointUse::source && config_.has("deadLetterQueue"))
      if (const Result<Address> dead = dead_letter_address())
        queues.push_back(std::make_shared<Queue>(client_, *dead));
    return aws::client_check(
        context_, client_,
        std::bind_front(examine_queues, std::move(queues), use, config_.flag("autoCreateQueue")));
  }

  Result<std::unique_ptr<Consumer>> make_consumer() override {
    SourceSetup setup{uri(), open_queue(address_, by_content()), nullptr};
    if (config_.has("deadLetterQueue")) {
      const Result<Address> dead = dead_letter_address();
      if (!dead) return dead.error();
      setup.dead_letters = open_queue(*dead, false);
    }
    return make_source(std::move(setup), config_, context_);
  }

  Result<std::unique_ptr<Producer>> make_producer() override {
    TargetSetup setup;
    if (const std::string& operation = config_.text("operation"); operation == "sendBatchMessage")
      setup.separator = config_.text("batchSeparator");
    else if (!operation.empty())
      return Error(ErrorKind::config, "the operation " + operation + " is not supported",
                   "a source deletes its messages itself; administer queues with AWS's tools",
                   LoadCause::replaceable);
    if (setup.separator == "")
      return Error(ErrorKind::config, "batchSeparator is empty", "give the text between two items");
    std::optional<int64_t> delay;
    if (config_.has("delaySeconds")) delay = config_.integer("delaySeconds");
    if (delay && address_.is_fifo())
      return Error(ErrorKind::config, "a FIFO queue cannot delay a single message",
                   "leave out delaySeconds, and set DelaySeconds at the queue");
    setup.uri = uri();
    setup.header_prefix = "CamelAwsSqs";
    setup.group_property = kQueueGroupProperty;
    setup.complete = std::bind_front(add_delay, delay, address_.is_fifo());
    setup.destination = open_queue(address_, by_content());
    return make_target(std::move(setup), config_, context_);
  }

 private:
  bool by_content() const {
    return config_.text("messageDeduplicationIdStrategy") == "useContentBasedDeduplication";
  }

  std::shared_ptr<Queue> open_queue(const Address& address, bool by_content) const {
    if (!config_.flag("autoCreateQueue")) return std::make_shared<Queue>(client_, address);
    Object attributes;
    if (by_content && address.is_fifo()) attributes.append("ContentBasedDeduplication", "true");
    return std::make_shared<Queue>(client_, address, std::move(attributes));
  }

  Result<Address> dead_letter_address() const {
    Result<Address> out = parse_queue(config_.text("deadLetterQueue"));
    if (!out) return out;
    if (out->account.empty()) out->account = address_.account;
    if (out->name == address_.name &&
        (out->account == address_.account || address_.account.empty()))
      return Error(ErrorKind::config, "deadLetterQueue is the source's own queue", "name another");
    if (!out->region.empty() && out->region != client_->settings().region)
      return Error(ErrorKind::config, "deadLetterQueue is in another region, " + out->region,
                   "name a queue in " + client_->settings().region);
    return out;
  }
};

Result<Address> read_queue(const Config& config) {
  Result<Address> out = parse_queue(config.text("queueNameOrArn"));
  if (out && config.has("queueUrl")) {
    const std::string name = out->name;
    out = parse_queue(config.text("queueUrl"));
    if (out && (out->handle.empty() || out->name != name))
      return Error(ErrorKind::config, "queueUrl is not a URL of the queue '" + name + "'",
                   "write https://sqs.REGION.amazonaws.com/ACCOUNT/" + name + ", or leave it out");
  }
  if (out && out->account.empty()) out->account = config.text("queueOwnerAWSAccountId");
  return out;
}

Result<std::unique_ptr<Endpoint>> make_queue_endpoint(const Config& config, BuildContext& context) {
  Result<Address> address = read_queue(config);
  if (!address) return address.error();
  Result<aws::Settings> settings =
      aws::read_settings(config, context, "sqs", {.region = address->region});
  if (!settings) return settings.error();
  const bool foreign_url = !address->handle.empty() && address->region.empty();
  if (!settings->own_endpoint && (foreign_url || config.text("protocol") != "https"))
    return Error(ErrorKind::config,
                 foreign_url
                     ? "the URL of the queue is not one of AWS, and does not choose the server"
                     : "AWS is reached by https only",
                 "name another server with overrideEndpoint=true and uriEndpointOverride");
  Result<std::shared_ptr<aws::Client>> client = aws::Client::make(context, std::move(*settings));
  if (!client) return client.error();
  return std::unique_ptr<Endpoint>(
      std::make_unique<QueueEndpoint>(config, context, std::move(*client), std::move(*address)));
}

}  // namespace
}  // namespace sqs

void register_aws2_sqs_connector(Registry& registry) {
  for (const char* const scheme : {"aws2-sqs", "aws2-sns"})
    add_usage_rules(registry, scheme, {.names_errors = true});
  ComponentInfo info{"aws2-sqs", sqs::queue_spec, sqs::make_queue_endpoint};
  info.pipelining = [](std::string_view) { return Pipelining{.separate_paths = true}; };
  info.steering = {{"CamelAwsSqsOperation", "write operation at the endpoint"}};
  info.message_id_headers = {sqs::kMessageIdHeader};
  info.stubbed_by_star = true;
  info.attempts = {sqs::kCountHeader, 1};
  registry.add(std::move(info));
  registry.add(sqs::sns_component());
}

}  // namespace drom
