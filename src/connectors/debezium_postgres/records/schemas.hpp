// The schemas of Debezium's columns, and the texts that converters write for a schema. Pure.
#pragma once

#include "connectors/debezium_postgres/records/converter.hpp"

namespace drom::capture {

// What the catalog says of a column beyond its Type.
struct ColumnFacts {
  std::string type_name;  // without domains and array
  Value labels;           // of an enum, with commas
  bool required = false;
  std::string default_sql;
};

// Its `type` is empty if Debezium does not know that of the column.
Part column_part(const Type& type, const ColumnFacts& facts, const Encoding& encoding);
// The payload of the outbox router with a schema that fits it; nullopt if it stays a text.
std::optional<Part> expanded_part(std::string_view text, const std::string& name, bool keeps_nulls);

// As JsonConverter writes it.
std::string connect_schema(const Part& part, const Encoding& encoding);
// As the class AvroData of both converters makes it.
Result<Value> avro_schema(const Part& part, const Encoding& encoding, const Converter& converter);

}  // namespace drom::capture
