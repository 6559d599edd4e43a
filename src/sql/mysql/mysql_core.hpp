// State shared by a MySQL data source and its transactions: the pool of worker threads (lanes) with
// their sessions, and the wake-up hints. Every waiting call keeps it alive. Event loop thread only,
// except run_trip() and related functions, which run on a lane.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "drom/sql/database.hpp"
#include "rt/lane.hpp"
#include "sql/mysql/mysql_connection.hpp"
#include "sql/mysql/mysql_kill.hpp"
#include "sql/session_pool.hpp"

namespace drom::sql {

struct MysqlCore;

// A session and the lane that it lives on.
struct MysqlWorker {
  std::unique_ptr<MysqlConnection> connection;  // touched on the lane only; null: to be opened
  ServerPtr server;                             // of the last session; event loop thread
  Lane lane;                                    // joined before the connection is destroyed

  MysqlWorker(boost::asio::io_context& io, std::string name) : lane(io, std::move(name)) {}
  ~MysqlWorker() {
    lane.push([this] { connection.reset(); });
  }

  // For the pool. The jobs on the lane open and check the session, so a worker is always fit.
  static async<Result<std::unique_ptr<MysqlWorker>>> connect(MysqlCore& core);
  static bool reusable() { return true; }
  static bool still_there() { return true; }
};

struct MysqlCore : SessionPool<MysqlOptions, MysqlWorker>, std::enable_shared_from_this<MysqlCore> {
  static constexpr const char* kServer = "MariaDB or MySQL";

  using SessionPool::SessionPool;
  ServerFinder::Plan plan();

  std::optional<Lane> kill_lane;  // made on first use
};

// The holder must leave the session idle, or queue make_idle() on the lane.
using MysqlLease = SessionLease<MysqlCore>;

// One job for a lane. A failure rolls back at once, so that a failed transaction blocks no other.
// With `begin` or `alone`, a session is opened first if needed.
struct MysqlTrip {
  std::vector<Command> commands;
  bool begin = false;
  Isolation isolation = Isolation::server_default;  // with `begin`
  bool commit = false;
  bool alone = false;               // one statement outside any transaction
  std::shared_ptr<MysqlKill> kill;  // null: it cannot be cancelled

  MysqlTrip(std::vector<Command> c, bool b, bool e) : commands(std::move(c)), begin(b), commit(e) {}
  explicit MysqlTrip(Command command) : alone(true) { commands.push_back(std::move(command)); }
};
Result<std::vector<Rows>> run_trip(MysqlWorker& worker, const MysqlTrip& trip);
// run_trip() on the worker's lane. A cancelled trip rolls back.
async<Result<std::vector<Rows>>> perform(MysqlCore& core, MysqlWorker& worker, MysqlTrip trip,
                                         Cancellation* cancellation);
Result<void> run_script(MysqlWorker& worker, const std::string& text);
// Server and login can only be asked for on the event loop. So without a session this fails in a
// way that lacks_login() recognizes.
Result<void> make_ready(MysqlWorker& worker);
bool lacks_login(const Error& error);
async<Result<void>> log_in(MysqlCore& core, MysqlWorker& worker);

// Runs `work`, which begins with make_ready(), on the worker's lane. An open session never waits
// for a provider of credentials.
template <class F>
async<std::invoke_result_t<F&>> in_session(MysqlCore& core, MysqlWorker& worker, F work) {
  const ServerFinder::Waiting watched(core.servers);
  std::invoke_result_t<F&> out = co_await worker.lane.call(work);
  if (out || !lacks_login(out.error())) co_return out;
  const Result<void> opened = co_await log_in(core, worker);
  if (!opened) co_return opened.error();
  out = co_await worker.lane.call(work);
  co_return out;
}

// Leaves the session idle, or closes it.
void make_idle(MysqlWorker& worker);

std::unique_ptr<Transaction> make_mysql_transaction(std::shared_ptr<MysqlCore> core, Caller caller,
                                                    Isolation level);

}  // namespace drom::sql
