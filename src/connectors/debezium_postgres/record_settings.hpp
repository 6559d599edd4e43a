// The settings of Kafka Connect and Debezium that shape a record: converters, transforms and masks.
// A route has them as additionalProperties.NAME. Load time; read-only afterwards.
#pragma once

#include <functional>
#include <map>

#include "connectors/debezium_postgres/records/converter.hpp"
#include "connectors/debezium_postgres/records/masks.hpp"

namespace drom::capture {

inline constexpr std::string_view kRecordPrefix = "additionalProperties.";

using Transform = std::function<Result<void>(Draft&)>;

struct RecordSettings {
  // With a converter, columns have Debezium's schemas, and null is replaced as these demand.
  bool has_schemas() const {
    return key.kind != Converter::Kind::none || value.kind != Converter::Kind::none;
  }
  bool converts() const { return has_schemas() || !transforms.empty(); }

  Converter key, value;
  std::vector<Transform> transforms;
  // All that transforms read of Draft::content: these fields, and which columns have changed.
  std::vector<std::string> routed_by;
  bool compares_rows = false;

  std::vector<ColumnMask> masks;                 // the first that matches counts
  std::vector<NameFilter::Pattern> key_columns;  // in the order of the key
  Adjustment schema_names = Adjustment::none, field_names = Adjustment::none;
  bool includes_unknown = false;
  std::string delimiter;
  enum class Release : uint8_t { current, v2_0, v1_9 };
  Release release = Release::current;  // of Debezium, whose values are written

  milliseconds heartbeat_every{};                 // 0: never
  std::string heartbeat_prefix, heartbeat_topic;  // the latter can be empty
};

bool is_record_setting(std::string_view name);
// One error "NAME: why" for each setting that a route would refuse. None has a secret.
std::vector<Error> check_record_settings(const std::map<std::string, std::string>& settings);
Result<RecordSettings> read_record_settings(const Config& config, BuildContext& context);

}  // namespace drom::capture
