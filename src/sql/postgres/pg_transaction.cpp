#include "sql/postgres/pg_core.hpp"

namespace drom::sql {
namespace {

// Takes a connection at its first statement, which travels together with the BEGIN. Destroyed
// unfinished, or cancelled in a statement, it closes the connection and the server rolls back.
class PgTransaction final : public DriverTransaction {
 public:
  PgTransaction(std::shared_ptr<PgCore> core, Caller caller, Isolation level)
      : DriverTransaction(*core->real_clock),
        core_(std::move(core)),
        caller_(std::move(caller)),
        isolation_(level) {}

 private:
  async<Result<std::vector<Rows>>> run(const PgTrip& trip, Cancellation* cancellation) {
    if (connection_) return connection_->run(trip, cancellation);
    return run_first(core_, connection_, caller_, Pool::Use::transaction, trip, cancellation);
  }

  async<Result<std::vector<Rows>>> send(std::vector<Command> commands,
                                        Cancellation* cancellation) override {
    const std::shared_ptr<PgCore> core = core_;
    PgTrip trip(std::move(commands), !connection_, false);
    trip.isolation = isolation_;
    Result<std::vector<Rows>> rows = co_await run(trip, cancellation);
    // The cancel request is on its way and could hit the next statement.
    if (rows && is_requested(cancellation)) rows = statement_cancelled();
    if (rows && !connection_->in_transaction()) {
      Error ended(ErrorKind::rejected, "a statement has ended the transaction",
                  "leave BEGIN, COMMIT and ROLLBACK to the transacted block");
      ended.type = "25P01";
      rows = std::move(ended);
    }
    co_return rows;
  }

  async<Result<void>> send_commit() override {
    const std::shared_ptr<PgCore> core = core_;
    if (!connection_) co_return Result<void>();
    const PgTrip trip({}, false, true);
    const Result<std::vector<Rows>> done = co_await connection_->run(trip);
    connection_.give_back();
    if (!done) co_return done.error();
    co_return Result<void>();
  }

  // After a failed statement the server skips the COMMIT.
  async<Result<void>> send_commit_with(Last last) override {
    const std::shared_ptr<PgCore> core = core_;
    PgTrip trip({}, !connection_, true);
    trip.commands.push_back(std::move(last.command));
    trip.isolation = isolation_;
    Result<std::vector<Rows>> all = co_await run(trip, nullptr);
    Result<Rows> rows = all ? Result<Rows>(std::move(all->front())) : all.error();
    if (rows || !connection_ || connection_->failed_before_commit()) {
      last.done(rows);
      if (!rows) co_await send_rollback();
    }
    connection_.give_back();
    if (!rows) co_return rows.error();
    co_return Result<void>();
  }

  // A connection that cannot be cleaned is closed by the lease.
  async<> send_rollback() override {
    const std::shared_ptr<PgCore> core = core_;
    if (connection_ && connection_->in_transaction()) {
      const Result<void> undone = co_await connection_->roll_back();
      if (!undone) core->log.debug("sql", "rollback: " + undone.error().what);
    }
    connection_.give_back();
  }

  std::shared_ptr<PgCore> core_;
  Caller caller_;
  Isolation isolation_;
  PgLease connection_;
};

}  // namespace

async<Result<std::vector<Rows>>> run_first(std::shared_ptr<PgCore> core, PgLease& lease,
                                           const Caller& caller, Pool::Use use, const PgTrip& trip,
                                           Cancellation* cancellation) {
  for (bool first = true;; first = false) {
    Result<PgLease> taken = co_await acquire(core, caller, use, cancellation);
    if (!taken) co_return taken.error();
    lease = std::move(*taken);
    Result<std::vector<Rows>> rows = co_await lease->run(trip, cancellation);
    if (rows || !first || rows.error().type != "25006") co_return rows;
    const bool replaced = co_await core->servers.replaces(lease->server());
    if (!replaced) co_return rows;
    lease.give_back();
  }
}

std::unique_ptr<Transaction> make_pg_transaction(std::shared_ptr<PgCore> core, Caller caller,
                                                 Isolation level) {
  return std::make_unique<PgTransaction>(std::move(core), std::move(caller), level);
}

}  // namespace drom::sql
