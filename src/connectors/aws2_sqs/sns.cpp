// The component aws2-sns: its options, its endpoint and the calls of SNS's query protocol.
#include "connectors/aws2_sqs/sns.hpp"

#include <algorithm>

#include "base/base64.hpp"
#include "base/error_reason.hpp"
#include "base/utf8.hpp"
#include "connectors/aws2_sqs/endpoint.hpp"
#include "connectors/aws2_sqs/target.hpp"
#include "net/aws/names.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/traits.hpp"

namespace drom::sqs {
namespace {

constexpr const char* kTopicGroupProperty = "CamelAwsSnsMessageGroupId";
constexpr size_t kSubjectMax = 99;    // characters
constexpr int kTopicPagesMax = 1001;  // an account has at most 100,000 topics, 100 on a page

struct TopicOptions {
  bool creates = false;
  bool by_content = false;     // for a new FIFO topic
  std::string queue_arn = {};  // to subscribe
};

void add_entry(aws::Pairs& form, size_t index, const Entry& entry) {
  const std::string prefix = "PublishBatchRequestEntries.member." + std::to_string(index + 1) + ".";
  const auto add = [&](const std::string& name, std::string value) {
    if (!value.empty()) form.emplace_back(prefix + name, std::move(value));
  };
  add("Id", std::to_string(index));
  add("Message", entry.content.body);
  add("Subject", entry.subject);
  add("MessageStructure", entry.structure);
  add("MessageGroupId", entry.group);
  add("MessageDeduplicationId", entry.deduplication);
  size_t number = 0;
  for (const Attribute& attribute : entry.content.attributes) {
    const std::string place = "MessageAttributes.entry." + std::to_string(++number) + ".";
    add(place + "Name", attribute.name);
    add(place + "Value.DataType", attribute.type);
    if (attribute.is_binary())
      add(place + "Value.BinaryValue", encode_base64(attribute.value));
    else
      add(place + "Value.StringValue", attribute.value);
  }
}

std::vector<const aws::Xml*> members_at(const aws::Xml& answer, std::string_view path) {
  const aws::Xml* const list = answer.find(path);
  return list ? list->all("member") : std::vector<const aws::Xml*>();
}

class Topic final : public Destination {
 public:
  Topic(std::shared_ptr<aws::Client> client, Address address, TopicOptions options)
      : Destination(std::move(client), std::move(address)), options_(std::move(options)) {}

  // After find().
  async<Result<bool>> has_subscriptions() {
    const aws::Request asked = request("ListSubscriptionsByTopic", {{"TopicArn", handle()}});
    const Result<aws::Xml> answer = co_await client().call_xml(asked);
    if (!answer) co_return answer.error();
    co_return !members_at(*answer, "ListSubscriptionsByTopicResult/Subscriptions").empty();
  }

 private:
  aws::Request request(std::string_view action, aws::Pairs input) const {
    aws::Request out = aws::form_request(action, "2010-03-31", std::move(input));
    out.doing = std::string(action) + " for '" + address().name + "'";
    out.repeatable = true;
    return out;
  }

  async<Result<std::string>> look_up() override {
    Result<std::string> arn = address().handle;
    if (options_.creates)
      arn = co_await create();
    else if (arn->empty())
      arn = co_await search();
    if (arn && !options_.queue_arn.empty()) {
      const aws::Request asked = request(
          "Subscribe", {{"TopicArn", *arn}, {"Protocol", "sqs"}, {"Endpoint", options_.queue_arn}});
      const Result<aws::Xml> answer = co_await client().call_xml(asked);
      if (!answer) arn = answer.error();
    }
    // No message is at fault.
    if (!arn && arn.error().kind == ErrorKind::rejected) deny_all(arn.error());
    co_return arn;
  }

  // For an existing topic, CreateTopic returns its ARN.
  async<Result<std::string>> create() {
    aws::Pairs input;
    input.emplace_back("Name", address().name);
    int number = 0;
    const auto turn_on = [&](const char* name) {
      const std::string place = "Attributes.entry." + std::to_string(++number);
      input.emplace_back(place + ".key", name);
      input.emplace_back(place + ".value", "true");
    };
    if (address().is_fifo()) turn_on("FifoTopic");
    if (address().is_fifo() && options_.by_content) turn_on("ContentBasedDeduplication");
    const aws::Request asked = request("CreateTopic", std::move(input));
    const Result<aws::Xml> answer = co_await client().call_xml(asked);
    if (!answer) co_return answer.error();
    co_return std::string(answer->text_of("CreateTopicResult/TopicArn"));
  }

