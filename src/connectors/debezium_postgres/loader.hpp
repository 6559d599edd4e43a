// Loads the rows that a table has, one chunk at a time, beside the stream. Event loop thread.
//
// A chunk is delivered where the stream passes the end that the log had after the read. It lacks the
// keys that have changed since its snapshot: the stream has their newer rows. So no row is older than
// a change before it. Pattern: DBLog (Andreakis and Papapanagiotou, 2020). Its watermarks are not
// written, because a Debezium connector on the same database would send them on.
#pragma once

#include <deque>
#include <map>
#include <unordered_map>

#include "connectors/debezium_postgres/known_tables.hpp"
#include "connectors/debezium_postgres/messages.hpp"
#include "drom/spi/build_context.hpp"
#include "outbox/relay/cdc_rows.hpp"

namespace drom::capture {

std::string loads_ddl(const Options& options);
// Requests a load of all tables.
sql::Command request_loads(const Options& options);
sql::Command store_progress(const Options& options, const Progress& progress);
// Its rows are the names of the tables whose load has not ended.
std::string loading_query(const Options& options);

// How many rows to read next, so that they take a few megabytes.
size_t next_row_count(size_t count, size_t largest_bytes, size_t count_max);

// One object serves one stream position: after a step back to the checkpoint, make a new one.
class Loader {
 public:
  Loader(const Shard& shard, sql::Database& database, const Options& options)
      : shard_(shard), database_(database), options_(options) {}

  // Enters new tables, forgets others, and reads the requests. `guard` fences the writes.
  // `inherited`: another reader has loaded the new tables.
  async<Result<void>> review(const Survey& survey, sql::Command guard, bool inherited);
  size_t pending() const { return loads_.size(); }
  KnownTables& known() { return known_; }

  // Reads the next chunk if one is due, or prepares the truncate that begins a load. Call it only when
  // all earlier changes are delivered to the relay. After an error that table rests for a moment.
  async<Result<void>> advance(const Survey& survey);

  // Adds each change of the stream, in order.
  void add(Change change, std::deque<Change>& out);
  // All commits before `lsn` have come, and no later one. Adds the chunk if it has waited for that.
  void reached(sql::Lsn lsn, std::deque<Change>& out);

 private:
  struct Load {
    int64_t request = 0;
    bool begun = false;
    List position;
    std::string leaves;  // for which `shape` was made
    bool writers_ended = false;
    Value writers;  // those that are waited for; null: not asked yet
    SteadyTime rest_until{};
    size_t rows = 16;
    ShapePtr shape;
    std::optional<Definition> definition;  // of which `shape` is; until a read fails
    std::string filter;                    // the publication's condition for rows; can be empty
  };
  struct Chunk {
    ShapePtr shape;
    outbox::SnapshotFilter snapshot;
    sql::Lsn watermark = 0;
    std::vector<Change> rows;                             // one without a shape is dropped
    std::unordered_multimap<std::string, size_t> by_key;  // filled at the first need
    Progress progress;
    bool truncates = false;  // it has no rows, and begins the load
  };

  async<Result<void>> advance_one(const Listing& listing, const Listed& table, Load& load);
  async<Result<void>> await_writers(const std::string& leaves, Load& load);
  async<Result<void>> define(const Listed& table, Load& load);
  async<Result<void>> read_chunk(const std::string& leaves, Load& load);
  async<Result<void>> begin_chunk(const Load& load, std::string snapshot);
  void take_rows(Load& load, const sql::Rows& rows, const List& size);
  void saw(const Change& change);
  void separate_keys(const ShapePtr& shape, std::deque<Change>& out);
  void drop(const Shape& shape, const List& row);
  std::string id_of(const std::string& table, const Load& load, std::string_view row) const;

  Shard shard_;
  sql::Database& database_;
  const Options& options_;
  std::map<std::string, Load> loads_;     // by table; ahead of the stored progress
  std::map<std::string, int64_t> ended_;  // the request that each table has served last
  std::optional<Chunk> chunk_;
  KnownTables known_{database_, shard_.log, options_};
  std::unordered_map<std::string, ShapePtr> shapes_;  // of the last change of each table
  // A commit is in the stream before other sessions see it. No snapshot has had these yet.
  std::vector<uint32_t> unseen_;
};

}  // namespace drom::capture
