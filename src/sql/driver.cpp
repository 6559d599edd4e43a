#include "sql/driver.hpp"

#include "rt/failpoint.hpp"
#include "rt/gate.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/dialect/syntax.hpp"
#include "sql/failed_command.hpp"

namespace drom::sql {
namespace {

// The failure that a failpoint asks for in place of the next call.
std::optional<Error> planted_failure(const Database* source) {
  if (failpoint("sql.away", source))
    return Error(ErrorKind::not_connected, "data source '" + source->name() + "' is away");
  if (!failpoint("sql.deadlock", source)) return std::nullopt;
  Error out(ErrorKind::transient, "data source '" + source->name() + "' has broken a deadlock");
  out.type = "40001";
  return out;
}

template <class T>
async<Result<T>> failed_call(Error error) {
  co_return error;
}

}  // namespace

DriverTransaction::DriverTransaction(Clock& clock) : calls_(std::make_shared<Gate>(clock)) {}

bool DriverTransaction::fails_on_purpose() {
  if (failed_ || !source_) return false;
  failed_ = planted_failure(source_);
  return failed_.has_value();
}

async<Result<std::vector<Rows>>> DriverTransaction::execute_for(std::vector<Command> commands,
                                                                Cancellation* cancellation,
                                                                std::string schema) {
  const Gate::Permit call = co_await calls_->acquire();
  DROM_ASSERT(!finished_);
  if (last_) {
    const Result<void> sent = co_await send_last(*std::exchange(last_, std::nullopt));
    if (!sent) co_return sent.error();
  }
  if (fails_on_purpose()) co_await send_rollback();
  if (failed_) co_return *failed_;
  const CatalogSql* const catalog =
      schema.empty() ? nullptr : &Syntax::of(source_->dialect()).catalog;
  Result<std::vector<Rows>> rows = std::vector<Rows>();
  if (catalog) {
    // A trip of its own, because all statements of a trip are prepared before the first one runs.
    std::vector<Command> enter(1, Command{catalog->enter_schema(), {std::move(schema)}});
    rows = co_await send(std::move(enter), cancellation);
  }
  followed_.reset();
  const size_t own = commands.size();
  // A lone text without parameters can be a script, which needs its trip for itself.
  const bool follows = !follower_.empty() && (own > 1 || (own == 1 && !commands[0].params.empty()));
  if (follows) commands.push_back({follower_, {}});
  if (rows) rows = co_await send(std::move(commands), cancellation);
  if (follows && rows) {
    followed_ = std::move(rows->back());
    rows->pop_back();
  } else if (follows && rows.error().command == own + 1) {
    --rows.error().command;
  }
  if (rows && catalog) postpone({{catalog->leave_schema(), {}}, [](Result<Rows>&) {}});
  if (!rows) {
    failed_ = rows.error();
    failed_->command = kEarlierCall;
    co_await send_rollback();
  }
  co_return rows;
}

async<Result<void>> DriverTransaction::lend(Borrower work) {
  // The savepoint shows that it is still the same transaction. On SQLite it also keeps the unit from
  // sharing its commit, for which the statements would have to be known.
  const std::vector<Command> save(1, Command{"SAVEPOINT drom_lent", {}});
  const std::vector<Command> release(1, Command{"RELEASE SAVEPOINT drom_lent", {}});
  const Result<std::vector<Rows>> begun = co_await execute_all(save);
  if (!begun) co_return begun.error();
  const Gate::Permit call = co_await calls_->acquire();
  if (failed_) co_return *failed_;
  Result<void> done = co_await send_borrower(work);
  if (done) {
    const Result<std::vector<Rows>> same = co_await send(release, nullptr);
    if (same) co_return done;
    done = same.error();
    if (!same.error().retryable())
      done = Error(ErrorKind::bug,
                   "the function has ended its transaction, or has not reported a failed statement",
                   "leave COMMIT and ROLLBACK to the route, and return the errors of statements");
  }
  failed_ = done.error();
  failed_->command = kEarlierCall;
  co_await send_rollback();
  co_return done;
}

async<Result<void>> DriverTransaction::send_borrower(const Borrower& /*work*/) {
  co_return Error(ErrorKind::bug, "this data source lends no connection");
}

async<Result<void>> DriverTransaction::commit() {
  const Gate::Permit call = co_await calls_->acquire();
  finished_ = true;
  if (fails_on_purpose()) co_await send_rollback();
  if (failed_) co_return *failed_;
  if (last_) co_return co_await send_commit_with(*std::exchange(last_, std::nullopt));
  co_return co_await send_commit();
}

async<Result<void>> DriverTransaction::send_last(Last last) {
  std::vector<Command> commands;
  commands.push_back(std::move(last.command));
  Result<std::vector<Rows>> all = co_await send(std::move(commands), nullptr);
  Result<Rows> rows = all ? Result<Rows>(std::move(all->front())) : all.error();
  last.done(rows);
  if (rows) co_return Result<void>();
  failed_ = rows.error();
  co_await send_rollback();
  co_return rows.error();
}

async<Result<void>> DriverTransaction::send_commit_with(Last last) {
  const Result<void> sent = co_await send_last(std::move(last));
  if (!sent) co_return sent;
  co_return co_await send_commit();
}

async<> DriverTransaction::rollback() {
  const Gate::Permit call = co_await calls_->acquire();
  finished_ = true;
  co_await send_rollback();
}

async<Result<Rows>> Driver::run_for(Caller caller, Command command, Cancellation* cancellation) {
  if (std::optional<Error> error = planted_failure(this)) return failed_call<Rows>(*error);
  return send_one(std::move(caller), std::move(command), cancellation);
}

async<Result<std::vector<Rows>>> Driver::execute_for(Caller caller, std::vector<Command> commands,
                                                     Cancellation* cancellation) {
  if (std::optional<Error> error = planted_failure(this))
    return failed_call<std::vector<Rows>>(*error);
  return send_all(std::move(caller), std::move(commands), cancellation);
}

Result<std::unique_ptr<Transaction>> Driver::begin_for(Caller caller, Isolation level) {
  Result<std::unique_ptr<Transaction>> out = make_transaction(std::move(caller), level);
  if (out) static_cast<DriverTransaction&>(**out).source_ = this;
  return out;
}

async<Result<Rows>> Driver::execute(std::string sql, List params) {
  return run(Command{std::move(sql), std::move(params)});
}

async<Result<Rows>> Driver::run(Command command) {
  return run_for(Caller(), std::move(command), nullptr);
}

async<Result<std::vector<Rows>>> Driver::execute_all(std::vector<Command> commands) {
  return execute_for(Caller(), std::move(commands), nullptr);
}

async<Result<std::unique_ptr<Transaction>>> Driver::begin() {
  return begin_isolated(Isolation::server_default);
}

async<Result<std::unique_ptr<Transaction>>> Driver::begin_isolated(Isolation level) {
  co_return begin_for({Caller::Kind::route}, level);
}

Error not_open(const std::string& data_source) {
  return Error(ErrorKind::not_connected, "data source '" + data_source + "' is not open");
}

async<Result<Rows>> run_lease(Database& database, Command command) {
  auto* const driver = dynamic_cast<Driver*>(&database);
  if (!driver) return database.run(std::move(command));
  return driver->run_for({Caller::Kind::lease}, std::move(command), nullptr);
}

async<Result<Rows>> run_shared(Database& database, Command command) {
  auto* const driver = dynamic_cast<Driver*>(&database);
  if (!driver) return database.run(std::move(command));
  return driver->run_for({.shares_commit = true}, std::move(command), nullptr);
}

async<Result<std::vector<Rows>>> execute_lease(Database& database, std::vector<Command> commands) {
  auto* const driver = dynamic_cast<Driver*>(&database);
  if (!driver) return database.execute_all(std::move(commands));
  return driver->execute_for({Caller::Kind::lease}, std::move(commands), nullptr);
}

}  // namespace drom::sql
