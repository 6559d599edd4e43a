// Turns a change into the rows that the log relay delivers, and those into exchanges. A row has the
// body and the headers of its message. Pure; event loop thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "connectors/debezium_postgres/catalog.hpp"
#include "outbox/relay/log_source.hpp"

namespace drom::capture {

// How far the load of a table is.
struct Progress {
  std::string table;
  int64_t request = 0;  // the time of its request, in microseconds
  Value position;       // the JSON list after which it goes on; null: it has ended
};

struct Change {
  ShapePtr shape;                // null: it only carries `place` and `progress`
  char operation = 0;            // c, u, d, t, or r for a row of a load
  List before{}, after{};        // texts and nulls; empty if there is no such row
  std::vector<size_t> unread{};  // the columns of `after` whose TOAST values are missing
  std::string id{};
  sql::Lsn lsn = 0;
  uint32_t xid = 0;
  WallTime time{};
  // What a checkpoint stores once this change is delivered.
  outbox::StreamPlace place{};
  std::shared_ptr<const Progress> progress{};
  bool silent = false;  // it gives no message
};

// Adds none for a skipped change, and up to three for a changed key. Moves from `change`.
void add_messages(const Options& options, Change& change, WallTime now, std::vector<LogRow>& out);

// Rewrites the columns of a row for the table of held rows, where operators read and edit them.
void prepare_to_hold(List& columns);
Result<Exchange> restore_change(RelayRow row);

}  // namespace drom::capture
