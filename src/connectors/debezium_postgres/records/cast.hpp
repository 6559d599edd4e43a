// The casts of Kafka's transform Cast that need no arithmetic of Java. Pure.
#pragma once

#include "connectors/debezium_postgres/records/part.hpp"

namespace drom::capture {

inline constexpr std::string_view kCasts =
    "it widens integers, turns integers and numeric(P, S) into float64 or string, and __deleted into boolean";

// `type` is as JsonConverter names it.
Result<void> cast_field(Part& part, const std::string& type);

}  // namespace drom::capture
