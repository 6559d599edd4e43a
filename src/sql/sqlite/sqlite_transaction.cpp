#include "sql/sqlite/sqlite_core.hpp"

namespace drom::sql {
namespace {

class SqliteTransaction final : public DriverTransaction {
 public:
  SqliteTransaction(std::shared_ptr<SqliteCore> core, Caller caller)
      : DriverTransaction(*core->real_clock), core_(std::move(core)), caller_(std::move(caller)) {}

  ~SqliteTransaction() override {
    if (turn_) core_->holder = nullptr;
    if (!open_) return;
    // The lane runs jobs in order, so this rollback precedes the next writer's first statement.
    SqliteWorker* const writer = core_->writer.get();
    writer->lane.push([writer] {
      if (writer->connection) writer->connection->roll_back();
    });
  }

 private:
  async<Result<std::vector<Rows>>> send(std::vector<Command> commands,
                                        Cancellation* cancellation) override {
    const std::shared_ptr<SqliteCore> core = core_;
    if (!core->opened) {
      close();
      co_return not_open(core->options.name);
    }
    if (!turn_) {
      Result<Pool::Permit> turn = co_await take_turn(*core, caller_, cancellation);
      if (!turn) co_return std::move(turn.error());
      turn_ = std::move(*turn);
      core->holder = this;
    }
    SqliteWorker& writer = *core->writer;
    SqliteTrip trip(std::move(commands), !open_, false);
    trip.cancellation = cancellation;
    open_ = true;
    const auto work = [&writer, &trip] { return run_trip(writer, trip); };
    Result<std::vector<Rows>> rows = co_await writer.lane.call(work);
    if (!rows) close();  // the failed job has already rolled back
    co_return rows;
  }

  async<Result<void>> send_commit() override {
    const std::shared_ptr<SqliteCore> core = core_;
    if (!open_) co_return Result<void>();
    SqliteWorker& writer = *core->writer;
    const SqliteTrip trip({}, false, true);
    const auto work = [&writer, &trip] { return run_trip(writer, trip); };
    const Result<std::vector<Rows>> done = co_await writer.lane.call(work);
    close();
    if (!done) co_return done.error();
    co_return Result<void>();
  }

  async<> send_rollback() override {
    const std::shared_ptr<SqliteCore> core = core_;
    if (!open_) co_return;
    SqliteWorker& writer = *core->writer;
    const auto work = [&writer] {
      if (writer.connection) writer.connection->roll_back();
    };
    co_await writer.lane.call(work);
    close();
  }

  void close() {
    open_ = false;
    if (turn_) core_->holder = nullptr;
    turn_.release();
  }

  std::shared_ptr<SqliteCore> core_;
  Caller caller_;
  Pool::Permit turn_;
  bool open_ = false;  // BEGIN was sent and nothing has ended it
};

}  // namespace

std::unique_ptr<Transaction> make_sqlite_transaction(std::shared_ptr<SqliteCore> core,
                                                     Caller caller) {
  return std::make_unique<SqliteTransaction>(std::move(core), std::move(caller));
}

}  // namespace drom::sql
