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

void add_database(const std::string& name, const std::string& port, std::vector<Kamelet>& out) {
  const std::string required = "serverName, username, password, databaseName, query";
  const std::string bean = "{name: database, type: drom.jdbc, properties: {" +
                           passed("username, password") + "url: 'jdbc:" + name +
                           "://{{serverName}}:{{serverPort:" + port + "}}/{{databaseName}}'}}";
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
  out.push_back({"kafka-source", "topic, bootstrapServers, consumerGroup", "",
                 kafka + "groupId: '{{consumerGroup}}', " +
                     passed("autoCommitEnable, allowManualCommit, pollOnError, autoOffsetReset, "
                            "topicIsPattern") +
                     "}"});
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
  add_database("postgresql", "5432", out);
  add_database("mysql", "3306", out);
  add_database("mariadb", "3306", out);
  return out;
}

// Declares each placeholder of `body`.
std::string parameters_of(const std::string& body, const std::string& required) {
  std::string out;
  for (size_t at = 0; (at = body.find("{{", at)) != std::string::npos;) {
    at = body.find_first_not_of("{?", at);
    const std::string name = body.substr(at, body.find_first_of(":}", at) - at);
    if (name == "templateId" || name == "database" || name == "broker") continue;
    const bool needed = std::ranges::count(split_list(required), name) > 0;
    out += "{name: " + name + (needed ? "}, " : ", required: false}, ");
  }
  return out;
}

}  // namespace

std::string builtin_kamelet(const std::string& name) {
  for (const Kamelet& kamelet : kamelets()) {
    if (std::ranges::count(split_list(kamelet.names), name) == 0) continue;
    const std::string body = "beans: [" + kamelet.beans + "], from: {" + kamelet.source +
                             ", steps: [" + kamelet.steps + "]}";
    return "- routeTemplate: {id: " + name + ", parameters: [" +
           parameters_of(body, kamelet.required) + "], " + body + "}";
  }
  return {};
}

}  // namespace drom
