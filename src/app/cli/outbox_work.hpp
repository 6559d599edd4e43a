// Implements the verbs of `drom outbox`; outbox.cpp parses them. Each returns the exit code.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "app/cli/outbox_session.hpp"

namespace drom::cli {

struct OutboxOptions {
  OutboxPlace place;
  bool json = false;
  bool apply = false;
  bool dead = false;
  bool yes = false;
  bool watch = false;
  double watch_s = 2;
  int64_t times = 0;  // of watching; 0 = until interrupted
  std::string dialect = "sqlite";
  std::string state;
  std::string key;
  std::string type;
  std::string older_than;
  std::string reason;
  std::string inbox_retention;
  std::string max_age = "5m";
  std::string max_transaction = "5m";
  int64_t limit = 50;
  std::vector<std::string> ids;
};

// Accepts an age, or a timestamp, which is converted to an age.
Result<std::optional<milliseconds>> parse_older(const std::string& text, const Clock& clock);

using Work = int (*)(DatabaseSession&, OutboxTarget&, const OutboxOptions&);
// Opens the database and finds the table first.
int with_session(const OutboxOptions& options, Work work);

int init(const OutboxOptions& options);
int status(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options);
int list(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options);
int show(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options);
int retry(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options);
int discard(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options);
int park(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options);
int unpark(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options);
int purge(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options);
int unsubscribe(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options);
int verify(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options);

}  // namespace drom::cli
