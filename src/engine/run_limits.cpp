#include "engine/run_limits.hpp"

#include <unistd.h>

#include "config/option_value.hpp"
#include "config/properties.hpp"
#include "rt/standard_streams.hpp"

namespace drom {
namespace {

constexpr int64_t kRunLimitMax = 1'000'000'000;

}  // namespace

RunLimits read_run_limits(const EngineProperties& properties, Diagnostics& problems) {
  const auto read = [&](const std::string& what) -> int64_t {
    const std::string own = std::string(kRunLimitPrefix) + "max" + what;
    const std::string of_camel = "camel.main.durationMax" + what;
    const auto theirs = resolved_property(properties, of_camel);
    const auto ours = resolved_property(properties, own);
    if (!ours && !theirs) return 0;
    const std::string& text = ours ? *ours : *theirs;
    const std::optional<int64_t> number = parse_integer(text);
    if (number && *number <= kRunLimitMax) return std::max<int64_t>(*number, 0);
    problems.error("E0212", {}, (ours ? own : of_camel) + " is '" + text + "'",
                   "write a whole number up to 1000000000, or 0 for no limit");
    return 0;
  };
  return {read("Messages"), std::chrono::seconds(read("Seconds")),
          std::chrono::seconds(read("IdleSeconds"))};
}

// The cursor returns to the start of the line, so that a line of the log replaces it.
void show_progress(const std::string& line) {
  if (::isatty(STDERR_FILENO) == 1) write_log_line("\033[K" + line + "\r");
}

}  // namespace drom
