// Work that outlives the exchange that began it. At shutdown the engine waits for it before it
// closes producers, and cancels it at the shutdown timeout. Each user limits its own share.
// Shard thread only.
#pragma once

#include "drom/spi/build_context.hpp"
#include "rt/task_group.hpp"

namespace drom {

struct BackgroundWork {
  static BackgroundWork& of(BuildContext& context) {
    return context.shared<BackgroundWork>(
        [&] { return std::make_shared<BackgroundWork>(context.shard()); });
  }
  explicit BackgroundWork(const Shard& shard) : tasks(shard.io, shard.clock, shard.log) {}

  TaskGroup tasks;
  size_t exchanges = 0;        // queued or running in the tasks; reported when they are abandoned
  uint64_t failed_copies = 0;  // as of wireTap or in a group: no source learns of these failures
};

}  // namespace drom
