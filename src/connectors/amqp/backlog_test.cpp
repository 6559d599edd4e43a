#include "connectors/amqp/backlog.hpp"

#include <gtest/gtest.h>

#include <deque>

#include "drom/rt/random.hpp"

namespace drom::jms {
namespace {

// Messages arrive, run ahead of their commits, and fail at random.
TEST(Backlog, EveryMessageCommitsOnceAndInTheOrderOfItsGroup) {
  constexpr uint64_t kCount = 60;
  const auto group = [](uint64_t id) { return std::to_string(id % 3); };
  for (uint64_t seed = 0; seed < 200; ++seed) {
    Rng rng(seed);
    Backlog backlog;
    std::deque<uint64_t> running;
    std::vector<uint64_t> expected = {0, 1, 2};
    uint64_t arrived = 0;
    uint64_t done = 0;
    for (int tick = 0; done < kCount; ++tick) {
      ASSERT_LT(tick, 100'000) << "seed " << seed;
      const SteadyTime now{milliseconds(tick)};
      if (running.empty() || rng.between(0, 1) == 0) {
        std::optional<uint64_t> id = backlog.next(now);
        if (!id && arrived < kCount) id = arrived++;
        if (id && !backlog.holds_back(*id, group(*id))) running.push_back(*id);
        continue;
      }
      const uint64_t id = running.front();
      running.pop_front();
      if (rng.between(0, 4) == 0) {
        backlog.retry(id, group(id), now + milliseconds(rng.between(1, 20)));
      } else if (backlog.overtakes(id, group(id))) {
        backlog.put_back(id, group(id));
      } else {
        ASSERT_EQ(std::exchange(expected[id % 3], id + 3), id) << "seed " << seed;
        backlog.settled(id, group(id));
        ++done;
      }
    }
  }
}

}  // namespace
}  // namespace drom::jms
