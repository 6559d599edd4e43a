// The verbs of `drom outbox` that work on the tables; outbox.cpp parses them. Each returns the exit code.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "app/cli/operate/commands.hpp"
#include "app/cli/outbox_session.hpp"

namespace drom::cli {

struct OutboxOptions : operate::Options {
  OutboxPlace place;
  bool apply = false;
  bool only_reads = false;
  std::string dialect = "sqlite";
  std::string max_transaction = "5m";
};

using Work = int (*)(DatabaseSession&, OutboxTarget&, const OutboxOptions&);
// Opens the database and finds the table first.
int with_session(const OutboxOptions& options, Work work);

int init(const OutboxOptions& options);
// Only checks the table.
int examine(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options);
int purge(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options);
int unsubscribe(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options);
int verify(DatabaseSession& session, OutboxTarget& target, const OutboxOptions& options);

}  // namespace drom::cli
