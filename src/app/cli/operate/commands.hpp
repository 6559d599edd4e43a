// The commands that ask the admin API; verbs.cpp parses them. Each returns the exit code.
#pragma once

#include "app/cli/operate/client.hpp"

namespace drom::cli::operate {

inline constexpr int kNeedsAttention = 2;
inline constexpr int kNotFound = 3;
inline constexpr int kInterrupted = 130;

// What a command is about. `dead` is what is dead or parked in any store.
enum class Scope : uint8_t { dead, outbox, sagas, groups, timers };

struct Options {
  Where where;
  Scope scope = Scope::dead;
  bool json = false;

  std::vector<std::string> texts;  // each an id, an event id or a key
  std::vector<std::string> ids;
  std::string key;
  std::string type;
  std::string store;
  std::string cause;
  std::string from;
  std::string to;
  std::string older_than;
  std::string state;   // a phase, or a word of one kind of store
  std::string status;  // of sagas, as are the next two
  std::string step;
  std::string error;
  std::string name;  // of an outbox, a repository or a queue
  std::string subscriber;
  bool all = false;

  bool dry_run = false;
  bool yes = false;
  std::string reason;
  std::string inbox_retention;
  std::string adjective;  // of the items in the report: "dead "

  std::string max_age = "5m";  // status
  double interval_s = 2;       // top
  bool once = false;
  bool failures = false;  // trace
  int64_t limit = 50;     // dlq list
  bool body = false;      // dlq show
  std::string file;       // dlq edit
  std::vector<std::string> headers;
  std::vector<std::string> removed_headers;
  std::optional<double> watch_s;  // status of one kind
  int64_t times = 0;              // of watching; 0 = until interrupted
  std::string event;              // saga signal
  std::optional<std::string> signal_body;
};

int show_processes(const Options& options);
int show_health(const Where& where, bool ready);

int show_status(Client& client, const Options& options);
int show_trace(Client& client, const Options& options);

// `status`, `list` and `show` of `drom outbox`, `saga`, `groups` and `timers`.
int show_summary(Client& client, const Options& options);
int list_rows(Client& client, const Options& options);
int show_rows(Client& client, const Options& options);
// Names the subscribers that have rows which `drom outbox purge` has left.
int hint_unpurged(Client& client, const Options& options);

// Calls `once`; with --watch again and again, until it fails.
int watch(Engine& engine, const Options& options, const std::function<int()>& once);
int show_top(Client& client, const Options& options);
int list_dead(Client& client, const Options& options);
int show_dead(Client& client, const Options& options);
int retry_dead(Client& client, const Options& options);
int discard_dead(Client& client, const Options& options);
int edit_dead(Client& client, const Options& options);
int signal_saga(Client& client, const Options& options);
// Acts at once, and reports in the words and exit codes of the scope. `done` follows "2 rows".
int repair(Client& client, const Options& options, const std::string& action,
           const std::string& done);
int replay_sent(Client& client, const Options& options);

}  // namespace drom::cli::operate
