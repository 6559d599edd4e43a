#include "sql/mysql/mysql_core.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

namespace drom::sql {
namespace {

constexpr std::string_view kNoSession = "the new session has ended at once";

credentials::Credential fixed_login(const MysqlOptions& options) {
  return {.user = options.user, .secret = options.password};
}

Result<void> open_session(MysqlWorker& worker, const MysqlOptions& options,
                          const credentials::Credential& login) {
  Result<std::unique_ptr<MysqlConnection>> fresh = MysqlConnection::connect(options, login);
  if (!fresh) return fresh.error();
  worker.connection = std::move(*fresh);
  return {};
}

async<> send_kill(std::shared_ptr<MysqlCore> core, std::shared_ptr<MysqlKill> kill) {
  Result<credentials::Credential> login = fixed_login(core->options);
  if (core->options.login.changes()) login = co_await core->options.login.get();
  if (!login) co_return;  // statementTimeout ends the statement
  if (!core->kill_lane) core->kill_lane.emplace(core->io, "my-kill");
  core->kill_lane->push(
      [kill, &options = core->options, login = std::move(*login)] { kill->send(options, login); });
}

Error transaction_control(const char* what, const char* state) {
  Error error(ErrorKind::rejected, what,
              "leave BEGIN, COMMIT and ROLLBACK to the transacted block; in MySQL CREATE, ALTER "
              "and the like commit as well");
  error.type = state;
  return error;
}

Error ended() { return transaction_control("a statement has ended the transaction", "25000"); }

void unknown_outcome(Error& error) {
  if (error.kind == ErrorKind::not_connected)
    error.what += "; whether the work was committed is unknown";
}

Result<std::vector<Rows>> attempt(MysqlConnection& connection, const MysqlTrip& trip) {
  if (trip.begin) {
    if (Result<void> begun = connection.begin(trip.isolation); !begun) return begun.error();
  } else if (!trip.alone && !connection.in_transaction()) {
    return ended();
  }
  std::vector<Rows> out;
  out.reserve(trip.commands.size());
  for (const Command& command : trip.commands) {
    Result<Rows> rows =
        trip.kill ? trip.kill->execute(connection, command) : connection.execute(command);
    if (!rows) {
      if (trip.alone) unknown_outcome(rows.error());
      if (trip.commands.size() > 1)
        rows.error().what += " (statement " + std::to_string(out.size() + 1) + " of " +
                             std::to_string(trip.commands.size()) + ")";
      return rows.error();
    }
    if (!trip.alone && !connection.in_transaction()) return ended();
    out.push_back(std::move(*rows));
  }
  if (trip.alone && connection.in_transaction())
    return transaction_control("a statement has opened a transaction", "25001");
  // A kill must not hit the COMMIT.
  if (!trip.alone && trip.kill && trip.kill->requested()) return statement_cancelled();
  if (trip.commit) {
    if (Result<void> committed = connection.commit(); !committed) {
      unknown_outcome(committed.error());
      return committed.error();
    }
  }
  return out;
}

}  // namespace

async<Result<std::unique_ptr<MysqlWorker>>> MysqlWorker::connect(MysqlCore& core) {
  co_return std::make_unique<MysqlWorker>(core.io, "my-" + core.options.name);
}

void make_idle(MysqlWorker& worker) {
  if (!worker.connection) return;
  worker.connection->roll_back();
  if (!worker.connection->usable()) worker.connection.reset();
}

Result<void> make_ready(MysqlWorker& worker, const MysqlOptions& options) {
  // Detect a session that was closed while idle (server restart) before sending anything.
  if (worker.connection && !worker.connection->still_there()) worker.connection.reset();
  if (worker.connection) return {};
  if (options.login.changes()) return Error(ErrorKind::not_connected, std::string(kNoSession));
  return open_session(worker, options, fixed_login(options));
}

bool lacks_login(const Error& error) { return error.what == kNoSession; }

async<Result<void>> log_in(MysqlWorker& worker, const MysqlOptions& options) {
  for (bool first = true;; first = false) {
    const Result<credentials::Credential> login = co_await options.login.get();
    if (!login) co_return login.error();
    const auto work = [&] { return open_session(worker, options, *login); };
    Result<void> opened = co_await worker.lane.call(work);
    if (opened || opened.error().kind != ErrorKind::denied || !first) co_return opened;
    const bool replaced = co_await options.login.replace(*login);
    if (!replaced) co_return opened;
  }
}

Result<std::vector<Rows>> run_trip(MysqlWorker& worker, const MysqlOptions& options,
                                   const MysqlTrip& trip) {
  if (trip.begin || trip.alone) {
    if (Result<void> ready = make_ready(worker, options); !ready) return ready.error();
  }
  if (!worker.connection)
    return Error(ErrorKind::not_connected, "the session of the transaction has ended");
  Result<std::vector<Rows>> out = attempt(*worker.connection, trip);
  const bool ends = !out || trip.alone || trip.commit;
  if (ends && trip.kill && trip.kill->may_arrive()) worker.connection.reset();
  if (ends) make_idle(worker);
  return out;
}

async<Result<std::vector<Rows>>> perform(MysqlCore& core, MysqlWorker& worker, MysqlTrip trip,
                                         Cancellation* cancellation) {
  if (cancellation) trip.kill = std::make_shared<MysqlKill>();
  const Cancellation::Hook hook(cancellation, [&core, &trip] {
    if (trip.kill->request())
      boost::asio::co_spawn(core.io, send_kill(core.shared_from_this(), trip.kill),
                            boost::asio::detached);
  });
  const auto work = [&worker, &core, &trip] { return run_trip(worker, core.options, trip); };
  Result<std::vector<Rows>> rows = co_await in_session(worker, core.options, work);
  co_return rows;
}

Result<void> run_script(MysqlWorker& worker, const MysqlOptions& options, const std::string& text) {
  if (Result<void> ready = make_ready(worker, options); !ready) return ready;
  Result<void> done = worker.connection->script(text);
  make_idle(worker);
  return done;
}

}  // namespace drom::sql
