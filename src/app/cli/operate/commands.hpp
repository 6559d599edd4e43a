// The commands that ask the admin API; verbs.cpp parses them. Each returns the exit code.
#pragma once

#include "app/cli/operate/client.hpp"

namespace drom::cli::operate {

inline constexpr int kNeedsAttention = 2;
inline constexpr int kNotFound = 3;
inline constexpr int kInterrupted = 130;

struct Options {
  Where where;
  bool json = false;

  std::vector<std::string> texts;  // each an id, an event id or a key
  std::vector<std::string> ids;
  std::string key;
  std::string type;
  std::string store;
  std::string cause;
  std::string from;
  std::string to;
  bool all = false;

  bool dry_run = false;
  bool yes = false;
  std::string reason;

  std::string max_age = "5m";  // status
  double interval_s = 2;       // top
  bool once = false;
  bool failures = false;  // trace
  int64_t limit = 50;     // dlq list
  bool body = false;      // dlq show
  std::string file;       // dlq edit
  std::vector<std::string> headers;
  std::vector<std::string> removed_headers;
  std::string outbox;  // outbox replay
  std::string subscriber;
  bool sagas = false;  // the names are those of sagas, in any phase
  std::string event;   // saga signal
  std::optional<std::string> signal_body;
};

int show_processes(const Options& options);
int show_health(const Where& where, bool ready);

int show_status(Client& client, const Options& options);
int show_trace(Client& client, const Options& options);

int show_top(Client& client, const Options& options);
int list_dead(Client& client, const Options& options);
int show_dead(Client& client, const Options& options);
int retry_dead(Client& client, const Options& options);
int discard_dead(Client& client, const Options& options);
int edit_dead(Client& client, const Options& options);
int signal_saga(Client& client, const Options& options);
int replay_sent(Client& client, const Options& options);

}  // namespace drom::cli::operate
