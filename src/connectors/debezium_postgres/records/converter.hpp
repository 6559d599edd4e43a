// Which of Connect's converters writes the keys or the values, and its settings. Load time.
#pragma once

#include <memory>

#include "connectors/debezium_postgres/records/part.hpp"
#include "connectors/debezium_postgres/records/reader.hpp"
#include "drom/spi/build_context.hpp"
#include "spi/schema_directory.hpp"

namespace drom::capture {

struct Converter {
  // `none` writes JSON, but a text as it is.
  enum class Kind : uint8_t { none, json, string, bytes, avro };
  enum class Subject : uint8_t { topic, record, topic_record };

  Kind kind = Kind::none;
  std::string side;  // key or value
  bool with_schema = false;
  bool replaces_null = false;  // by the default of its schema
  bool decimals_as_numbers = false;

  // Avro only.
  bool with_meta_data = true;
  Subject subject = Subject::topic;
  SchemaDirectory::Id id = SchemaDirectory::Id::confluent;
  size_t id_bytes = 4;  // 0: the id is in a header
  std::map<std::string, std::string> registry_options;
  std::shared_ptr<SchemaDirectory> registry;
};

Converter read_converter(const SettingsReader& settings, const std::string& side);
// Sets Converter::registry, if it needs one. It does not connect.
Result<void> open_registry(Converter& converter, const Location& where, BuildContext& context);
// Puts the id before the Avro `data`, or into `headers`. Pure.
Value with_schema_id(const Converter& converter, uint32_t id, std::string_view data,
                     Object& headers);

}  // namespace drom::capture
