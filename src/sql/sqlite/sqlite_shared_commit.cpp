// The event loop's side of a shared commit. Its first member starts a task that queues for the turn
// like any writer. So the commit serves those that were waiting already, and nobody waits for more.
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/this_coro.hpp>

#include "sql/sqlite/sqlite_core.hpp"

namespace drom::sql {
namespace {

constexpr size_t kMembersMax = 128;
constexpr milliseconds kGroupAgeMax{10};

async<> commit_in_turn(std::shared_ptr<SqliteCore> core, std::shared_ptr<SharedCommit> shared) {
  // Without the turn it goes ahead all the same.
  shared->turn = co_await core->turn.enter(Caller(), Pool::Use::statement, &shared->closed,
                                           *core->real_clock, kGroupAgeMax);
  shared->closed.request();
  SqliteWorker& writer = *core->writer;
  const auto work = [&writer] {
    if (writer.group) writer.group->commit_members();
  };
  const Pending pending(writer.pending);
  co_await writer.lane.call(work);
}

}  // namespace

std::shared_ptr<SharedCommit> join_commit(const std::shared_ptr<SqliteCore>& core,
                                          std::shared_ptr<SqliteUnit> unit) {
  const bool first = !core->shared;
  if (first) core->shared = std::make_shared<SharedCommit>();
  std::shared_ptr<SharedCommit> shared = core->shared;
  shared->members.push_back(std::move(unit));
  if (shared->members.size() >= kMembersMax) shared->closed.request();
  if (!first) return shared;
  // The members go on before the next writer, which leaves other processes time to take the lock.
  const auto ended = [core, shared](const std::exception_ptr&) {
    core->shared = nullptr;
    shared->done = true;
    shared->waiting.ring_all();
    shared->turn.release();
  };
  boost::asio::co_spawn(core->io, commit_in_turn(core, shared), ended);
  return shared;
}

async<> await_commit(SqliteCore& core, std::shared_ptr<SharedCommit> shared) {
  namespace this_coro = boost::asio::this_coro;
  // As with a call on a lane, a cancelled caller first learns the outcome.
  co_await this_coro::throw_if_cancelled(false);
  while (!shared->done) co_await shared->waiting.wait(*core.real_clock, milliseconds::max());
  co_await this_coro::throw_if_cancelled(true);
}

async<> commit_now(SqliteCore& core) {
  if (!core.shared) co_return;
  core.shared->closed.request();
  co_await await_commit(core, core.shared);
}

}  // namespace drom::sql
