#include "sql/mysql/mysql_database.hpp"

#include <algorithm>

#include "rt/outside.hpp"
#include "sql/mysql/mysql_core.hpp"
#include "sql/tokens.hpp"

namespace drom::sql {
namespace {

constexpr milliseconds kLockedPause{1000};

bool can_be_repeated(const std::string& script) {
  return std::ranges::all_of(sql_statements(script), [](const auto& one) {
    return begins_with(one, "create table if not exists") ||
           begins_with(one, "drop table if exists") || begins_with(one, "delete from drom_lease");
  });
}

// A server that refuses `before`, as Galera does with named locks, runs the script all the same.
Result<void> run_between(MysqlWorker& worker, const std::string& before, const std::string& script,
                         const std::string& after) {
  if (Result<void> ready = make_ready(worker); !ready) return ready;
  const bool entered = worker.connection->execute({before, {}}).ok();
  Result<void> done = run_script(worker, script);
  if (entered && worker.connection && !worker.connection->execute({after, {}}))
    worker.connection.reset();
  return done;
}

class MysqlDatabase final : public PooledDriver<MysqlCore> {
 public:
  using PooledDriver::PooledDriver;

  Dialect dialect() const override { return Dialect::mysql; }

  async<Result<Rows>> send_one(Caller caller, Command command,
                               Cancellation* cancellation) override {
    const std::shared_ptr<MysqlCore> core = core_;
    MysqlTrip trip(std::move(command));
    Result<std::vector<Rows>> rows =
        co_await run_on(core, std::move(caller), std::move(trip), cancellation);
    if (!rows) co_return rows.error();
    co_return std::move(rows->front());
  }

  async<Result<std::vector<Rows>>> send_all(Caller caller, std::vector<Command> commands,
                                            Cancellation* cancellation) override {
    const std::shared_ptr<MysqlCore> core = core_;
    if (commands.empty()) co_return std::vector<Rows>();
    MysqlTrip trip(std::move(commands), true, true);
    Result<std::vector<Rows>> rows =
        co_await run_on(core, std::move(caller), std::move(trip), cancellation);
    co_return rows;
  }

  async<Result<void>> script(std::string text) override {
    const std::shared_ptr<MysqlCore> core = core_;
    Result<MysqlLease> lease = co_await acquire(core);
    if (!lease) co_return lease.error();
    MysqlWorker& worker = **lease;
    // DDL that waits for a table holds up every writer that comes after it. MySQL waits at least 1 s.
    const bool yields = can_be_repeated(text);
    const auto work = [&worker, &text, yields] {
      if (!yields) return run_script(worker, text);
      return run_between(worker, "SET lock_wait_timeout = 1 /*M! - 1 */", text,
                         "SET lock_wait_timeout = DEFAULT");
    };
    const SteadyTime deadline = core->real_clock->steady() + core->options.statement_timeout;
    for (milliseconds pause(20);; pause = std::min(pause * 2, kLockedPause)) {
      Result<void> done = co_await in_session(*core, worker, work);
      const bool locked =
          !done && done.error().kind == ErrorKind::transient && done.error().blame != Blame::nobody;
      if (!yields || !locked || !core->opened || core->real_clock->steady() >= deadline)
        co_return done;
      const Counted waiting(Outside::of(core->io).answers);
      co_await core->real_clock->sleep(pause);
    }
  }

  Result<std::unique_ptr<Transaction>> make_transaction(Caller caller, Isolation level) override {
    if (!core_->opened) return not_open(name());
    return make_mysql_transaction(core_, std::move(caller), level);
  }

 private:
  async<Result<void>> first_session() override {
    const std::shared_ptr<MysqlCore> core = core_;
    Result<MysqlLease> lease = co_await acquire(core);
    if (!lease) co_return lease.error();
    MysqlWorker& worker = **lease;
    const MysqlOptions& options = core->options;
    const auto work = [&worker, &options]() -> Result<void> {
      if (options.init.empty()) return make_ready(worker);
      if (Result<void> ready = make_ready(worker); !ready) return ready;
      // Processes that start together take turns.
      const std::string wait_s = std::to_string(options.statement_timeout.count() / 1000);
      Result<void> done = run_between(
          worker,
          "SELECT GET_LOCK(@drom_init := concat_ws(':', 'drom_init', crc32(database())), " +
              wait_s + ")",
          options.init, "SELECT RELEASE_LOCK(@drom_init)");
      if (!done) done.error().what += " (in `init` of data source '" + options.name + "')";
      return done;
    };
    Result<void> ready = co_await in_session(*core, worker, work);
    if (ready || ready.error().blame != Blame::nobody) co_return ready;
    const bool replaced = co_await core->servers.replaces(worker.server);
    if (replaced) ready = co_await in_session(*core, worker, work);
    co_return ready;
  }

  // Runs a whole transaction or one statement, and leaves the session idle.
  static async<Result<std::vector<Rows>>> run_on(std::shared_ptr<MysqlCore> core, Caller caller,
                                                 MysqlTrip trip, Cancellation* cancellation) {
    Result<MysqlLease> lease =
        co_await acquire(core, std::move(caller), Pool::Use::statement, cancellation);
    if (!lease) co_return lease.error();
    Result<std::vector<Rows>> rows =
        co_await perform(*core, **lease, std::move(trip), cancellation);
    co_return rows;
  }
};

}  // namespace

std::shared_ptr<Database> make_mysql(MysqlOptions options, boost::asio::io_context& io,
                                     Clock& clock, Log& log) {
  return std::make_shared<MysqlDatabase>(
      std::make_shared<MysqlCore>(std::move(options), io, clock, log));
}

}  // namespace drom::sql
