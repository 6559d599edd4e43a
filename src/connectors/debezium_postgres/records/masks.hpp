// Debezium's masks, hashes and truncation of columns. They work on PostgreSQL's texts, before any
// format sees a row. Pure.
#pragma once

#include "connectors/debezium_postgres/records/reader.hpp"
#include "connectors/debezium_postgres/values.hpp"

namespace drom::capture {

struct ColumnMask {
  // The stricter kinds come first. `java_hash` is of a text as ObjectOutputStream writes it.
  enum class Kind : uint8_t { stars, java_hash, hash, truncate };

  // False if it cannot work on values of the type.
  bool fits(const Type& type) const;
  // A value that cannot be masked or hashed becomes null.
  Value apply(const Value& text, const Type& type) const;

  Kind kind = Kind::stars;
  NameFilter columns;
  size_t length = 0;
  std::string algorithm, salt;
};

std::vector<ColumnMask> read_masks(const SettingsReader& settings);

}  // namespace drom::capture