  async<Result<std::string>> search() {
    aws::Pairs input;
    for (int page = 0; page < kTopicPagesMax; ++page) {
      const aws::Request asked = request("ListTopics", input);
      Result<aws::Xml> answer = co_await client().call_xml(asked);
      if (!answer && answer.error().type == "AuthorizationError")
        answer.error().hint = "give the topic's ARN, which needs no right to ListTopics";
      if (!answer) co_return answer.error();
      for (const aws::Xml* const topic : members_at(*answer, "ListTopicsResult/Topics"))
        if (const std::string_view arn = topic->text_of("TopicArn");
            arn.ends_with(":" + address().name))
          co_return std::string(arn);
      const std::string_view next = answer->text_of("ListTopicsResult/NextToken");
      if (next.empty()) break;
      input.assign(1, std::pair("NextToken", std::string(next)));
    }
    const aws::Fault fault{404, "NotFound", "the topic does not exist"};
    Error error = aws::to_error(fault, "ListTopics for '" + address().name + "'");
    error.hint = "check the name and the region; autoCreateTopic=true creates the topic";
    co_return error;
  }

  async<Result<void>> send_batch(const Entries& entries) override {
    aws::Pairs form;
    form.emplace_back("TopicArn", handle());
    for (size_t i = 0; i < entries.size(); ++i) add_entry(form, i, *entries[i]);
    aws::Request asked = request("PublishBatch", std::move(form));
    asked.repeatable = address().is_fifo();
    const Result<aws::Xml> answer = co_await client().call_xml(asked);
    if (!answer) co_return answer.error();
    for (const aws::Xml* const sent : members_at(*answer, "PublishBatchResult/Successful")) {
      const std::optional<size_t> index = entry_index(sent->text_of("Id"), entries.size());
      if (!index) continue;
      entries[*index]->id = sent->text_of("MessageId");
      entries[*index]->sequence = sent->text_of("SequenceNumber");
    }
    for (const aws::Xml* const failed : members_at(*answer, "PublishBatchResult/Failed")) {
      const aws::Fault fault{iequals(failed->text_of("SenderFault"), "true") ? 400 : 500,
                             std::string(failed->text_of("Code")),
                             std::string(failed->text_of("Message"))};
      if (const std::optional<size_t> index = entry_index(failed->text_of("Id"), entries.size()))
        entries[*index]->failure = aws::to_error(fault, asked.doing);
    }
    co_return Result<void>();
  }

  TopicOptions options_;
};

std::vector<OptionSpec> topic_options() {
  using enum OptionType;
  return {
      {.name = "topicNameOrArn",
       .doc = "The name or ARN of the topic; the name of a FIFO topic ends with .fifo.",
       .example = "orders.fifo",
       .required = true,
       .path = true},
      option("autoCreateTopic", boolean, "Creates the topic if it is given by name and is missing.",
             "false"),
      option("subject", text,
             "The subject, which is cut to 99 characters; the header CamelAwsSnsSubject overrides "
             "it."),
      enum_option("messageStructure", {"json"},
                  "The body is an object with a text for `default` and for single protocols; the "
                  "header CamelAwsSnsMessageStructure overrides it."),
      option("subscribeSNStoSQS", boolean,
             "Subscribes queueArn to the topic before the first send.", "false"),
      option("queueArn", text, "The queue to subscribe; its policy must allow the topic to send."),
      bounded(option("maximumMessageSize", size,
                     "The largest message that the topic takes, with its headers.", "262144"),
              1024, kMessageBytesMax),
  };
}

ConfigSpec topic_spec() {
  ConfigSpec spec;
  spec.name = "aws2-sns";
  spec.title = "AWS Simple Notification Service";
  spec.doc =
      "Publishes to standard and FIFO topics of Amazon SNS. A send ends when SNS has accepted the "
      "message. Tested against an emulator only.";
  spec.syntax = "aws2-sns:topicNameOrArn";
  spec.produces = true;
  spec.options = topic_options();
  add_target_options(spec.options, kTopicGroupProperty);
  spec.foreign = {{"amazonSNSClient", "give region and the keys at the endpoint"},
                  {"batchEnabled", "use `split`: sends that overlap share requests"},
                  {"headerFilterStrategy", "use `removeHeaders` before the endpoint"}};
  for (const char* const name : {"policy", "kmsMasterKeyId", "serverSideEncryptionEnabled"})
    spec.foreign.push_back({name, "set it at the topic"});
  aws::add_options(spec);
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: direct:announce\n"
      "      steps:\n"
      "        - to:\n"
      "            uri: aws2-sns:orders\n"
      "            parameters:\n"
      "              region: eu-west-1\n"
      "              accessKey: test\n"
      "              secretKey: test\n"
      "              overrideEndpoint: true\n"
      "              uriEndpointOverride: http://127.0.0.1:5000\n";
  return spec;
}

Result<void> add_subject(const std::string& subject, const std::string& structure,
                         const Exchange& exchange, Entry& entry) {
  const auto header_or = [&](const char* name, const std::string& fallback) {
    const Value* const value = exchange.message.headers.find(name);
    return value && !value->is_null() ? value->to_text() : fallback;
  };
  entry.structure = header_or("CamelAwsSnsMessageStructure", structure);
  entry.subject = header_or("CamelAwsSnsSubject", subject);
  size_t characters = 0;
  entry.subject.erase(
      std::ranges::find_if(entry.subject,
                           [&](char c) { return !is_utf8_tail(c) && ++characters > kSubjectMax; }),
      entry.subject.end());
  if (find_forbidden(entry.subject) == std::string_view::npos &&
      entry.subject.find_first_of("\t\r\n") == std::string::npos)
    return {};
  return Error(ErrorKind::data, "the subject has a line break or a control character",
               "give CamelAwsSnsSubject one line of text");
}

// `topic` creates nothing.
async<> examine_topic(std::shared_ptr<Topic> topic, EndpointUse use, TopicOptions options,
                      aws::Client&, Findings& out) {
  if (use == EndpointUse::computed) co_return out.skip("the message chooses the topic");
  const std::string name = "the topic '" + topic->address().name + "'";
  const Result<void> found = co_await topic->find();
  Result<bool> subscribed = false;
  if (found)
    subscribed = co_await topic->has_subscriptions();
  else
    subscribed = found.error();
  if (subscribed) {
    out.ok(name + " exists");
    if (!*subscribed && options.queue_arn.empty())
      out.warning(ailment::kSetting, name + " has no subscription, so SNS drops what it accepts",
                  "subscribe a queue before the first message");
  } else if (options.creates && aws::is_missing_resource(subscribed.error())) {
    out.ok(name + " will be created");
  } else if ((found || options.creates) && subscribed.error().type == "AuthorizationError") {
    out.skip(name + ": there is no right to list it or its subscriptions");
  } else {
    aws::report(subscribed.error(), out);
  }
}

class TopicEndpoint final : public AwsEndpoint {
 public:
  using AwsEndpoint::AwsEndpoint;

