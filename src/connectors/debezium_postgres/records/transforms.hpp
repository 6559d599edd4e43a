// The single message transforms of Kafka Connect and Debezium. Each changes a Draft, and fails where
// the original would stop its connector. Pure.
#pragma once

#include "connectors/debezium_postgres/record_settings.hpp"

namespace drom::capture {

// Reads `transforms` and `predicates`, and their settings.
void read_transforms(const SettingsReader& settings, RecordSettings& out);

// These take the name of a class without its package, and return nothing for an unknown one.
Transform kafka_transform(std::string_view type, const SettingsReader& in);
Transform debezium_transform(std::string_view type, const SettingsReader& in,
                             RecordSettings& records);

// Replaces a text that matches as a whole; nullopt for any other.
using Renaming = std::function<Result<std::optional<std::string>>(const std::string&)>;
Renaming read_renaming(const SettingsReader& in);  // from `regex` and `replacement`
// As Java's Struct.get(): null in a field becomes its default.
void take_defaults(Part& parent);
Error missing_field(const std::string& name);

}  // namespace drom::capture
