#include "base/at_exit.hpp"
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
    if (connection_) return run_borrowed(*core_, connection_, trip, cancellation);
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

  async<Result<void>> send_borrower(const Borrower& work) override {
    return connection_->lend(work);
  }

  async<Result<void>> send_commit() override {
    const std::shared_ptr<PgCore> core = core_;
    if (!connection_) co_return Result<void>();
    const PgTrip trip({}, false, true);
    const Result<std::vector<Rows>> done = co_await run(trip, nullptr);
    pass_on(connection_);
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
    pass_on(connection_);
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

async<Result<PgLease>> acquire_as_heir(std::shared_ptr<PgCore> core, const Caller& caller,
                                       const PgTrip& trip) {
  const auto heir = std::make_shared<PgHeir>();
  heir->trip = &trip;
  const AtExit gone([&heir] { heir->trip = nullptr; });
  co_return co_await acquire(core, caller, Pool::Use::transaction, nullptr, heir);
}

}  // namespace

async<Result<std::vector<Rows>>> run_borrowed(const PgCore& core, PgLease& lease,
                                              const PgTrip& trip, Cancellation* cancellation) {
  // A pooler can give the next transaction another server's session.
  if (!trip.commit || cancellation || core.pooled) return lease->run(trip, cancellation);
  return lease->run(trip, nullptr, std::static_pointer_cast<PgHeir>(lease.promise()));
}

void pass_on(PgLease& lease) {
  const std::shared_ptr<PgHeir> heir = lease ? lease->take_heir() : nullptr;
  if (heir) lease.give_to(*heir);
  lease.give_back();
}

async<Result<std::vector<Rows>>> run_first(std::shared_ptr<PgCore> core, PgLease& lease,
                                           const Caller& caller, Pool::Use use, const PgTrip& trip,
                                           Cancellation* cancellation) {
  for (bool first = true;; first = false) {
    const bool follows = trip.begin && !trip.commit && !cancellation && core->places.is_taken();
    async<Result<PgLease>> session =
        follows ? acquire_as_heir(core, caller, trip) : acquire(core, caller, use, cancellation);
    Result<PgLease> taken = co_await std::move(session);
    if (!taken) co_return taken.error();
    lease = std::move(*taken);
    Result<std::vector<Rows>> rows = co_await run_borrowed(*core, lease, trip, cancellation);
    if (rows || !first || rows.error().type != "25006") co_return rows;
    const bool replaced = co_await core->servers.replaces(lease->server());
    if (!replaced) co_return rows;
    lease.give_back();
  }
}

async<Result<std::vector<Rows>>> run_all_of(std::shared_ptr<PgCore> core, Caller caller,
                                            std::vector<Command> commands,
                                            Cancellation* cancellation) {
  if (commands.empty()) co_return std::vector<Rows>();
  const PgTrip trip(std::move(commands), true, true);
  PgLease lease;
  Result<std::vector<Rows>> rows =
      co_await run_first(core, lease, caller, Pool::Use::statement, trip, cancellation);
  if (!rows && lease && lease->in_transaction()) {
    const Result<void> undone = co_await lease->roll_back();
    if (!undone) core->log.debug("sql", "rollback: " + undone.error().what);
  }
  pass_on(lease);
  co_return rows;
}

std::unique_ptr<Transaction> make_pg_transaction(std::shared_ptr<PgCore> core, Caller caller,
                                                 Isolation level) {
  return std::make_unique<PgTransaction>(std::move(core), std::move(caller), level);
}

}  // namespace drom::sql
