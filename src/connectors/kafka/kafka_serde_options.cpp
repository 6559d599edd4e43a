// Turns the settings of Confluent's serializers into options of the format schemaRegistry.
#include "codec/options.hpp"
#include "connectors/kafka/kafka_message.hpp"
#include "connectors/kafka/kafka_serde.hpp"

namespace drom::kafka {
namespace {

using Names = std::pair<std::string_view, const char*>;

constexpr Names kClasses[] = {
    {"io.confluent.kafka.serializers.KafkaAvro", "AVRO"},
    {"io.confluent.kafka.serializers.protobuf.KafkaProtobuf", "PROTOBUF"},
    {"io.confluent.kafka.serializers.json.KafkaJsonSchema", "JSON"},
};

// Each can have one of kPrefixes. Those without an option change no record here: they choose Java
// classes, tune caches and retries, or compare a class with a schema.
constexpr std::string_view kPrefixes[] = {"schema.registry.", "key.", "value."};
constexpr Names kSettings[] = {
    {"schema.registry.url", "url"},
    {"schema.registry.ssl.ca.location", "sslCaLocation"},
    {"schema.registry.ssl.certificate.location", "sslCertificateLocation"},
    {"schema.registry.ssl.key.location", "sslKeyLocation"},
    {"schema.registry.ssl.key.password", "sslKeyPassword"},
    {"basic.auth.user.info", "username"},
    {"bearer.auth.token", "bearerToken"},
    {"bearer.auth.issuer.endpoint.url", "oauth2TokenEndpoint"},
    {"bearer.auth.client.id", "oauth2ClientId"},
    {"bearer.auth.client.secret", "oauth2ClientSecret"},
    {"bearer.auth.scope", "oauth2Scope"},
    {"bearer.auth.logical.cluster", "logicalCluster"},
    {"bearer.auth.identity.pool.id", "identityPoolId"},
    {"http.read.timeout.ms", "timeout"},
    {"auto.register.schemas", "autoRegisterSchemas"},
    {"normalize.schemas", "normalizeSchemas"},
    {"use.latest.version", "useLatestVersion"},
    {"use.schema.id", "useSchemaId"},
    {"latest.cache.ttl.sec", "latestCacheTtl"},
    {"json.fail.invalid.schema", "validate"},
    {"subject.name.strategy", "subjectNameStrategy"},
    {"schema.id.serializer", "idFormat"},
    {"subject", "subject"},
    {"references", "references"},
    {"message.type", "messageType"},
    {"include.type", "includeType"},
    {"basic.auth.credentials.source", nullptr},
    {"bearer.auth.credentials.source", nullptr},
    {"schema.id.deserializer", nullptr},
    {"specific.avro.reader", nullptr},
    {"specific.protobuf.key.type", nullptr},
    {"specific.protobuf.value.type", nullptr},
    {"json.key.type", nullptr},
    {"json.value.type", nullptr},
    {"specific.avro.key.type", nullptr},
    {"specific.avro.value.type", nullptr},
    {"derive.type", nullptr},
    {"avro.use.logical.type.converters", nullptr},
    {"avro.remove.java.properties", nullptr},
    {"skip.known.types", nullptr},
    {"latest.compatibility.strict", nullptr},
    {"id.compatibility.strict", nullptr},
    {"max.retries", nullptr},
    {"retries.wait.ms", nullptr},
    {"retries.max.wait.ms", nullptr},
    {"http.connect.timeout.ms", nullptr},
    {"max.schemas.per.subject", nullptr},
    {"latest.cache.size", nullptr},
};

// Settings that would change the records or the connection, with a hint for each.
constexpr Names kRefusedSettings[] = {
    {"use.latest.with.metadata", "set use.latest.version or use.schema.id"},
    {"context.name.strategy", "put the context into the URL: https://host/contexts/.NAME"},
    {"rule.executors", "data contract rules are not run"},
    {"schema.registry.ssl.truststore.location",
     "set schema.registry.ssl.ca.location to a PEM file"},
    {"schema.registry.ssl.keystore.location",
     "set schema.registry.ssl.certificate.location and .key.location to PEM files"},
};

const Names* find_refused(std::string_view name) {
  const auto* const found = std::ranges::find(kRefusedSettings, name, &Names::first);
  return found == std::end(kRefusedSettings) ? nullptr : found;
}

const Names* find_setting(std::string_view name) {
  std::string_view bare = name;
  for (const std::string_view prefix : kPrefixes)
    if (name.starts_with(prefix)) bare = name.substr(prefix.size());
  for (const Names& row : kSettings)
    if (row.first == name || row.first == bare) return &row;
  return nullptr;
}

using FormatSettings = std::map<std::string, std::string>;

void translate(const std::string& option, std::string value, FormatSettings& out) {
  const size_t colon = value.find(':');
  if (option == "username" && colon != std::string::npos) {
    out["password"] = value.substr(colon + 1);
    value.resize(colon);
  }
  if (option == "subjectNameStrategy") value.erase(0, value.rfind('.') + 1);
  if (option == "latestCacheTtl") value = value == "-1" ? "87600h" : value + "s";
  if (option == "useSchemaId" && value == "-1") value.clear();
  if (option == "idFormat" && value.ends_with("HeaderSchemaIdSerializer")) value = "header";
  if (option == "idFormat" && value.ends_with("PrefixSchemaIdSerializer")) value = "id";
  out[option] = std::move(value);
}

// `part` is "key" or "value".
FormatSettings format_options(const Config& config, const Options& options,
                              const std::string& part) {
  FormatSettings out = {{"url", config.text("schemaRegistryURL")},
                        {"schema", config.text(part + "Schema")},
                        {"topicHeader", kTopic},
                        {"isKey", part == "key" ? "true" : "false"},
                        {"validate", "false"}};  // the default of the Java classes
  if (options.topics.size() == 1 && !options.pattern) out["topic"] = options.topics.front();
  for (const auto& [name, value] : options.serde_settings) {
    const char* const option = find_setting(name)->second;
    if (option && !name.starts_with(part == "key" ? "value." : "key."))
      translate(option, value, out);
  }
  return out;
}

Result<std::shared_ptr<FetchingFormat>> make_format(const FormatSettings& texts,
                                                    const Location& where, BuildContext& context) {
  const FormatInfo* const info = context.registry().format("schemaRegistry");
  if (!info)
    return Error(ErrorKind::config, "this build was made without the format schemaRegistry",
                 "build it with libprotobuf-dev and libprotoc-dev");
  if (texts.at("url").empty())
    return Error(ErrorKind::config, "Confluent's serializers need a schema registry",
                 "set schemaRegistryURL");
  std::vector<std::pair<std::string, std::string>> given;
  for (const auto& [name, text] : texts)
    if (!text.empty()) given.emplace_back(name, text);
  Result<std::unique_ptr<DataFormat>> made = codec::format_from_texts(*info, given, where, context);
  if (!made) return made.error();
  return std::dynamic_pointer_cast<FetchingFormat>(std::shared_ptr<DataFormat>(std::move(*made)));
}

}  // namespace

std::vector<std::string> serde_classes(const std::string& kind) {
  const std::string plain = "org.apache.kafka.common.serialization.";
  std::vector<std::string> out = {plain + "String" + kind, plain + "ByteArray" + kind};
  for (const Names& row : kClasses) out.push_back(std::string(row.first) + kind);
  return out;
}

bool is_serde_setting(std::string_view name) { return find_setting(name) || find_refused(name); }

Result<std::shared_ptr<Serde>> Serde::make(const Config& config, const Options& options,
                                           Conversion conversion, BuildContext& context) {
  for (const auto& setting : options.serde_settings)
    if (const Names* const refused = find_refused(setting.first))
      return Error(ErrorKind::config, "Confluent's setting " + setting.first + " is not supported",
                   refused->second);
  std::shared_ptr<Serde> out;
  for (const std::string part : {"key", "value"}) {
    const std::string option =
        part + (conversion == Conversion::marshal ? "Serializer" : "Deserializer");
    const auto* const type = std::ranges::find_if(
        kClasses, [&](const Names& row) { return config.text(option).starts_with(row.first); });
    if (type == std::end(kClasses)) {
      if (!config.has(part + "Schema")) continue;
      return Error(ErrorKind::config, part + "Schema has no effect",
                   "set " + option + " to one of Confluent's classes");
    }
    FormatSettings texts = format_options(config, options, part);
    texts["schemaType"] = type->second;
    auto format = make_format(texts, config.where(), context);
    const Result<void> fit = format ? (*format)->check(conversion) : format.error();
    if (!fit) return fit.error();
    if (!out) out = std::make_shared<Serde>();
    out->conversion_ = conversion;
    (part == "key" ? out->key_ : out->value_) = std::move(*format);
  }
  return out;
}

}  // namespace drom::kafka
