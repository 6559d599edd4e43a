// The values that a database would not hold as they are, as far as all drivers share them, and how a
// driver reports one. Any thread.
#pragma once

#include <optional>

#include "sql/session_zone.hpp"

namespace drom::sql {

struct ValueChange {
  std::string_view what;  // follows "a parameter"
  std::string_view cure;
};

// Of a time that is bound as the local time of `zone`. Null is UTC.
std::optional<ValueChange> change_as_local_time(const Command& command, const Value& value,
                                                const SessionZone* zone);

// Tells the origin of the command, if it has one. Call it before the command is sent; an error is that
// of the guess.
Result<void> report_change(const Command& command, ValueChange change);

}  // namespace drom::sql
