// Reads a time from a text. What neither the text nor the settings state is an error: a zone, a
// century, or which of two equal local times is meant. Errors are ErrorKind::data. Pure; any thread.
#pragma once

#include <optional>

#include "expr/date_pattern.hpp"

namespace drom::expr {

struct TimeSettings {
  // For a local time that a change of the clocks skips or repeats.
  enum class AtChange : uint8_t { fail, earlier, later };

  std::shared_ptr<const TimeZone> zone;  // of a text without an offset; may be null
  AtChange at_change = AtChange::fail;
  std::optional<int> first_year;  // of the hundred that `yy` can mean
};

// Fails if the pattern and the settings cannot determine a time.
Result<void> check_time_pattern(const DatePattern& pattern, const TimeSettings& settings);
// The pattern must have passed that check.
Result<WallTime> parse_time(std::string_view text, const DatePattern& pattern,
                            const TimeSettings& settings);
Result<WallTime> parse_iso_time(std::string_view text, const TimeSettings& settings);
// `local` is what the clocks of the zone show.
Result<WallTime> from_local_time(WallTime local, const TimeSettings& settings);

// `text` is one that parse_iso8601() accepts.
inline bool has_iso_offset(std::string_view text) {
  constexpr size_t kDateSize = 10;
  return text.find_first_of("Z+-", kDateSize) != std::string_view::npos;
}

}  // namespace drom::expr
