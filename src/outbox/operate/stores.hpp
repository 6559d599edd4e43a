// Puts outboxes and their subscribers on the WorkBoard. The finders create and change nothing, and
// remember their answer for a few seconds. Load time, then event loop thread.
//
// Where the stores differ from the plain rules of spi/stored_work.hpp:
// - A search (`text` or `key` without a phase) has no index. It goes back from the newest row of
//   each state, so its first page has recent and stuck events. Each page is still oldest first.
// - Of more than twice kCountMax unsent rows, the oldest and the newest are counted. So it is with
//   sent rows in a table of more than 2,000 rows, unless an index has them.
// - A table without a counter names its items by their event ids. On a server it lists sent rows
//   in the order of these ids.
// - Its unsent rows are sorted by their time of creation only while they are at most 50,000.
// - In log and CDC mode a store has the held rows, then those that wait in the log (`log-ID`).
#pragma once

#include <optional>
#include <set>
#include <string>

#include "drom/rt/clock.hpp"
#include "drom/spi/build_context.hpp"
#include "outbox/table/shape.hpp"
#include "spi/stored_work.hpp"

namespace drom::outbox {

// What an endpoint knows of its table.
struct KnownOutbox {
  std::string name;
  TableShape shape;                      // not resolved
  std::optional<size_t> trace_column{};  // an index in TableShape::extras
  // For a table that holds the failed rows of another log.
  std::function<async<Result<void>>(work::Counts&)> add_counts{};
  std::string slot{}, publication{};  // of CDC mode; empty: the default names
};

// What the route that reads an outbox or a subscriber's table adds to that.
struct KnownReader {
  std::string route;
  std::string subscriber{};
  Ordering ordering = Ordering::key;
  SentPolicy sent = SentPolicy::mark;
  milliseconds retention{0};  // 0: sent rows stay
};

// The outbox of an endpoint, with its subscribers.
void add_store(Lifetime& engine, sql::Database& database, Clock& clock, KnownOutbox outbox);
void add_reader(Lifetime& engine, sql::Database& database, KnownOutbox outbox, KnownReader reader);
// The rows of this outbox are deferred sends, whose types are their targets.
void mark_deferred_sends(Lifetime& engine, sql::Database& database, const std::string& table);

// All outboxes and subscribers in our format that the database holds. A table in another format
// is reported as a problem if it has failed rows, since only its route knows its columns.
void add_stores_of(Lifetime& engine, sql::Database& database, Clock& clock);
// The outboxes and subscribers in our format among `tables`.
void add_stores_among(Lifetime& engine, sql::Database& database, Clock& clock,
                      std::set<std::string> tables);

}  // namespace drom::outbox
