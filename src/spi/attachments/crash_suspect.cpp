#include "spi/attachments/crash_suspect.hpp"

#include "rt/process_stats.hpp"
#include "rt/run_all.hpp"

namespace drom {
namespace {

constexpr milliseconds kWaitsAfter{1000};
constexpr uint64_t kGrowthBytesMax = 16 << 20;

async<> run_and_ring(async<> work, Alarm& ended) {
  const std::shared_ptr<void> rings(nullptr, [&ended](void*) { ended.ring(); });
  co_await std::move(work);
}

async<> watch_send(const CrashSuspect& suspect, Alarm& ended) {
  const uint64_t limit = resident_memory_bytes() + kGrowthBytesMax;
  bool counts = true;
  while (true) {
    const bool has_ended = co_await ended.wait(kWaitsAfter);
    const bool now = has_ended || resident_memory_bytes() > limit;
    if (std::exchange(counts, now) != now) co_await suspect.note(counts);
    if (has_ended) co_return;
  }
}

}  // namespace

async<> send_as_suspect(std::shared_ptr<const CrashSuspect> suspect, async<> work, Clock& clock) {
  const std::unique_ptr<Alarm> ended = clock.make_alarm();
  std::vector<async<>> both;
  both.push_back(run_and_ring(std::move(work), *ended));
  both.push_back(watch_send(*suspect, *ended));
  co_await run_all(std::move(both));
}

}  // namespace drom
