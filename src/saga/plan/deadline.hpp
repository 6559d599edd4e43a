// When the `deadline` of a saga or a wait has come, and how early it can be checked. Pure.
#pragma once

#include <set>

#include "drom/spi/build_context.hpp"
#include "expr/calendar.hpp"
#include "machines/saga_state.hpp"

namespace drom::saga {

inline constexpr milliseconds kTimeoutMax{int64_t{3660} * 86'400'000};
// A later deadline, such as 9999-12-31 for "never", would overflow the clocks.
inline constexpr milliseconds kDeadlineMax = std::chrono::years(100);

// `timeout` limits it, and stands in for a missing value. `zone` can be null.
Result<milliseconds> time_left(const Value& deadline, std::optional<milliseconds> timeout,
                               const expr::ZonePtr& zone, WallTime now);

OptionSpec zone_option();
// Checks `timeZone` and a constant `deadline`, and returns that zone or null.
expr::ZonePtr check_deadline(const StepSpec& spec, const Config& config, BuildContext& context);
// For a wait in `parent` behind these rules: true if the route decides whether a saga gets there.
bool is_guarded(std::span<const Rule> rules, size_t parent);
// True if the deadline reads the first message or these `options` of the saga, and nothing else.
bool is_known_at_start(const Config& config, const std::set<std::string>& options);

}  // namespace drom::saga
