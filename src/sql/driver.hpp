// The base of the three data sources. It adds to Database who makes a call, which decides its place
// in the pool, and a way to cancel the call. Event loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "drom/sql/database.hpp"
#include "rt/crew.hpp"
#include "sql/cancellation.hpp"

namespace drom {
class Clock;
class Gate;
struct UnitPlan;
}  // namespace drom

namespace drom::sql {

struct Caller {
  enum class Kind : uint8_t {
    route,   // a step; its transaction can stay open for any time
    engine,  // a store's short work, which an open transaction may be waiting for
    lease,
    aside,  // one task that no other caller must wait for; on a server it has its own place
  };
  Kind kind = Kind::engine;
  // The transactions that stay open until this call ends; null for one of another data source.
  std::vector<const TransactionResource*> suspended = {};
  UnitPlan* plan = nullptr;    // of the unit that begins a transaction
  bool shares_commit = false;  // see run_shared()
};

// Runs the calls of parallel branches one at a time. After a failed call it has rolled back, and
// every later call returns that error.
class DriverTransaction : public Transaction {
 public:
  explicit DriverTransaction(Clock& clock);

  // A cancelled call returns the database's own outcome: an error means that nothing was written,
  // unless its kind is not_connected or timeout. `cancellation` can be null.
  // A `schema` holds for these commands alone; the dialect must have enter_schema.
  async<Result<std::vector<Rows>>> execute_for(std::vector<Command> commands,
                                               Cancellation* cancellation, std::string schema = {});
  async<Result<std::vector<Rows>>> execute_all(std::vector<Command> commands) final {
    return execute_for(std::move(commands), nullptr);
  }
  // Calls `work` with the client library's handle, on another thread. For SQLite and PostgreSQL.
  using Borrower = std::function<Result<void>(void* connection)>;
  async<Result<void>> lend(Borrower work);
  async<Result<void>> commit() final;
  async<> rollback() final;

  // A command that waits for the next call; see last_statement.hpp.
  struct Last {
    Command command;
    std::function<void(Result<Rows>&)> done;
  };
  bool can_postpone() const { return !last_ && !failed_ && !finished_; }
  void postpone(Last last) {
    last_ = std::move(last);
    followed_.reset();
  }
  // As follow_statements() and end_following() in last_statement.hpp.
  void follow(std::string query) { follower_ = std::move(query); }
  std::optional<Rows> end_following() {
    follower_.clear();
    return std::exchange(followed_, std::nullopt);
  }

 private:
  friend class Driver;
  // The first call takes a connection and begins. The other two do nothing without a connection.
  virtual async<Result<std::vector<Rows>>> send(std::vector<Command> commands,
                                                Cancellation* cancellation) = 0;
  virtual async<Result<void>> send_commit() = 0;
  virtual async<> send_rollback() = 0;
  virtual async<Result<void>> send_commit_with(Last last);
  // After a send().
  virtual async<Result<void>> send_borrower(const Borrower& work);
  async<Result<void>> send_last(Last last);
  bool fails_on_purpose();

  std::shared_ptr<Gate> calls_;  // without a timeout: the running call has its own deadline
  const Database* source_ = nullptr;
  bool finished_ = false;
  std::optional<Error> failed_;
  std::optional<Last> last_;
  std::string follower_;
  std::optional<Rows> followed_;
};

class Driver : public Database {
 public:
  async<Result<Rows>> run_for(Caller caller, Command command, Cancellation* cancellation);
  async<Result<std::vector<Rows>>> execute_for(Caller caller, std::vector<Command> commands,
                                               Cancellation* cancellation);
  // Takes no connection before the first statement.
  Result<std::unique_ptr<Transaction>> begin_for(Caller caller, Isolation level);
  virtual boost::asio::execution_context& shard() const = 0;
  virtual bool behind_pooler() const { return false; }     // known after open()
  virtual std::string store_schema() const { return {}; }  // see schemas.hpp; final after open()
  // After open(): the settings of the url or the server that do not hold.
  virtual std::vector<Error> warnings() const { return {}; }
  // Whether a transaction at the default level fails to write a row that has changed since it began.
  virtual bool keeps_snapshots() const { return false; }
  virtual bool cleans_sessions() const { return false; }     // the option
  virtual void add_own_table(std::string_view /*table*/) {}  // see own_tables.hpp
  // Another database of the server, with one connection and not yet open. Null if there is none.
  virtual std::shared_ptr<Database> sibling(const std::string& /*database*/) const { return {}; }
  // Before open(), if several shards use the data source: each takes a part of the pool.
  virtual void take_share(const Seat& /*seat*/, ShardShare /*share*/) {}
  milliseconds written_timeout{0};  // of a statement; 0 if the bean has none

  async<Result<Rows>> execute(std::string sql, List params) final;
  async<Result<Rows>> run(Command command) final;
  async<Result<std::vector<Rows>>> execute_all(std::vector<Command> commands) final;
  async<Result<std::unique_ptr<Transaction>>> begin() final;
  async<Result<std::unique_ptr<Transaction>>> begin_isolated(Isolation level) final;

 private:
  virtual async<Result<Rows>> send_one(Caller caller, Command command,
                                       Cancellation* cancellation) = 0;
  virtual async<Result<std::vector<Rows>>> send_all(Caller caller, std::vector<Command> commands,
                                                    Cancellation* cancellation) = 0;
  // The transaction is a DriverTransaction.
  virtual Result<std::unique_ptr<Transaction>> make_transaction(Caller caller, Isolation level) = 0;
};

Error not_open(const std::string& data_source);

// Database::run() and execute_all() for statements that take or renew a lease. They do not wait
// behind other work.
async<Result<Rows>> run_lease(Database& database, Command command);
async<Result<std::vector<Rows>>> execute_lease(Database& database, std::vector<Command> commands);

// Database::run() for one of the engine's own writes. While the pool is overloaded, those of several
// messages can share a round trip and a commit. Each returns after that, with its own outcome.
async<Result<Rows>> run_shared(Database& database, Command command);

}  // namespace drom::sql
