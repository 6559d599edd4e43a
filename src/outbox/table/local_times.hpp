// Times without a zone in a table that is not ours: the option timeZone, and what suggests that it
// is missing. Load time and event loop thread.
#pragma once

#include <optional>
#include <string>

#include "outbox/table/shape.hpp"

namespace drom::outbox {

// UTC, an offset like +02:00, or a name like Europe/Berlin. Abbreviations and UTC+2 are refused,
// because the databases disagree on them.
Result<std::string> checked_zone(const std::string& text);

// An error of kind config if the database does not know the zone of the shape.
async<Result<void>> require_zone(sql::Database& database, TableShape shape);

// For a resolved shape without timeZone whose times seem to be local: the database's zone is not
// UTC, or the newest row was created in the future. Errors only cost the warning.
async<std::optional<Error>> zone_warning(sql::Database& database, TableShape shape);

}  // namespace drom::outbox
