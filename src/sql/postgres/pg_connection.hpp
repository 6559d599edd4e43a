// One non-blocking PostgreSQL session over libpq, always in pipeline mode: a round trip sends any
// number of statements and reads all results. Owned by the pool or the listener. One call at a
// time; event loop thread only.
#pragma once

#include <libpq-fe.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "drom/sql/database.hpp"
#include "rt/fd_watcher.hpp"
#include "sql/cancellation.hpp"
#include "sql/failover/server_finder.hpp"
#include "sql/postgres/pg_values.hpp"
#include "sql/server_options.hpp"
#include "sql/session_zone.hpp"
#include "sql/statement_cache.hpp"

namespace drom::sql {

struct PgCore;
struct PgHeir;

struct PostgresOptions : ServerOptions {
  std::string url;                                            // URI or conninfo; may be empty
  std::vector<std::pair<std::string, std::string>> keywords;  // libpq's, win over the url
  std::string password;  // as given in either, to mask it in texts
  std::string instance;  // identifies this instance's notifications
  bool prefers_primary = false;
  bool verifies_public = false;  // no sslmode is written, so a public address gets verify-full
  bool has_own_roots = false;    // sslrootcert is written
  std::string store_schema;      // as configured
  std::optional<bool> pooler;    // unset: any proxy is one
  bool creates_schema = true;
};

struct PgCloser {
  void operator()(PGconn* connection) const { PQfinish(connection); }
};
using PgHandle = std::unique_ptr<PGconn, PgCloser>;
struct PgClearer {
  void operator()(PGresult* result) const { PQclear(result); }
};
using PgAnswer = std::unique_ptr<PGresult, PgClearer>;
bool has_failed(const PGresult* answer);

// A new session, non-blocking, its socket assigned to `watcher`, which must forget it first. A null
// `server` is set to the one that the data source uses.
async<Result<PgHandle>> pg_dial(PgCore& core, const PostgresOptions& options, FdWatcher& watcher,
                                ServerPtr& server);

// One round trip. All its statements are prepared before the first one runs, so none can use a
// table that an earlier one creates.
struct PgTrip {
  std::vector<Command> commands;
  bool begin = false;
  Isolation isolation = Isolation::server_default;  // with `begin`
  bool commit = false;

  PgTrip(std::vector<Command> c, bool b, bool e) : commands(std::move(c)), begin(b), commit(e) {}
};

struct PgNotification {
  std::string channel;
  std::string payload;
};

class PgConnection {
 public:
  // `core` outlives it.
  static async<Result<std::unique_ptr<PgConnection>>> connect(PgCore& core);
  static async<ServerProbe> probe(PgCore& core, ServerPtr server);
  ~PgConnection();
  PgConnection(const PgConnection&) = delete;
  PgConnection& operator=(const PgConnection&) = delete;

  // After an error of kind not_connected or timeout the outcome is unknown. Check reusable() after
  // any error. A cancellation asks the server to end the statement, and the call waits for its answer.
  // The trip of `heir` is sent right behind one that commits, if it needs no preparation.
  async<Result<std::vector<Rows>>> run(const PgTrip& trip, Cancellation* cancellation = nullptr,
                                       std::shared_ptr<PgHeir> heir = nullptr);
  // The heir whose trip is under way, if the session is fit for it. Its run() then only reads.
  std::shared_ptr<PgHeir> take_heir();
  async<Result<void>> script(const std::string& text);
  // Calls `work` on a worker, with a PGconn in the mode that a new one has.
  async<Result<void>> lend(const std::function<Result<void>(void*)>& work);
  async<Result<void>> roll_back();

  // Waits for notifications until `timeout` or interrupt().
  async<Result<std::vector<PgNotification>>> notifications(milliseconds timeout);
  void interrupt();
  // For a session outside the pool: it ends when the data source leaves its server.
  void end_with_server() {
    tie_.emplace(server_, PQsocket(handle_.get()), Server::Tie::Use::stream);
  }
  const ServerPtr& server() const { return server_; }

  // No answer is outstanding, no transaction open, the session alive as far as we know.
  bool reusable() const;
  // After an error of run(): a statement has failed, or nothing was sent.
  bool failed_before_commit() const { return before_commit_; }
  // In a transaction, failed or not.
  bool in_transaction() const;
  // False if the server has closed the socket. Does not wait. For idle sessions only.
  bool still_there();

 private:
  using Answer = PgAnswer;
  // See pg_guards.cpp.
  struct Guard {
    std::string name;  // empty: the text is sent each time
    std::string sql;
  };
  struct Prepared {
    std::vector<std::shared_ptr<const Guard>> guards;
    std::string name;           // empty: the text is sent each time
    std::vector<Oid> declared;  // 0: the server infers the type; empty: it infers all
    std::vector<Oid> types;     // of the parameters, from the server
    // Not prepared under this key. refused: the server does not take the declared types.
    // by_value: it cannot infer any, as in `$1 + $2`, so each value declares its own.
    bool refused = false;
    bool by_value = false;
  };
  // A statement that is not prepared yet.
  struct Fresh {
    size_t command = 0;
    std::string key;  // in statements_
    Prepared statement;
    bool optional = false;  // it can also do without the declared types
  };
  struct Answers {
    std::vector<Answer> list;
    // The place in `list` of the statement whose rows come singly, and those rows.
    size_t spooled_at = SIZE_MAX;
    Rows singles;
  };

