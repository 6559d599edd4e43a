#include "sql/sqlite/sqlite_database.hpp"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <cctype>

#include "base/text.hpp"
#include "sql/sqlite/sqlite_core.hpp"

namespace drom::sql {
namespace {

// A first guess without asking SQLite; the reader's connection then knows for sure.
bool may_be_query(std::string_view sql) {
  while (!sql.empty() && std::isspace(static_cast<unsigned char>(sql.front())))
    sql.remove_prefix(1);
  const auto starts = [&](std::string_view word) {
    return sql.size() > word.size() &&
           std::equal(word.begin(), word.end(), sql.begin(),
                      [](char a, char b) { return a == small_letter(b); });
  };
  return starts("select") || starts("with") || starts("values") || starts("explain");
}

// True if a call has a chance to share a commit. Without one, a single job on the lane is quicker.
bool has_company(const SqliteCore& core) {
  return !core.options.in_memory() && (core.shared || core.turn.is_taken());
}

Result<void> open_worker(SqliteWorker& worker, const SqliteOptions& options,
                         SqliteConnection::Role role, Log& log) {
  Result<std::unique_ptr<SqliteConnection>> opened = SqliteConnection::open(options, role, log);
  if (!opened) return opened.error();
  worker.connection = std::move(*opened);
  return {};
}

class SqliteDatabase final : public Driver {
 public:
  explicit SqliteDatabase(std::shared_ptr<SqliteCore> core) : core_(std::move(core)) {}

  Dialect dialect() const override { return Dialect::sqlite; }
  const std::string& name() const override { return core_->options.name; }
  bool cleans_sessions() const override { return core_->options.cleans_sessions; }

  async<Result<void>> open() override {
    using Role = SqliteConnection::Role;
    const std::shared_ptr<SqliteCore> core = core_;
    if (core->opened) co_return Result<void>();
    core->writer = std::make_unique<SqliteWorker>(core->io, "sql-" + core->options.name);
    core->readers.clear();
    SqliteWorker& writer = *core->writer;
    const SqliteOptions& options = core->options;
    const auto open_writer = [&writer, &options, &clock = *core->real_clock, &log = core->log] {
      Result<void> ready = open_worker(writer, options, Role::writer, log);
      if (ready) writer.group = std::make_unique<SqliteGroup>(*writer.connection, clock);
      return ready;
    };
    Result<void> opened = co_await writer.lane.call(open_writer);
    if (!opened) co_return opened;
    const size_t readers = options.in_memory() ? 0 : options.readers;
    for (size_t i = 0; i < readers; ++i) {
      core->readers.push_back(std::make_unique<SqliteWorker>(core->io, "sqlr-" + options.name));
      SqliteWorker& reader = *core->readers.back();
      const auto open_reader = [&reader, &options, &log = core->log] {
        return open_worker(reader, options, Role::reader, log);
      };
      opened = co_await reader.lane.call(open_reader);
      if (!opened) co_return opened;
    }
    core->opened = true;
    core->log.debug("sql", "opened data source '" + options.name + "' (SQLite)");
    co_return Result<void>();
  }

  async<> close() override {
    const std::shared_ptr<SqliteCore> core = core_;
    core->hints.cancel();
    if (!core->opened) co_return;
    core->opened = false;
    // Let a running transaction finish. After the deadline it is rolled back.
    const Result<Pool::Permit> turn = co_await take_turn(*core, Caller(), nullptr);
    if (!turn)
      core->log.warn("sql", "closing data source '" + name() + "' with an open transaction");
    co_await commit_now(*core);
    // The writer last: it then leaves no WAL file behind.
    for (const auto& reader : core->readers) co_await close_worker(*reader);
    co_await close_worker(*core->writer);
  }

