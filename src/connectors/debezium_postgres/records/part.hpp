// A value of Kafka Connect with its schema. It names the origin of its content instead of holding
// it, so transforms and schemas are worked out once for all changes of a kind. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "connectors/debezium_postgres/values.hpp"

namespace drom::capture {

inline constexpr std::string_view kConnectDecimal = "org.apache.kafka.connect.data.Decimal";

struct Part {
  enum class From : uint8_t {
    json,
    fields,
    before,
    after,
    key,
    other_key,
    commit_time,
    read_time,
    xid,
    lsn
  };

  bool is_null() const { return from == From::json && json == "null"; }
  const Part* find(std::string_view wanted) const;
  Part& add(std::string as, Part part);
  void set_null();

  std::string type{};  // as JsonConverter names it; empty: there is no schema
  bool optional = false;
  std::string name{};
  int64_t version = 0;
  std::string doc{};
  Object parameters{};
  Value fallback{};            // its default, as PostgreSQL's text
  std::string field{};         // its name in a struct
  std::vector<Part> fields{};  // an array has one, for its items

  From from = From::json;
  std::string json = "null";
  size_t column = 0;
  int64_t unit_ns = 1;  // of a time
  Type column_type{};
  Value if_null{};         // the text that stands for null
  std::string shown_as{};  // the JSON that stands for any other content
};

// Where the parts of one record have their content. Keys are read from rows without masks.
struct Content {
  const List &before, &after, &key, &other_key;
  int64_t commit_us = 0, read_us = 0, xid = 0, lsn = 0;
};

// A record on its way through the transforms.
struct Draft {
  const Content& content;  // of the first record of its kind; see RecordSettings::routed_by
  std::string topic{};
  Part key{}, value{};
  std::vector<Part> headers{};  // one without a type stands for a header of the outbox router
  bool dropped = false;
  Part deleted{};  // of a tombstone: the envelope before it, without its row
};

Part text_part(std::string_view text);
Part struct_part(std::string name);
Part nullable(Part part);

// In the order of the values of schemaNameAdjustmentMode.
enum class Adjustment : uint8_t { none, avro, avro_unicode };
std::vector<std::string> adjustment_modes();
// `kept` has further signs that can follow the first: the dot, in the name of a schema.
std::string adjusted(std::string_view name, Adjustment mode, std::string_view kept = ".");
}  // namespace drom::capture
