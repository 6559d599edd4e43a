#include "formats/schema_registry/schemas.hpp"

#include "formats/schema_registry/schema_id.hpp"

namespace drom::schema_registry {
namespace {

constexpr size_t kKeptMax = 1000;
constexpr milliseconds kFailureHold{1000};  // so that waiting messages share one failed request

bool is_chosen(std::string_view key) { return key == kWriting || key == kReading; }

}  // namespace

Schemas::Schemas(Config config, OwnSchema own, Client client, BuildContext& context)
    : config_(std::move(config)),
      topic_header_(config_.has("topic") ? "" : config_.text("topicHeader")),
      own_(std::move(own)),
      client_(std::move(client)),
      s_(context.shard()),
      site_(context, config_.where()),
      turn_(std::make_shared<Gate>(s_.clock)) {}

bool Schemas::has_reader() const {
  return !own_.document.text.empty() || config_.flag("useLatestVersion") ||
         config_.has("useSchemaId");
}

bool Schemas::uses_latest(Conversion conversion) const {
  return config_.flag("useLatestVersion") || (conversion == Conversion::marshal && !has_reader());
}

Result<void> Schemas::check(Conversion conversion) const {
  const bool by_id = config_.has("useSchemaId");
  const bool registers =
      config_.given("autoRegisterSchemas") && config_.flag("autoRegisterSchemas");
  if (config_.flag("useLatestVersion") && (by_id || registers))
    return Error(ErrorKind::config, "useLatestVersion excludes useSchemaId and autoRegisterSchemas",
                 "remove one of them");
  if (config_.text("subject").starts_with(":."))  // ids differ between contexts
    return Error(ErrorKind::config, "the subject names a context",
                 "put it into the url: https://host/contexts/.NAME");
  const bool needs_subject = conversion == Conversion::marshal || uses_latest(conversion);
  if (by_id || !needs_subject || config_.has("subject")) return {};
  const std::string& strategy = config_.text("subjectNameStrategy");
  if (strategy.starts_with("Topic") && !config_.has("topic"))
    return Error(ErrorKind::config, strategy + " needs one topic", "set `topic`, or `subject`");
  if (strategy != "TopicNameStrategy" && own_.document.text.empty())
    return Error(ErrorKind::config, strategy + " needs the name of the record",
                 "set `schema`, or `subject`");
  return {};
}

Result<std::string> Schemas::subject(const Codec* own) const {
  if (config_.has("subject")) return config_.text("subject");
  const std::string& strategy = config_.text("subjectNameStrategy");
  const std::string topic = strategy.starts_with("Topic") ? config_.text("topic") + "-" : "";
  if (strategy == "TopicNameStrategy") return topic + (config_.flag("isKey") ? "key" : "value");
  if (own && !own->record_name().empty()) return topic + own->record_name();
  return Error(ErrorKind::denied, strategy + " needs a record, or a JSON schema with a title",
               "set `subject`");
}

std::string Schemas::key_of(std::string_view id, const Headers& headers) const {
  const Value* const topic = topic_header_.empty() ? nullptr : headers.find(topic_header_);
  return std::string(id).append(topic ? topic->raw() : "");
}

std::string Schemas::id_path_for(std::string_view key) const {
  const std::string_view id = *take_id(key);
  const std::string topic = key.empty() ? config_.text("topic") : std::string(key);
  if (config_.has("subject") || topic.empty() ||
      config_.text("subjectNameStrategy") != "TopicNameStrategy")
    return id_path(id, config_.text("subject"));
  return id_path(id, topic + (config_.flag("isKey") ? "-key" : "-value"));
}

const Schema* Schemas::find(std::string_view key) const {
  const auto found = known_.find(key);
  return found == known_.end() ? nullptr : &found->second;
}

bool Schemas::is_fresh(std::string_view key) const {
  const Schema* const schema = find(key);
  return schema && (schema->expires == SteadyTime::max() || s_.clock.steady() < schema->expires);
}

async<Result<void>> Schemas::fetch(std::string key) {
  const Gate::Permit turn = co_await turn_->acquire();
  if (is_fresh(key)) co_return Result<void>();
  const SteadyTime now = s_.clock.steady();
  std::erase_if(failures_, [&](const auto& entry) { return entry.second.until <= now; });
  if (failures_.contains(key)) co_return failures_.at(key).error;
  const Conversion conversion = key == kWriting ? Conversion::marshal : Conversion::unmarshal;
  auto loading = is_chosen(key) ? load_chosen(conversion) : load(id_path_for(key), false);
  Result<Schema> loaded = co_await std::move(loading);
  co_return remember(key, std::move(loaded));
}

async<Result<uint32_t>> Schemas::id_of(std::string subject, std::string avro,
                                       SchemaDirectory::Id kind) {
  const bool registers = config_.flag("autoRegisterSchemas");
  const Document schema{.type = std::string(kAvro), .text = std::move(avro)};
  auto asking = kind == SchemaDirectory::Id::confluent
                    ? client_.find(subject, schema, registers)
                    : client_.find_artifact(subject, schema.text, registers);
  const Result<Document> found = co_await std::move(asking);
  if (!found) co_return found.error();
  const uint32_t id = kind == SchemaDirectory::Id::global ? found->global_id : found->id;
  if (id == 0) co_return Error(ErrorKind::denied, "the schema registry has answered without an id");
  co_return id;
}

Result<void> Schemas::remember(const std::string& key, Result<Schema> loaded) {
  const SteadyTime now = s_.clock.steady();
  if (loaded) {
    if (known_.size() >= kKeptMax)
      std::erase_if(known_, [](const auto& entry) { return !is_chosen(entry.first); });
    known_.insert_or_assign(key, std::move(*loaded));
    return {};
  }
  Error& error = loaded.error();
  if (known_.contains(key) && error.retryable()) {
    s_.log.warn("schemaRegistry", "the last known version stays in use: " + error.message());
    known_.at(key).expires = now + std::max(kFailureHold, config_.duration("latestCacheTtl"));
    return {};
  }
  if (error.kind == ErrorKind::rejected)
    error.kind = is_chosen(key) ? ErrorKind::denied : ErrorKind::data;
  if (error.retryable())
    error.retry_after = std::max(kFailureHold, error.retry_after.value_or(kFailureHold));
  failures_.emplace(key, Failure{error, now + kFailureHold});
  return error;
}

async<Result<Schema>> Schemas::load_chosen(Conversion conversion) {
  const bool writes = conversion == Conversion::marshal;
  if (config_.has("useSchemaId"))
    co_return co_await load(id_path_for(number_id(config_.integer("useSchemaId"))), writes);
  Result<Schema> schema = Schema();
  if (!own_.document.text.empty())
    schema = co_await compile(own_.document, own_.files, "the schema");
  if (!schema || (!writes && !uses_latest(conversion))) co_return schema;
  const Result<std::string> name = subject(schema->codec.get());
  if (!name) co_return name.error();
  if (uses_latest(conversion)) {
    schema = co_await load(version_path(*name, "latest"), writes);
    if (schema) schema->expires = s_.clock.steady() + config_.duration("latestCacheTtl");
    if (!schema && schema.error().status == 404)
      schema.error().hint = "register a schema in this subject, or give the route its schema";
    co_return schema;
  }
  const Result<Document> found = co_await publish(*name, kOwnProto, own_.document);
  if (!found) co_return found.error();
  co_return with_id(std::move(*schema), *found);
}

// An imported file gets its import path as its subject, as in Confluent's clients.
async<Result<Document>> Schemas::publish(std::string subject, std::string file, Document document) {
  for (const std::string& name : own_.imports[file]) {
    const auto text = std::ranges::find(own_.files, name, &Texts::value_type::first);
    if (text == own_.files.end()) continue;  // built in
    if (!published_.contains(name)) {
      const Document imported{.type = document.type, .text = text->second};
      Result<Document> found = co_await publish(name, name, imported);
      if (!found) co_return found;
      published_[name] = found->version;
    }
    document.references.push_back({name, name, published_[name]});
  }
  co_return co_await client_.find(std::move(subject), std::move(document),
                                  config_.flag("autoRegisterSchemas"));
}

async<Result<Schema>> Schemas::load(std::string path, bool writes) {
  Result<Document> document = co_await client_.get(path);
  if (!document) co_return std::move(document.error());
  Result<Schema> schema =
      co_await compile(*document, Texts(), "the schema at " + path.substr(0, path.find('?')));
  if (!schema || !writes) co_return schema;
  if (config_.has("useSchemaId")) document->id = config_.integer("useSchemaId");
  co_return with_id(std::move(*schema), *document);
}

async<Result<Schema>> Schemas::compile(Document& document, Texts texts, std::string name) {
  const std::string& wanted = own_.document.type;
  if (!wanted.empty() && document.type != wanted)
    co_return Error(ErrorKind::rejected, name + " is not of the type " + wanted,
                    "a format without `schema` and `schemaType` reads all types");
  Result<void> resolved = co_await client_.resolve(document.references, texts);
  if (!resolved) co_return std::move(resolved.error());
  CodecOptions options = codec_options(config_);
  options.site = site_;
  auto codec = make_codec(document.type, document.text, texts, options);
  if (!codec)
    co_return Error(ErrorKind::rejected, name + " cannot be used: " + codec.error().what,
                    codec.error().hint);
  Schema out{.type = document.type, .codec = std::move(*codec)};
  co_return out;
}

Result<Schema> Schemas::with_id(Schema schema, const Document& document) const {
  const bool by_number = config_.text("idFormat") == "id";
  if (by_number && document.id == 0)
    return Error(ErrorKind::denied, "the schema registry has answered without an id");
  schema.id = by_number ? number_id(document.id) : guid_id(document.guid);
  if (!schema.id.empty()) return schema;
  return Error(ErrorKind::denied, "the schema registry has answered without a GUID",
               "set idFormat: id; GUIDs need Confluent Platform 8");
}

}  // namespace drom::schema_registry
