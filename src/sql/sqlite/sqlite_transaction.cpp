#include "rt/failpoint.hpp"
#include "sql/sqlite/sqlite_core.hpp"

namespace drom::sql {
namespace {

class SqliteTransaction final : public DriverTransaction {
  using Thread = SqliteGroup::Thread;
  using Ending = SqliteGroup::Ending;
  using Outcome = std::optional<Result<std::vector<Rows>>>;

 public:
  SqliteTransaction(std::shared_ptr<SqliteCore> core, Caller caller, bool shares)
      : DriverTransaction(*core->real_clock),
        core_(std::move(core)),
        caller_(std::move(caller)),
        unit_(std::make_shared<SqliteUnit>()) {
    unit_->alone = !shares || core_->options.in_memory();
  }

  ~SqliteTransaction() override {
    if (!turn_) return;
    core_->holder = nullptr;
    // The lane runs jobs in order, so this rollback precedes the next writer's first statement.
    SqliteWorker* const writer = core_->writer.get();
    ++writer->pending;
    writer->lane.push([writer, unit = unit_] {
      if (writer->group) writer->group->roll_back(*unit, false);
      --writer->pending;
    });
  }

 private:
  bool is_committing() const { return core_->shared && is_requested(&core_->shared->closed); }
  bool is_quick(std::span<const Command> commands) const {
    const SqliteWorker& writer = *core_->writer;
    return core_->opened && writer.pending == 0 && writer.group->is_quick(*unit_, commands);
  }

  async<Result<std::vector<Rows>>> send(std::vector<Command> commands,
                                        Cancellation* cancellation) override {
    const std::shared_ptr<SqliteCore> core = core_;
    if (!core->opened) co_return not_open(core->options.name);
    if (!turn_) {
      Result<Pool::Permit> turn = co_await take_turn(*core, caller_, cancellation);
      if (!turn) co_return std::move(turn.error());
      turn_ = std::move(*turn);
      core->holder = this;
    }
    SqliteWorker& writer = *core->writer;
    const auto work = [&writer, &unit = *unit_, &commands, cancellation]() -> Outcome {
      if (!writer.group) return data_source_closed();
      return writer.group->run(unit, commands, cancellation, Thread::lane);
    };
    if (is_committing()) co_await commit_now(*core);
    Outcome rows;
    if (is_quick(commands)) {
      rows = writer.group->run(*unit_, commands, cancellation, Thread::event_loop);
      if (!rows) co_await commit_now(*core);
    }
    while (!rows) {
      const Pending pending(writer.pending);
      rows = co_await writer.lane.call(work);
      if (!rows) co_await commit_now(*core);
    }
    if (!*rows) close();  // the group has rolled it back
    co_return std::move(*rows);
  }

  async<Result<void>> send_borrower(const Borrower& work) override {
    const std::shared_ptr<SqliteCore> core = core_;
    SqliteWorker& writer = *core->writer;
    const auto job = [&writer, &work]() -> Result<void> {
      if (!writer.group) return data_source_closed();
      return work(writer.group->connection().handle());
    };
    const Pending pending(writer.pending);
    co_return co_await writer.lane.call(job);
  }

  async<Result<void>> send_commit() override {
    const std::shared_ptr<SqliteCore> core = core_;
    if (!turn_) co_return Result<void>();
    if (is_committing()) co_await commit_now(*core);
    SqliteWorker& writer = *core->writer;
    const bool others = core->turn.has_waiters();
    const auto work = [&writer, &unit = *unit_, others] {
      return writer.group ? writer.group->end(unit, others, Thread::lane) : Ending::ended;
    };
    Ending ending = Ending::blocked;
    if (is_quick({})) ending = writer.group->end(*unit_, others, Thread::event_loop);
    while (ending == Ending::blocked) {
      const Pending pending(writer.pending);
      ending = co_await writer.lane.call(work);
      if (ending == Ending::blocked) co_await commit_now(*core);
    }
    const std::shared_ptr<SharedCommit> shared =
        ending == Ending::member ? join_commit(core, unit_) : nullptr;
    close();
    if (shared && failpoint("planted.answer_before_commit")) co_return Result<void>();
    if (shared) co_await await_commit(*core, shared);
    if (!unit_->committed) co_return unit_->lost.value_or(data_source_closed());
    co_return Result<void>();
  }

  // The reason for a rollback can be a row of a member, so it also waits for their commit.
  async<> send_rollback() override {
    const std::shared_ptr<SqliteCore> core = core_;
    if (!turn_) co_return;
    if (is_committing()) co_await commit_now(*core);
    SqliteWorker& writer = *core->writer;
    const auto work = [&writer, &unit = *unit_] {
      return writer.group && writer.group->roll_back(unit, true);
    };
    std::shared_ptr<SharedCommit> shared;
    {
      const Pending pending(writer.pending);
      const bool member = co_await writer.lane.call(work);
      if (member) shared = join_commit(core, unit_);
    }
    close();
    if (shared) co_await await_commit(*core, shared);
    if (caller_.plan) caller_.plan->withdrawn = unit_->lost;
  }

  void close() {
    core_->holder = nullptr;
    turn_.release();
  }

  std::shared_ptr<SqliteCore> core_;
  Caller caller_;
  std::shared_ptr<SqliteUnit> unit_;
  Pool::Permit turn_;  // from the first statement until the unit has ended or is a member
};

}  // namespace

std::unique_ptr<DriverTransaction> make_sqlite_transaction(std::shared_ptr<SqliteCore> core,
                                                           Caller caller, bool shares) {
  return std::make_unique<SqliteTransaction>(std::move(core), std::move(caller), shares);
}

}  // namespace drom::sql
