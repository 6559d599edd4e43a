#include "spi/engine_task.hpp"

#include "rt/task_group.hpp"
#include "spi/placement.hpp"

namespace drom {
namespace {

struct EngineTask {
  async<Result<void>> start(std::string title) {
    group.spawn(std::move(title), task.run());
    co_return Result<void>();
  }
  async<> stop(milliseconds limit) {
    task.stop();
    return group.stop(limit, limit);
  }

  PeriodicTask task;
  TaskGroup group;
};

}  // namespace

void run_with_engine(const std::string& title, PeriodicTask::Options options, milliseconds limit,
                     BuildContext& context) {
  if (Placement::of(context).seat().home())
    run_on_each_shard(title, std::move(options), limit, context);
}

void run_on_each_shard(const std::string& title, PeriodicTask::Options options, milliseconds limit,
                       BuildContext& context) {
  const Shard shard = context.shard();
  const auto work =
      std::make_shared<EngineTask>(PeriodicTask(shard.clock, shard.log, std::move(options)),
                                   TaskGroup(shard.io, shard.clock, shard.log));
  context.on_start(title, [work, title] { return work->start(title); });
  context.on_stop(title, [work, limit] { return work->stop(limit); });
}

}  // namespace drom
