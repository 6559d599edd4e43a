#include "sql/mysql/mysql_database.hpp"

#include "sql/mysql/mysql_core.hpp"

namespace drom::sql {
namespace {

class MysqlDatabase final : public PooledDriver<MysqlCore> {
 public:
  using PooledDriver::PooledDriver;

  Dialect dialect() const override { return Dialect::mysql; }

  async<Result<Rows>> run_for(Caller caller, Command command, Cancellation* cancellation) override {
    const std::shared_ptr<MysqlCore> core = core_;
    MysqlTrip trip(std::move(command));
    Result<std::vector<Rows>> rows =
        co_await run_on(core, std::move(caller), std::move(trip), cancellation);
    if (!rows) co_return rows.error();
    co_return std::move(rows->front());
  }

  async<Result<std::vector<Rows>>> execute_for(Caller caller, std::vector<Command> commands,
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
    const auto work = [&worker, &text] { return run_script(worker, text); };
    Result<void> done = co_await in_session(*core, worker, work);
    co_return done;
  }

  Result<std::unique_ptr<Transaction>> begin_for(Caller caller, Isolation level) override {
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
      Result<void> done = run_script(worker, options.init);
      if (!done) done.error().what += " (in `init` of data source '" + options.name + "')";
      return done;
    };
    Result<void> ready = co_await in_session(*core, worker, work);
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
