#include "connectors/debezium_postgres/records/converter.hpp"

#include "base/text.hpp"
#include "codec/registry_settings.hpp"

namespace drom::capture {
namespace {

void read_confluent(const SettingsReader& in, Converter& out) {
  const std::string package = "io.confluent.kafka.serializers.subject.";
  out.subject = static_cast<Converter::Subject>(
      in.choice(out.side + ".subject.name.strategy",
                {package + "TopicNameStrategy", package + "RecordNameStrategy",
                 package + "TopicRecordNameStrategy"}));
  out.registry_options["url"] = in.required("schema.registry.url");
  in.choice("use.latest.version", {"false"});
  for (const std::string& name : in.names()) {
    const codec::RegistrySetting* const known = codec::find_registry_setting(name);
    if (!known || (known->second &&
                   is_among(known->second, {"useSchemaId", "idFormat", "subject", "references"})))
      continue;
    std::string value = in.text(name);
    if (known->second)
      codec::set_registry_option(known->second, std::move(value), out.registry_options);
  }
}

// The defaults are those of the release whose API the URL names. Release 3 also has the API of 2.
void read_apicurio(const SettingsReader& in, Converter& out) {
  const SettingsReader registry = in.below("apicurio.registry");
  std::string url(trim(registry.required("url"), "/"));
  const bool third = url.ends_with("/v3");
  if (third) url.back() = '2';
  if (!url.ends_with("/v2") && url.find('{') == kNone)
    registry.refuse("url", "it names no API of Apicurio 2 or 3",
                    "end it with /apis/registry/v2 or /v3");
  out.registry_options = {
      {"url", url},
      {"autoRegisterSchemas", registry.flag("auto-register", false) ? "true" : "false"}};
  const bool by_content =
      registry.has("use-id") ? registry.choice("use-id", {"globalId", "contentId"}) == 1 : third;
  out.id = by_content ? SchemaDirectory::Id::content : SchemaDirectory::Id::global;
  out.id_bytes = registry.flag("as-confluent", false) || third ? 4 : 8;
  if (registry.has("id-handler")) {
    const std::string package = "io.apicurio.registry.serde.";
    const size_t handler = registry.choice(
        "id-handler", {package + "Legacy4ByteIdHandler", package + "Default4ByteIdHandler",
                       package + "Legacy8ByteIdHandler", package + "DefaultIdHandler"});
    out.id_bytes = handler < 2 ? 4 : 8;
  }
  if (registry.flag("headers.enabled", !third)) out.id_bytes = 0;
  // The record's own schema is looked up, with all its parts in one text.
  for (const char* const idle :
       {"find-latest", "check-period-ms", "dereference-schema", "auto-register.if-exists"})
    registry.text(idle);
  for (const auto& [setting, option] : {std::pair("username", "username"),
                                        {"password", "password"},
                                        {"service.token.endpoint", "oauth2TokenEndpoint"},
                                        {"client.id", "oauth2ClientId"},
                                        {"client.secret", "oauth2ClientSecret"},
                                        {"client.scope", "oauth2Scope"}})
    out.registry_options[option] =
        registry.below("auth").text(setting, in.below("apicurio.auth").text(setting));
}

}  // namespace

Converter read_converter(const SettingsReader& settings, const std::string& side) {
  Converter out;
  out.side = side;
  const std::string name = side + ".converter", type = settings.text(name);
  const SettingsReader in = settings.below(name);
  const bool confluent = type == "io.confluent.connect.avro.AvroConverter";
  if (confluent || type == "io.apicurio.registry.utils.converter.AvroConverter") {
    out.kind = Converter::Kind::avro;
    out.with_meta_data = in.flag("connect.meta.data", true);
    out.replaces_null = !in.flag("ignore.default.for.nullables", false);
    confluent ? read_confluent(in, out) : read_apicurio(in, out);
    // These belong to other converters, or to types that no column has.
    for (const char* const idle : {"schemas.enable", "schemas.cache.config",
                                   "enhanced.avro.schema.support", "schema.registry.url"})
      in.text(idle);
    return out;
  }
  if (type == "org.apache.kafka.connect.json.JsonConverter") {
    out.kind = Converter::Kind::json;
    out.with_schema = in.flag("schemas.enable", true);
    out.replaces_null = in.flag("replace.null.with.default", true);
    out.decimals_as_numbers = in.choice("decimal.format", {"base64", "numeric"}) == 1;
  } else if (type == "org.apache.kafka.connect.storage.StringConverter") {
    out.kind = Converter::Kind::string;
    out.decimals_as_numbers = true;
    in.choice("converter.encoding", {"UTF-8", "UTF8"});
  } else if (is_among(type, {"org.apache.kafka.connect.converters.ByteArrayConverter",
                             "io.debezium.converters.BinaryDataConverter",
                             "io.debezium.converters.ByteArrayConverter",
                             "io.debezium.converters.ByteBufferConverter"})) {
    out.kind = Converter::Kind::bytes;
  } else if (!type.empty() || !in.names().empty()) {
    settings.refuse(
        name, type.empty() ? "it is missing" : "the route does not write what " + type + " does",
        "name the class of Kafka's JsonConverter, StringConverter or ByteArrayConverter, or of Confluent's or Apicurio's AvroConverter");
  }
  in.ignore_rest();  // as these converters do
  return out;
}

Result<void> open_registry(Converter& converter, const Location& where, BuildContext& context) {
  if (converter.kind != Converter::Kind::avro) return {};
  const Result<std::shared_ptr<DataFormat>> format =
      codec::make_registry_format(converter.registry_options, where, context);
  if (!format) return format.error();
  converter.registry = std::dynamic_pointer_cast<SchemaDirectory>(*format);
  return {};
}

Value with_schema_id(const Converter& converter, uint32_t id, std::string_view data,
                     Object& headers) {
  std::string front(converter.id_bytes == 0 ? 4 : converter.id_bytes - 3, '\0');
  for (const unsigned shift : {24U, 16U, 8U, 0U}) front += static_cast<char>(id >> shift);
  if (converter.id_bytes == 0) {
    const std::string prefix = "apicurio." + converter.side;
    headers.set(prefix + (converter.id == SchemaDirectory::Id::global ? ".globalId" : ".contentId"),
                Bytes(std::exchange(front, {})));
    headers.set(prefix + ".encoding", "BINARY");
  }
  return Bytes(std::move(front.append(data)));
}

}  // namespace drom::capture
