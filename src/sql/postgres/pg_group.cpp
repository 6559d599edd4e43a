// Group commit of the engine's own writes. It begins only when callers wait for the pool, so its
// pause delays no lone message.
#include "rt/task_failures.hpp"
#include "sql/postgres/pg_core.hpp"

namespace drom::sql {

struct PgGroup {
  // A locked row must not hold up the other writes.
  std::vector<Command> commands{Command{"SET LOCAL lock_timeout = 100", {}}};
  std::optional<Result<std::vector<Rows>>> outcome;
  WaitList ended;
};

namespace {

constexpr milliseconds kGatherTime{3};
constexpr size_t kGroupMax = 64;

async<> write_group(std::shared_ptr<PgCore> core, std::shared_ptr<PgGroup> group) {
  co_await core->real_clock->sleep(kGatherTime);
  if (core->gathering == group) core->gathering.reset();
  group->outcome = co_await run_all_of(core, Caller(), std::move(group->commands), nullptr);
  group->ended.ring_all();
}

}  // namespace

async<std::optional<Result<Rows>>> run_in_group(std::shared_ptr<PgCore> core, Command command) {
  if (!core->gathering || core->gathering->commands.size() > kGroupMax) {
    core->gathering = std::make_shared<PgGroup>();
    spawn_detached(core->io, "sql", write_group(core, core->gathering));
  }
  const std::shared_ptr<PgGroup> group = core->gathering;
  const size_t own = group->commands.size();
  group->commands.push_back(std::move(command));
  const Counted waiting(Outside::of(core->io).answers);
  while (!group->outcome) co_await group->ended.wait(*core->real_clock, milliseconds::max());
  Result<std::vector<Rows>>& all = *group->outcome;
  if (all) co_return std::move((*all)[own]);
  const ErrorKind kind = all.error().kind;
  if (kind == ErrorKind::not_connected || kind == ErrorKind::timeout) co_return all.error();
  co_return std::nullopt;
}

}  // namespace drom::sql