  async<Result<Rows>> send_one(Caller caller, Command command,
                               Cancellation* cancellation) override {
    const std::shared_ptr<SqliteCore> core = core_;
    if (!core->opened) co_return not_open(name());
    if (!core->readers.empty() && may_be_query(command.sql)) {
      SqliteWorker& reader = idle_reader(*core);
      const Pending pending(reader.pending);
      const auto read = [&reader, &command, cancellation]() -> Result<std::optional<Rows>> {
        if (!reader.connection) return data_source_closed();
        return reader.connection->query(command, cancellation);
      };
      Result<std::optional<Rows>> rows = co_await reader.lane.call(read);
      if (!rows) co_return rows.error();
      if (*rows) co_return std::move(**rows);
    }
    // The replay of a shared commit could not compare spooled rows.
    if (has_company(*core) && is_row_statement(command.sql) && !command.spools) {
      std::vector<Command> one(1, command);
      Result<std::vector<Rows>> shared = co_await share(caller, std::move(one), cancellation);
      if (shared) co_return std::move(shared->front());
      // Outside a transaction, a statement with OR FAIL keeps the rows before the one that fails.
      if (!shared.error().type.starts_with("SQLITE_CONSTRAINT")) co_return shared.error();
    }
    const Result<Pool::Permit> turn = co_await take_turn(*core, std::move(caller), cancellation);
    if (!turn) co_return turn.error();
    co_await commit_now(*core);
    SqliteWorker& writer = *core->writer;
    const auto write = [&writer, &command, cancellation] {
      return run_alone(writer, command, cancellation);
    };
    Result<Rows> rows = co_await writer.lane.call(write);
    co_return rows;
  }

  async<Result<std::vector<Rows>>> send_all(Caller caller, std::vector<Command> commands,
                                            Cancellation* cancellation) override {
    const std::shared_ptr<SqliteCore> core = core_;
    if (!core->opened) co_return not_open(name());
    if (has_company(*core))
      co_return co_await share(std::move(caller), std::move(commands), cancellation);
    const Result<Pool::Permit> turn = co_await take_turn(*core, std::move(caller), cancellation);
    if (!turn) co_return turn.error();
    SqliteWorker& writer = *core->writer;
    const auto work = [&writer, &commands, cancellation] {
      return run_trip(writer, commands, cancellation);
    };
    Result<std::vector<Rows>> rows = co_await writer.lane.call(work);
    co_return rows;
  }

  async<Result<void>> script(std::string text) override {
    const std::shared_ptr<SqliteCore> core = core_;
    if (!core->opened) co_return not_open(name());
    const Result<Pool::Permit> turn = co_await take_turn(*core, Caller(), nullptr);
    if (!turn) co_return turn.error();
    co_await commit_now(*core);
    SqliteWorker& writer = *core->writer;
    const auto work = [&writer, &text]() -> Result<void> {
      if (!writer.connection) return data_source_closed();
      return writer.connection->script(text);
    };
    Result<void> done = co_await writer.lane.call(work);
    co_return done;
  }

  // With one writer at a time, every transaction is serializable.
  Result<std::unique_ptr<Transaction>> make_transaction(Caller caller, Isolation) override {
    if (!core_->opened) return not_open(name());
    const bool shares = caller.plan && caller.plan->only_sql;
    return std::unique_ptr<Transaction>(make_sqlite_transaction(core_, std::move(caller), shares));
  }
  boost::asio::execution_context& shard() const override { return core_->io; }

  void signal(std::string_view channel) override { core_->hints.signal(channel); }
  async<> wait(std::string channel, milliseconds timeout) override {
    const std::shared_ptr<SqliteCore> core = core_;
    co_await core->hints.wait(core->clock, std::move(channel), timeout);
  }
  void cancel_waits() override { core_->hints.cancel(); }

 private:
  async<Result<std::vector<Rows>>> share(Caller caller, std::vector<Command> commands,
                                         Cancellation* cancellation) {
    const std::unique_ptr<DriverTransaction> transaction =
        make_sqlite_transaction(core_, std::move(caller), true);
    Result<std::vector<Rows>> rows =
        co_await transaction->execute_for(std::move(commands), cancellation);
    if (!rows) co_return rows;
    const Result<void> committed = co_await transaction->commit();
    if (!committed) co_return committed.error();
    co_return rows;
  }

  static SqliteWorker& idle_reader(SqliteCore& core) {
    const auto fewer = [](const auto& a, const auto& b) { return a->pending < b->pending; };
    return **std::min_element(core.readers.begin(), core.readers.end(), fewer);
  }
  static async<> close_worker(SqliteWorker& worker) {
    const auto work = [&worker] {
      worker.group.reset();
      worker.connection.reset();
    };
    co_await worker.lane.call(work);
  }

  std::shared_ptr<SqliteCore> core_;
};

}  // namespace

std::shared_ptr<Database> make_sqlite(SqliteOptions options, boost::asio::io_context& io,
                                      Clock& clock, Log& log) {
  return std::make_shared<SqliteDatabase>(
      std::make_shared<SqliteCore>(std::move(options), io, clock, log));
}

}  // namespace drom::sql