  EndpointTraits traits() const override {
    return {.stable_name = uri(),
            .semantics = DeliverySemantics{.channel = uri(),
                                           .key = config_.expression("messageKey"),
                                           .obeyed_headers = {"CamelAwsSns"}}};
  }
  DoctorCheck check(EndpointUse use) override {
    const auto topic = std::make_shared<Topic>(client_, address_, TopicOptions());
    return aws::client_check(context_, client_,
                             std::bind_front(examine_topic, topic, use, options()));
  }

  Result<std::unique_ptr<Producer>> make_producer() override {
    if (config_.flag("subscribeSNStoSQS") != config_.has("queueArn"))
      return Error(ErrorKind::config, "subscribeSNStoSQS=true and queueArn need each other",
                   "give both, or neither");
    if (config_.has("queueArn"))
      if (const Result<aws::Arn> arn = aws::parse_arn(config_.text("queueArn"), "sqs"); !arn)
        return arn.error();
    TargetSetup setup;
    setup.uri = uri();
    setup.service = Service::sns;
    setup.header_prefix = "CamelAwsSns";
    setup.group_property = kTopicGroupProperty;
    setup.bytes_max = static_cast<size_t>(config_.integer("maximumMessageSize"));
    setup.complete =
        std::bind_front(add_subject, config_.text("subject"), config_.text("messageStructure"));
    setup.destination = std::make_shared<Topic>(client_, address_, options());
    return make_target(std::move(setup), config_, context_);
  }

 private:
  // An ARN can be of another account, in which CreateTopic cannot make it.
  TopicOptions options() const {
    return {config_.flag("autoCreateTopic") && address_.handle.empty(),
            config_.text("messageDeduplicationIdStrategy") == "useContentBasedDeduplication",
            config_.text("queueArn")};
  }
};

Result<std::unique_ptr<Endpoint>> make_topic_endpoint(const Config& config, BuildContext& context) {
  Result<Address> address = parse_topic(config.text("topicNameOrArn"));
  if (!address) return address.error();
  Result<aws::Settings> settings =
      aws::read_settings(config, context, "sns", {.region = address->region});
  if (!settings) return settings.error();
  Result<std::shared_ptr<aws::Client>> client = aws::Client::make(context, std::move(*settings));
  if (!client) return client.error();
  return std::unique_ptr<Endpoint>(
      std::make_unique<TopicEndpoint>(config, context, std::move(*client), std::move(*address)));
}

}  // namespace

ComponentInfo sns_component() {
  ComponentInfo out{"aws2-sns", topic_spec, make_topic_endpoint};
  out.pipelining = [](std::string_view) { return Pipelining{.separate_paths = true}; };
  out.limits_size = out.stubbed_by_star = true;
  return out;
}

}  // namespace drom::sqs
