// Any text is refused or is a schedule whose next run does not depend on when one asks for it.
#include <cstdint>

#include "expr/cron.hpp"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto cron = drom::expr::Cron::parse(text, "Europe/Paris");
  if (!cron) return 0;
  // One second before the two clock changes of 2024.
  for (const int64_t start : {1'711'846'799, 1'729'990'799}) {
    drom::WallTime time{std::chrono::seconds(start)};
    for (int run = 0; run < 3; ++run) {
      const auto next = cron->next(time);
      if (!next) break;
      DROM_ASSERT(*next > time);
      DROM_ASSERT(cron->next(time + (*next - time) / 2) == next);
      DROM_ASSERT(cron->next(*next - drom::microseconds(1)) == next);
      time = *next;
    }
  }
  return 0;
}
