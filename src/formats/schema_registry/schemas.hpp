// The schemas of one format: fetched one at a time, compiled once, and kept. Event loop thread only.
#pragma once

#include "formats/schema_registry/options.hpp"
#include "rt/gate.hpp"
#include "spi/fetching_format.hpp"
#include "spi/schema_directory.hpp"

namespace drom::schema_registry {

struct Schema {
  std::string type;
  std::unique_ptr<Codec> codec;
  std::string id = {};  // as marshal writes it
  SteadyTime expires = SteadyTime::max();
};

// A key is the result of key_of(), or one of these for the schema that the route has chosen.
inline constexpr std::string_view kWriting = "writing";
inline constexpr std::string_view kReading = "reading";

class Schemas {
 public:
  Schemas(Config config, OwnSchema own, Client client, BuildContext& context);

  Result<void> check(Conversion conversion) const;
  bool has_reader() const;
  // `id` is the result of take_id(). Topics can lie in contexts that count their ids separately.
  std::string key_of(std::string_view id, const Headers& headers) const;
  bool is_fresh(std::string_view key) const;
  // Errors: data if a record's own schema is unknown or unusable; others hold for all messages.
  async<Result<void>> fetch(std::string key);
  const Schema* find(std::string_view key) const;
  async<Result<uint32_t>> id_of(std::string subject, std::string avro, SchemaDirectory::Id kind);

 private:
  struct Failure {
    Error error;
    SteadyTime until;
  };

  bool uses_latest(Conversion conversion) const;
  Result<std::string> subject(const Codec* own) const;
  std::string id_path_for(std::string_view key) const;
  Result<void> remember(const std::string& key, Result<Schema> loaded);
  async<Result<Schema>> load_chosen(Conversion conversion);
  async<Result<Schema>> load(std::string path, bool writes);
  async<Result<Schema>> compile(Document& document, Texts texts, std::string name);
  async<Result<Document>> publish(std::string subject, std::string file, Document document);
  Result<Schema> with_id(Schema schema, const Document& document) const;

  Config config_;
  std::string topic_header_;
  OwnSchema own_;
  Client client_;
  Shard s_;
  GuessSite site_;
  std::shared_ptr<Gate> turn_;
  std::map<std::string, Schema, std::less<>> known_;
  std::map<std::string, Failure> failures_;
  std::map<std::string, std::string> published_;  // the versions of imported files
};

}  // namespace drom::schema_registry
