// Turns the settings of Confluent's serializers into options of the format schemaRegistry.
#include "codec/registry_settings.hpp"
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

// `part` is "key" or "value".
codec::RegistryOptions format_options(const Config& config, const Options& options,
                                      const std::string& part) {
  codec::RegistryOptions out = {{"url", config.text("schemaRegistryURL")},
                                {"schema", config.text(part + "Schema")},
                                {"topicHeader", kTopic},
                                {"isKey", part == "key" ? "true" : "false"},
                                {"validate", "false"}};  // the default of the Java classes
  if (options.topics.size() == 1 && !options.pattern) out["topic"] = options.topics.front();
  for (const auto& [name, value] : options.serde_settings) {
    const char* const option = codec::find_registry_setting(name)->second;
    if (option && !name.starts_with(part == "key" ? "value." : "key."))
      codec::set_registry_option(option, value, out);
  }
  return out;
}

Result<std::shared_ptr<FetchingFormat>> make_format(const codec::RegistryOptions& texts,
                                                    const Location& where, BuildContext& context) {
  if (texts.at("url").empty())
    return Error(ErrorKind::config, "Confluent's serializers need a schema registry",
                 "set schemaRegistryURL");
  const Result<std::shared_ptr<DataFormat>> made =
      codec::make_registry_format(texts, where, context);
  if (!made) return made.error();
  return std::dynamic_pointer_cast<FetchingFormat>(*made);
}

}  // namespace

std::vector<std::string> serde_classes(const std::string& kind) {
  const std::string plain = "org.apache.kafka.common.serialization.";
  std::vector<std::string> out = {plain + "String" + kind, plain + "ByteArray" + kind};
  for (const Names& row : kClasses) out.push_back(std::string(row.first) + kind);
  return out;
}

bool is_serde_setting(std::string_view name) {
  return codec::find_registry_setting(name) || find_refused(name);
}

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
    codec::RegistryOptions texts = format_options(config, options, part);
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
