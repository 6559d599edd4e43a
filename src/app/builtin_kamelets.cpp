#include "app/builtin_kamelets.hpp"

#include <algorithm>

#include "config/option_value.hpp"

namespace drom {
namespace {

struct Kamelet {
  std::string names;
  std::string required;
  std::string steps;  // YAML in flow style, as are the following
  std::string source = "uri: 'kamelet:source'";
  std::string beans = {};
  bool stubbed_by_star = false;
};

// Endpoint options that are set by optional parameters of the same name.
std::string passed(std::string_view names) {
  std::string out;
  for (const std::string& name : split_list(names)) out += name + ": '{{?" + name + "}}', ";
  return out;
}

std::string header_step(const std::string& name, const std::string& value) {
  return "{setHeader: {name: " + name + ", constant: '" + value + "'}}, ";
}

void add_database(const std::string& name, const std::string& port, std::vector<Kamelet>& out,
                  const std::string& query = {}) {
  const std::string required = "serverName, username, password, databaseName, query";
  const std::string bean = "{name: database, type: drom.jdbc, properties: {" +
                           passed("username, password") + "url: 'jdbc:" + name +
                           "://{{serverName}}:{{serverPort:" + port + "}}/{{databaseName}}" +
                           query + "'}}";
  const std::string sql = "uri: sql, parameters: {query: '{{query}}', dataSource: '{{database}}'";
  out.push_back({name + "-source", required, "{marshal: {json: {}}}",
                 sql + ", onConsume: '{{?consumedQuery}}', delay: '{{delay:500}}'}", bean});
  out.push_back({.names = name + "-sink",
                 .required = required,
                 .steps = "{unmarshal: {json: {}}}, {to: {" + sql + "}}}",
                 .beans = bean});
}

// Copies the first of two headers that the message has.
std::string copy_header(const std::string& to, const std::string& first,
                        const std::string& second) {
  std::string out = "{choice: {when: [";
  for (const std::string& from : {first, second})
    out += "{simple: '${header[" + from + "]} != null', steps: [{setHeader: {name: " + to +
           ", header: " + from + "}}]}, ";
  return out + "]}}, ";
}

void add_brokers(std::vector<Kamelet>& out) {
  const std::string kafka =
      "uri: 'kafka:{{topic}}', parameters: {brokers: '{{bootstrapServers}}', " +
      passed(
          "saslAuthType, saslUsername, saslPassword, oauthClientId, oauthClientSecret, "
          "oauthTokenEndpointUri, oauthScope, sslTruststoreLocation, sslTruststorePassword, "
          "sslKeystoreLocation, sslKeystorePassword, sslKeyPassword");
  const std::string reader =
      kafka + "groupId: '{{consumerGroup}}', " +
      passed("autoCommitEnable, allowManualCommit, pollOnError, autoOffsetReset, topicIsPattern");
  out.push_back({"kafka-source", "topic, bootstrapServers, consumerGroup", "", reader + "}"});
  out.push_back(
      {.names = "kafka-batch-source, kafka-batch-not-secured-source",
       .required = "topic, bootstrapServers, consumerGroup",
       .steps = "",
       .source =
           reader + passed("batchingIntervalMs, maxPollIntervalMs") +
           "batching: true, maxPollRecords: '{{batchSize:500}}', pollTimeoutMs: '{{?pollTimeout}}'}",
       .stubbed_by_star = true});
  out.push_back({"kafka-sink", "topic, bootstrapServers",
                 copy_header("CamelKafkaKey", "key", "ce-key") +
                     copy_header("CamelKafkaPartitionKey", "partition-key", "ce-partitionkey") +
                     "{to: {" + kafka + "}}}"});
  const std::string required = "host, port, exchangeName";
  const std::string bean =
      "{name: broker, type: drom.rabbitmq, properties: {" + passed("username, password") +
      "uri: '{{protocol:amqp}}://{{host}}:{{port}}', virtualHost: '{{vhost:/}}'}}";
  const std::string rabbit =
      "uri: 'spring-rabbitmq:{{exchangeName}}', parameters: {connectionFactory: '{{broker}}', " +
      passed("routingKey, queues");
  out.push_back({"spring-rabbitmq-source", required, "",
                 rabbit + "autoDeclare: '{{autoDeclare:false}}'}", bean});
  out.push_back({.names = "spring-rabbitmq-sink",
                 .required = required,
                 .steps = "{to: {" + rabbit + passed("autoDeclareProducer") + "}}}",
                 .beans = bean});
}

// The kamelets NAME-source and NAME-sink. Each adds its options to those of the open `endpoint`.
struct Pair {
  std::string name;
  std::string required;
  std::string endpoint;
  std::string source = {};
  std::string sink = {};
  std::string before_sink = {};
  std::string beans = {};
};

void add_pair(const Pair& pair, std::vector<Kamelet>& out) {
  out.push_back(
      {pair.name + "-source", pair.required, "", pair.endpoint + pair.source + "}", pair.beans});
  out.push_back({.names = pair.name + "-sink",
                 .required = pair.required,
                 .steps = pair.before_sink + "{to: {" + pair.endpoint + pair.sink + "}}}",
                 .beans = pair.beans});
}

void add_messaging(std::vector<Kamelet>& out) {
  for (const auto& [name, url] : {std::pair<std::string, std::string>{"jms-amqp-10", "remoteURI"},
                                  {"jms-apache-artemis", "brokerURL"},
                                  {"jms-pooled-apache-artemis", "brokerURL"}})
    add_pair({.name = name,
              .required = "destinationName, " + url,
              .endpoint = "uri: 'jms:{{destinationType:queue}}:{{destinationName}}', "
                          "parameters: {connectionFactory: '{{broker}}', ",
              .beans = "{name: broker, type: drom.amqp, properties: {" +
                       passed("username, password") + "brokerUrl: '{{" + url + "}}'}}"},
             out);
  add_pair({"azure-servicebus", "topicOrQueueName",
            "uri: 'azure-servicebus:{{topicOrQueueName}}', parameters: {" +
                passed("connectionString, fullyQualifiedNamespace, serviceBusType, credentialType"),
            passed("serviceBusReceiveMode, subscriptionName")},
           out);
  add_pair({"redis", "redisHost, redisPort",
            "uri: 'spring-redis:{{redisHost}}:{{redisPort}}', parameters: {"
            "serializer: '{{serializer:string}}', ",
            "command: '{{command:SUBSCRIBE}}', channels: '{{channels:one}}'",
            "command: '{{command:GET}}'",
            header_step("CamelRedis.Channel", "{{channels:one}}") +
                copy_header("CamelRedis.Key", "key", "ce-key")},
           out);
  add_pair({"nats", "topic, servers",
            "uri: 'nats:{{topic}}', parameters: {" +
                passed("servers, jetstreamEnabled, jetstreamName, jetstreamAsync"),
            passed("durableName")},
           out);
}

void add_aws(std::vector<Kamelet>& out) {
  const std::string login = passed(
      "region, accessKey, secretKey, sessionToken, useDefaultCredentialsProvider, "
      "useProfileCredentialsProvider, useSessionCredentials, profileCredentialsName, "
      "overrideEndpoint, uriEndpointOverride");
  const std::string queue = "uri: 'aws2-sqs:{{queueNameOrArn}}', parameters: {" + login +
                            passed("autoCreateQueue, amazonAWSHost, protocol");
  add_pair({"aws-sqs", "queueNameOrArn, region", queue,
            passed("deleteAfterRead, delay, greedy, maxMessagesPerPoll, waitTimeSeconds, "
                   "visibilityTimeout")},
           out);
  const auto fifo = [](const std::string& endpoint) {
    const auto send = [&](const std::string& strategy) {
      return "steps: [{to: {" + endpoint +
             "messageKey: '${header[group]} ?: ${header[ce-group]}', " + strategy + "}}}]";
    };
    return "{choice: {precondition: true, when: [{simple: '{{contentBasedDeduplication:false}}', " +
           send("messageDeduplicationIdStrategy: useContentBasedDeduplication") +
           "}], otherwise: {" + send("") + "}}}";
  };
  out.push_back({"aws-sqs-batch-sink", "queueNameOrArn, region, batchSeparator",
                 "{to: {" + queue + passed("batchSeparator") + "operation: sendBatchMessage}}}"});
  out.push_back({"aws-sqs-fifo-sink", "queueNameOrArn, region", fifo(queue)});
  const std::string topic =
      "uri: 'aws2-sns:{{topicNameOrArn}}', parameters: {" + login + passed("autoCreateTopic");
  const std::string subject = copy_header("CamelAwsSnsSubject", "subject", "ce-subject");
  out.push_back({"aws-sns-sink", "topicNameOrArn, region", subject + "{to: {" + topic + "}}}"});
  out.push_back({"aws-sns-fifo-sink", "topicNameOrArn, region", subject + fifo(topic)});
  // A sender cannot overrule keyName.
  const auto key = [](const std::string& header) {
    return "{choice: {precondition: true, when: [{simple: '${propertiesExist:!keyName}', steps: [" +
           copy_header(header, "file", "ce-file") + "]}]}}, ";
  };
  add_pair({"aws-s3", "bucketNameOrArn, region",
            "uri: 'aws2-s3:{{bucketNameOrArn}}', parameters: {" + login +
                passed("autoCreateBucket, forcePathStyle"),
            passed("prefix, ignoreBody, deleteAfterRead, moveAfterRead, destinationBucket, "
                   "destinationBucketPrefix, destinationBucketSuffix, delay, maxMessagesPerPoll"),
            passed("keyName"), key("CamelAwsS3Key")},
           out);
  add_pair({"minio", "bucketName, accessKey, secretKey, endpoint",
            "uri: 'minio:{{bucketName}}', parameters: {" +
                passed("accessKey, secretKey, endpoint, autoCreateBucket"),
            passed("deleteAfterRead"), passed("keyName"), key("CamelMinioObjectName")},
           out);
}

void add_actions(std::vector<Kamelet>& out) {
  const auto edit = [&](const std::string& name, const std::string& action,
                        const std::string& required, const std::string& properties) {
    out.push_back({.names = name + "-action",
                   .required = required,
                   .steps = "{bean: {ref: '{{editor}}'}}",
                   .beans = "{name: editor, type: drom.jsonFields, properties: {" + properties +
                            "action: " + action + "}}"});
  };
  edit("extract-field", "extract", "field",
       passed("field, headerOutput, headerOutputName, strictHeaderCheck, trimField"));
  edit("insert-field", "insert", "field, value", passed("field, value"));
  edit("drop-field", "drop", "field", passed("field"));
  edit("hoist-field", "hoist", "field", passed("field"));
  edit("mask-field", "mask", "fields, replacement", passed("fields, replacement"));
  edit("replace-field", "replace", "renames", passed("renames, enabled, disabled"));
  edit("value-to-key", "toKey", "fields", passed("fields"));
  const auto drop_if = [&](const std::string& name, const std::string& required,
                           const std::string& condition) {
    out.push_back(
        {name + "-filter-action", required, "{filter: {" + condition + ", steps: [{stop: {}}]}}"});
  };
  drop_if("simple", "expression", "simple: '{{expression}}'");
  drop_if("predicate", "expression", "jsonpath: '$[?(!({{expression}}))]'");
  drop_if("is-tombstone", "", R"(simple: "${body} == null || ${body} == ''")");
  drop_if("topic-name-matches", "regex",
          R"(simple: "${header[CamelKafkaTopic]} !regex '{{regex}}'")");
  drop_if("header-matches", "headerName, regex",
          R"(simple: "${header[{{headerName}}]} !regex '{{regex}}'")");
  out.push_back(
      {"throttle-action", "messages",
       "{throttle: {constant: '{{messages}}', timePeriodMillis: '{{timePeriod:1000}}'}}"});
  out.push_back(
      {"json-schema-validator-action", "template", "{to: 'json-validator:{{template}}'}"});
  out.push_back({"avro-serialize-action", "schema", "{marshal: {avro: {schema: '{{schema}}'}}}"});
  out.push_back({"avro-deserialize-action", "schema",
                 "{unmarshal: {avro: {schema: '{{schema}}'}}}, {removeHeader: Content-Type}"});
  // A Kafka source commits a record when its route is done.
  out.push_back(
      {"kafka-manual-commit-action, kafka-batch-manual-commit-action", "", "{to: 'kamelet:sink'}"});
  out.push_back({"drop-headers-action", "pattern",
                 "{removeHeaders: {" + passed("pattern, excludePattern") + "}}"});
  out.push_back({"set-kafka-key-action", "headerName",
                 "{setHeader: {name: CamelKafkaKey, header: '{{headerName}}'}}, {choice: "
                 "{precondition: true, when: [{simple: '{{forceHeaderDeletion:false}}', "
                 "steps: [{removeHeader: '{{headerName}}'}]}]}}"});
}

std::vector<Kamelet> kamelets() {
  const std::string secured =
      "{to: {uri: '{{url}}', parameters: {" +
      passed(
          "authMethod, authUsername, authPassword, authenticationPreemptive, oauth2ClientId, "
          "oauth2ClientSecret, oauth2TokenEndpoint, oauth2Scope");
  const std::string kafka =
      "uri: 'kafka:{{topic}}', parameters: {brokers: '{{bootstrapServers}}', ";
  const std::string message = "{setBody: {constant: '{{message}}'}}, ";
  std::vector<Kamelet> out = {
      {"timer-source", "message",
       message + header_step("Content-Type", "{{contentType:text/plain}}"),
       "uri: 'timer:tick', parameters: {" + passed("period, repeatCount") + "}"},
      {"http-source", "url",
       header_step("Accept", "{{contentType:application/json}}") + "{to: '{{url}}'}",
       "uri: 'timer:fetch?period={{period:10000}}'"},
      {"http-sink", "url", "{to: {uri: '{{url}}', parameters: {httpMethod: '{{method:POST}}'}}}"},
      {"http-secured-source", "url",
       header_step("Accept", "{{contentType:application/json}}") + secured + "}}}",
       "uri: 'timer:fetch?period={{period:10000}}'"},
      {"http-secured-sink", "url", secured + "httpMethod: '{{method:POST}}'}}}"},
      {"webhook-source", "", "", "uri: 'platform-http:/{{subpath:webhook}}'"},
      // showStreams is accepted without effect: bodies are always shown.
      {"log-sink, log-action", "",
       "{to: {description: '{{?showStreams}}', uri: 'log:{{loggerName:{{templateId}}}}', "
       "parameters: {showExchangePattern: '{{showExchangePattern:true}}', " +
           passed("level, multiline, showBody, showBodyType, showHeaders, showProperties") + "}}}"},
      {"kafka-not-secured-source", "topic, bootstrapServers, consumerGroup", "",
       kafka + "groupId: '{{consumerGroup}}', " + passed("autoOffsetReset, topicIsPattern") + "}"},
      {"kafka-not-secured-sink", "topic, bootstrapServers",
       "{choice: {when: [{simple: '${header.key} != null', steps: [{setHeader: {name: "
       "CamelKafkaKey, header: key}}]}]}}, {to: {" +
           kafka + "}}}"},
      {"set-body-action", "value", "{setBody: {simple: '{{value}}'}}"},
      {"insert-header-action", "name, value",
       "{setHeader: {name: '{{name}}', simple: '{{value}}'}}"},
      {"drop-header-action", "name", "{removeHeader: '{{name}}'}"},
      {"has-header-filter-action", "name",
       "{filter: {simple: '${header[{{name}}]} == null', steps: [{stop: {}}]}}"},
      {"delay-action", "milliseconds", "{delay: {constant: '{{milliseconds}}'}}"},
      {"json-deserialize-action", "", "{unmarshal: {json: {}}}, {removeHeader: Content-Type}"},
      {"json-serialize-action", "",
       "{marshal: {json: {}}}, " + header_step("Content-Type", "application/json")},
  };
  add_brokers(out);
  add_actions(out);
  // Earlier releases lacked these sources and sinks, and `--stub '*'` replaced them.
  const size_t first = out.size();
  out.push_back({"cron-source", "schedule, message", message,
                 "uri: 'cron:tick', parameters: {" + passed("schedule") + "}"});
  add_messaging(out);
  add_aws(out);
  for (size_t i = first; i < out.size(); ++i) out[i].stubbed_by_star = true;
  add_database("postgresql", "5432", out);
  add_database("mysql", "3306", out);
  add_database("mariadb", "3306", out);
  add_database("sqlserver", "1433", out,
               "?encrypt={{encrypt:true}}&trustServerCertificate={{trustServerCertificate:false}}");
  return out;
}

// Declares each placeholder of `body`.
std::string parameters_of(const std::string& body, const std::string& required) {
  std::string out;
  for (size_t at = 0; (at = body.find("{{", at)) != std::string::npos;) {
    at = body.find_first_not_of("{?", at);
    const std::string name = body.substr(at, body.find_first_of(":}", at) - at);
    if (name == "templateId" || name == "database" || name == "broker" || name == "editor")
      continue;
    const bool needed = std::ranges::count(split_list(required), name) > 0;
    out += "{name: " + name + (needed ? "}, " : ", required: false}, ");
  }
  return out;
}

}  // namespace

BuiltinKamelet builtin_kamelet(const std::string& name) {
  for (const Kamelet& kamelet : kamelets()) {
    if (std::ranges::count(split_list(kamelet.names), name) == 0) continue;
    const std::string body = "beans: [" + kamelet.beans + "], from: {" + kamelet.source +
                             ", steps: [" + kamelet.steps + "]}";
    return {"- routeTemplate: {id: " + name + ", parameters: [" +
                parameters_of(body, kamelet.required) + "], " + body + "}",
            kamelet.stubbed_by_star};
  }
  return {};
}

}  // namespace drom
