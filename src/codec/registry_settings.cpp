#include "codec/registry_settings.hpp"

namespace drom::codec {
namespace {

// Each can have one of kSettingPrefixes. Those without an option change no record here: they choose Java
// classes, tune caches and retries, or compare a class with a schema.
constexpr std::string_view kSettingPrefixes[] = {"schema.registry.", "key.", "value."};
constexpr RegistrySetting kRegistrySettings[] = {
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

}  // namespace

const RegistrySetting* find_registry_setting(std::string_view name) {
  std::string_view bare = name;
  for (const std::string_view prefix : kSettingPrefixes)
    if (name.starts_with(prefix)) bare = name.substr(prefix.size());
  for (const RegistrySetting& row : kRegistrySettings)
    if (row.first == name || row.first == bare) return &row;
  return nullptr;
}

void set_registry_option(const std::string& option, std::string value, RegistryOptions& out) {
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

Result<std::shared_ptr<DataFormat>> make_registry_format(const RegistryOptions& texts,
                                                         const Location& where,
                                                         BuildContext& context) {
  const FormatInfo* const info = context.registry().format("schemaRegistry");
  if (!info)
    return Error(ErrorKind::config, "this build was made without the format schemaRegistry",
                 "build it with libprotobuf-dev and libprotoc-dev");
  std::vector<std::pair<std::string, std::string>> given;
  for (const auto& [name, text] : texts)
    if (!text.empty()) given.emplace_back(name, text);
  Result<std::unique_ptr<DataFormat>> made = format_from_texts(*info, given, where, context);
  if (!made) return made.error();
  return std::shared_ptr<DataFormat>(std::move(*made));
}

}  // namespace drom::codec