  explicit PgConnection(PgCore& core);
  static void on_notice(void* self, const PGresult* notice);

  async<Result<void>> dial();
  async<Result<void>> set_up();
  async<Result<std::vector<Rows>>> ask(std::vector<Command> commands);
  std::vector<Command> session_settings(bool direct, bool proxied) const;
  void pin_text_settings(const List& fitting, bool direct, bool proxied, std::vector<Command>& out);
  void plan_cleaning(const std::vector<Command>& settings, const std::vector<Rows>& values);
  // The cleaning follows the end of a transaction in the same round trip.
  bool send_cleaning();
  async<> await_cleaning();
  async<Result<void>> learn_settings();
  async<Result<void>> restore_setting(std::string name, std::string value);
  Isolation level_of(const PgTrip& trip) const;
  // Begins the transaction of the trip, unless that is open.
  bool send_start(const PgTrip& trip);
  bool send_local_settings();  // outside a transaction block
  bool send_unread(const std::string& sql);
  async<Result<void>> prepare(const std::vector<Command>& commands);
  async<Result<std::vector<Rows>>> run_once(const PgTrip& trip, Cancellation* cancellation,
                                            const std::shared_ptr<PgHeir>& heir);
  async<Result<void>> make_ready(const PgTrip& trip);
  bool is_ready(const PgTrip& trip);
  bool send_ahead(const std::shared_ptr<PgHeir>& heir);
  async<> discard_ahead();
  async<Result<void>> add_guards(std::vector<Fresh>& fresh, const std::vector<Command>& commands);
  async<Result<void>> add_guard(const std::string& table);
  async<Result<Answer>> try_request(std::function<int()> request);
  bool send_guards(const PgTrip& trip);
  async<Result<void>> undo_guards();
  void forget_all();
  std::string new_name();
  std::vector<Fresh> missing(const std::vector<Command>& commands);
  async<Result<void>> describe(std::vector<Fresh> fresh, const std::vector<Command>& commands);
  bool send_fresh(const std::vector<Fresh>& fresh, size_t first,
                  const std::vector<Command>& commands);
  void add(Fresh& fresh, const PGresult* described);
  bool settle(Fresh& fresh, const Error& error);
  async<Result<void>> learn_zone(const std::vector<Command>& commands);
  Result<void> check(const std::vector<Command>& commands);
  // Null when it is not prepared yet; `wanted` then gets its key and types.
  Prepared* find(const Command& command, Fresh* wanted = nullptr);
  void forget(const Command& command);
  bool send(const PgTrip& trip);
  // By its name, if set_up() has prepared it and the cache still has it.
  bool send_control(const std::string& sql);
  bool send_text(const char* sql) {
    return PQsendQueryParams(handle_.get(), sql, 0, nullptr, nullptr, nullptr, nullptr, 0) == 1;
  }
  async<Result<void>> collect(Answers& answers, milliseconds patience);
  async<Result<void>> fill(milliseconds patience);
  async<FdWatcher::Event> cancel(FdWatcher::Interest interest);
  void send_cancel();
  milliseconds patience(size_t statements) const;
  Result<std::vector<Rows>> read(const PgTrip& trip, Answers& answers);
  Error failure(const PGresult* answer);
  Error lost();

  PgCore& core_;
  const PostgresOptions& options_;  // the pool's
  Log& log_;
  FdWatcher watcher_;  // forgets the socket before handle_ closes it
  PgHandle handle_;
  ServerPtr server_;
  std::optional<Server::Tie> tie_;
  StatementCache<Prepared> statements_;
  std::map<std::string, std::shared_ptr<const Guard>>
      guards_;                        // by table; emptied only together with statements_
  std::vector<const Guard*> locked_;  // sent in this transaction, which holds their locks
  // The default of the server's session, and that of the user's statements. A pooler can part them.
  Isolation session_level_ = Isolation::read_committed;
  Isolation user_level_ = Isolation::read_committed;
  // Of the current trip.
  size_t unread_ = 0;       // answers at its start that collect() drops
  bool continues_ = false;  // earlier trips belong to its transaction
  size_t guard_answers_ = 0;
  bool stale_ =
      false;  // it has failed by old types or an old snapshot, and can be undone and repeated
  // Of the trip that was sent ahead.
  std::optional<size_t> guards_ahead_;
  std::shared_ptr<PgHeir> heir_;
  // True: statements are prepared once, under a name. False behind a pooler.
  bool named_ = false;
  const uint64_t number_;              // counts the sessions of the data source
  std::vector<std::string> unwanted_;  // prepared statements to deallocate
  uint64_t next_name_ = 0;
  const SessionZone* zone_ = nullptr;  // of the session; null: UTC, or not needed yet
  bool busy_ = false;                  // set until a call succeeds; stays set after cancellation
  bool has_statements_ = false;        // the current round trip is more than a COMMIT or a script
  // A cancel request names the session, not the statement, so such a session is never used again.
  bool cancelling_ = false;
  bool cancel_sent_ = false;
  bool before_commit_ = false;
  // With cleanSessions: the statements that undo what a route has left, and whether they are due.
  std::vector<std::string> cleaning_;
  bool needs_cleaning_ = false;
  bool read_only_ = false;  // after a failover, a new session can reach the new primary
  // Scratch of send().
  std::vector<PgParam> params_;
  std::vector<const char*> values_;
  std::vector<int> lengths_;
  std::vector<int> formats_;
};

}  // namespace drom::sql
