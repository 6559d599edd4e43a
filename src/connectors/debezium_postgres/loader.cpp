#include "connectors/debezium_postgres/loader.hpp"

#include <algorithm>
#include <bit>

#include "base/text.hpp"
#include "drom/base/json.hpp"
#include "spi/load/call_sites.hpp"
#include "sql/column.hpp"

namespace drom::capture {
namespace {

constexpr size_t kReadBytes = 2 << 20;
constexpr milliseconds kAfterWait{200};
constexpr milliseconds kAfterError{2000};
constexpr int64_t kItemsInPage = 292;  // of 8 kB; the last items of a larger page are read together

constexpr const char* kRequest = "(extract(epoch FROM requested) * 1000000)::bigint";
constexpr const char* kIsDue =
    "requested IS NOT NULL AND (begun IS DISTINCT FROM requested OR position IS NOT NULL)";

// The transactions that write to the table $1; with $2, only those among them.
constexpr const char* kWriters =
    R"(SELECT array_agg(DISTINCT virtualtransaction)::text FROM pg_locks
WHERE mode = 'RowExclusiveLock' AND granted AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
  AND relation IN (SELECT $1::bigint::oid UNION SELECT relid FROM pg_partition_tree($1::bigint::oid))
  AND ($2::text IS NULL OR virtualtransaction = ANY($2::text::text[])))";

// The pages of the table or its largest partition, and a text that changes when rows are moved.
constexpr const char* kSize =
    R"(SELECT max(pg_relation_size(t)) / current_setting('block_size')::bigint,
  md5(string_agg(pg_relation_filenode(t)::text, ',' ORDER BY t))
FROM (SELECT $1::bigint::oid UNION SELECT relid FROM pg_partition_tree($1::bigint::oid)) AS x(t))";

std::string tid_of(int64_t item) {
  return "(" + std::to_string(item / kItemsInPage) + "," + std::to_string(item % kItemsInPage) +
         ")";
}

// A table without a key is read by the items of its pages: `position` has the first one, and the text of kSize.
sql::Command chunk_command(const Table& table, const Shape& shape, const List& position,
                           size_t rows) {
  std::vector<std::string> columns, conditions, key;
  for (size_t i = 0; i < shape.columns.size(); ++i) {
    const bool needed = shape.columns[i].shown || std::ranges::count(shape.key, i) > 0;
    columns.push_back(needed ? quoted_name(shape.columns[i].name) : "NULL");
  }
  for (const size_t i : shape.key) key.push_back(columns[i]);
  if (!table.filter.empty()) conditions.push_back("(" + table.filter + ")");
  List params = position;
  if (key.empty()) {
    const int64_t item = position.empty() ? 0 : sql::integer(position[0]);
    columns.emplace_back("tableoid, ctid");  // equal rows get ids of their own
    conditions.emplace_back("ctid >= $1::text::tid AND ctid < $2::text::tid");
    params = {tid_of(item), tid_of(item + static_cast<int64_t>(rows))};
  } else if (!position.empty()) {
    conditions.push_back(compare_key(table, shape, ">"));
  }
  std::string text =
      "SELECT ROW(" + separated(columns) + ")::text AS drom_row FROM " + table.from();
  if (!conditions.empty()) text += " WHERE " + separated(conditions, " AND ");
  if (!key.empty()) text += " ORDER BY " + separated(key) + " LIMIT " + std::to_string(rows);
  // The rows behind unexpectedly large ones are null.
  if (rows > 1)
    text =
        "SELECT CASE WHEN sum(octet_length(drom_row)) OVER (ROWS UNBOUNDED PRECEDING) - octet_length(drom_row) < " +
        std::to_string(2 * kReadBytes) + " THEN drom_row END FROM (" + text + " OFFSET 0) AS chunk";
  return {std::move(text), std::move(params)};
}

bool is_cut(const sql::Rows& chunk) {
  return !chunk.rows.empty() && chunk.rows.back()[0].is_null();
}

std::vector<std::string> key_names(const Shape& shape) {
  std::vector<std::string> out;
  for (const size_t i : shape.key) out.push_back(shape.columns[i].name);
  return out;
}

// A position means nothing under another key, so it is stored behind the names.
std::string position_text(const Shape& shape, List position) {
  position.insert(position.begin(), separated(key_names(shape)));
  return to_json(std::move(position));
}

// Without a key, a row is known by the values that are shown.
std::string row_key(const Shape& shape, const List& row) {
  if (!shape.key.empty()) return order_key(shape, row);
  std::string out;
  for (size_t i = 0; i < row.size(); ++i)
    if (shape.columns[i].shown) append_json(out, row[i]);
  return out;
}

}  // namespace

std::string loads_ddl(const Options& options) {
  return "CREATE TABLE IF NOT EXISTS " + options.loads_table() +
         " (\n  name text PRIMARY KEY,\n  stamp text NOT NULL,\n  requested timestamptz,\n  begun timestamptz,\n  position text\n);\n";
}

sql::Command request_loads(const Options& options) {
  return {"UPDATE " + options.loads_table() + " SET requested = now()", {}};
}

sql::Command store_progress(const Options& options, const Progress& progress) {
  return {"UPDATE " + options.loads_table() +
              " SET begun = requested, position = $3::text WHERE name = $1::text AND " + kRequest +
              " = $2::bigint",
          {progress.table, progress.request, progress.position}};
}

std::string loading_query(const Options& options) {
  return "SELECT name FROM " + options.loads_table() + " WHERE " + kIsDue + " ORDER BY name";
}

// Powers of two give few statements to prepare.
size_t next_row_count(size_t count, size_t largest_bytes, size_t count_max) {
  const size_t fits = std::max<size_t>(1, kReadBytes / std::max<size_t>(1, largest_bytes));
  return std::min({count * 4, std::bit_floor(fits), count_max});
}

async<Result<void>> Loader::review(const Survey& survey, sql::Command guard, bool inherited) {
  std::erase_if(unseen_, [seen = outbox::SnapshotFilter(survey.snapshot)](uint32_t xid) {
    return seen.contains(xid);
  });
  Object stamps;
  for (const Table& table : survey.tables) stamps.append(table.name, table.stamp);
  const std::string stamps_json = to_json(std::move(stamps));
  const std::string loads = options_.loads_table();
  std::vector<sql::Command> commands;
  commands.push_back(std::move(guard));
  commands.push_back({"DELETE FROM " + loads +
                          " WHERE stamp IS DISTINCT FROM $1::text::jsonb ->> name RETURNING name",
                      {stamps_json}});
  commands.push_back(
      {"INSERT INTO " + loads +
           " (name, stamp, requested) SELECT key, value, CASE WHEN $2::boolean THEN now() END FROM "
           "jsonb_each_text($1::text::jsonb) ON CONFLICT DO NOTHING",
       {stamps_json, options_.loads && !inherited}});
  commands.push_back({std::string("SELECT name, ") + kRequest +
                          ", CASE WHEN begun = requested THEN position END FROM " + loads +
                          " WHERE " + kIsDue,
                      {}});
  const Result<std::vector<sql::Rows>> done = co_await database_.execute_all(std::move(commands));
  if (!done) co_return done.error();
  for (const List& row : (*done)[1].rows)
    shard_.log.warn(
        options_.uri,
        "table " + row[0].to_text() +
            " has left the publication or the route, so its changes are missing until it is loaded again");
  std::map<std::string, Load> loads_now;
  for (const List& row : done->back().rows) {
    const std::string name = row[0].to_text();
    const int64_t request = sql::integer(row[1]);
    if (ended_[name] == request) continue;
    Load& load = loads_now[name];
    if (const auto known = loads_.find(name);
        known != loads_.end() && known->second.request == request) {
      load = std::move(known->second);
      continue;
    }
    load.request = request;
    const Result<Value> stored = parse_json(row[2].raw());
    load.begun = stored && stored->is_list();
    if (load.begun) load.position = *stored->as_list();
    shard_.log.info(options_.uri, (load.begun ? "goes on loading " : "loads ") + name);
  }
  loads_ = std::move(loads_now);
  const auto current = chunk_ ? loads_.find(chunk_->progress.table) : loads_.end();
  if (current == loads_.end() || current->second.request != chunk_->progress.request)
    chunk_.reset();
  co_return Result<void>();
}

async<Result<void>> Loader::advance(const Survey& survey, std::deque<Change>& out) {
  if (chunk_ || loads_.empty()) co_return Result<void>();
  for (const Table& table : survey.tables) {
    const auto at = loads_.find(table.name);
    if (at == loads_.end() || shard_.clock.steady() < at->second.rest_until) continue;
    Load& load = at->second;
    Result<void> done;
    if (!load.writers_ended) done = co_await await_writers(table, load);
    if (done && load.writers_ended && (!load.shape || load.definition != table.definition)) {
      Result<ShapePtr> shape = co_await describe(database_, options_, table.relation);
      if (shape) {
        load.shape = std::move(*shape);
        load.definition = table.definition;
      } else {
        done = shape.error();
      }
    }
    if (done && load.writers_ended) {
      if (!std::exchange(load.begun, true) && options_.truncates_before_load) {
        Change& truncate = out.emplace_back(Change{.shape = load.shape, .operation = 't'});
        truncate.id = id_of(table.name, load, "");
        truncate.time = shard_.clock.wall();
        truncate.progress = std::make_shared<Progress>(Progress{table.name, load.request, "[]"});
        co_return done;
      }
      done = co_await read_chunk(table, load);
    }
    if (chunk_) co_return done;
    load.rest_until = shard_.clock.steady() + (done ? kAfterWait : kAfterError);
    if (done) continue;
    done.error().what = "table " + table.name + " cannot be loaded: " + done.error().what;
    co_return done;
  }
  co_return Result<void>();
}

// The stream lacks what a transaction has written before the table was published, and a chunk
// lacks it until the commit.
async<Result<void>> Loader::await_writers(const Table& table, Load& load) {
  sql::Command ask{kWriters, {int64_t{table.relation.id}, load.writers}};
  const Result<sql::Rows> open = co_await database_.run(std::move(ask));
  if (!open) co_return open.error();
  load.writers = open->rows.at(0).at(0);
  load.writers_ended = load.writers.is_null();
  co_return Result<void>();
}

async<Result<void>> Loader::read_chunk(const Table& table, Load& load) {
  const Shape& shape = *load.shape;
  if (!load.position.empty() && load.position[0].raw() != separated(key_names(shape)))
    load.position.clear();
  load.rows = std::min(load.rows, options_.chunk_rows);
  const List position(load.position.begin() + (load.position.empty() ? 0 : 1), load.position.end());

  std::vector<sql::Command> commands;
  commands.push_back({"SET TRANSACTION ISOLATION LEVEL READ COMMITTED", {}});
  commands.push_back(text_settings());
  commands.push_back(chunk_command(table, shape, position, load.rows));
  commands.push_back(definition_command(table.relation.id));  // under the lock of that read
  // The commit of a write flushes the log, so the stream passes the watermark at once.
  commands.push_back(
      {"UPDATE " + options_.loads_table() + " SET stamp = stamp WHERE name = $1::text",
       {table.name}});
  commands.push_back(
      {"SELECT pg_current_wal_insert_lsn()::text, set_config('synchronous_commit', 'local', true)",
       {}});
  if (shape.key.empty()) commands.push_back({kSize, {int64_t{table.relation.id}}});
  Result<std::unique_ptr<sql::Transaction>> begun = co_await database_.begin();
  if (!begun) co_return begun.error();
  const Result<std::vector<sql::Rows>> read = co_await (*begun)->execute_all(std::move(commands));
  if (!read) co_return read.error();
  const Result<void> committed = co_await (*begun)->commit();
  if (!committed) co_return committed;
  if ((*read)[3].rows.at(0).at(0).raw() != table.definition)
    co_return Error(ErrorKind::transient, "it has just been altered");
  const outbox::SnapshotFilter snapshot((*read)[1].rows.at(0).back().to_text());
  std::erase_if(unseen_, [&](uint32_t xid) { return snapshot.contains(xid); });
  if (!unseen_.empty()) co_return Result<void>();  // its rows can be older than delivered changes
  const List& size = read->back().rows.at(0);
  if (shape.key.empty() && !position.empty() && position.back() != size[1]) {
    load.position.clear();  // VACUUM FULL has moved the rows
    co_return Result<void>();
  }
  if (shape.key.empty() && is_cut((*read)[2])) {
    load.rows = 1;
    co_return Result<void>();
  }
  const sql::Lsn watermark = sql::parse_lsn((*read)[5].rows.at(0).at(0).raw()).value_or(0);
  chunk_.emplace(Chunk{load.shape, snapshot, watermark, {}, {}, {table.name, load.request, {}}});
  take_rows(table, load, (*read)[2], size);
  co_return Result<void>();
}

void Loader::take_rows(const Table& table, Load& load, const sql::Rows& rows, const List& size) {
  const Shape& shape = *load.shape;
  size_t largest = 0;
  chunk_->rows.reserve(rows.rows.size());
  for (const List& row : rows.rows) {
    if (row[0].is_null()) break;
    largest = std::max(largest, row[0].raw().size());
    Change& change = chunk_->rows.emplace_back(Change{.shape = load.shape, .operation = 'r'});
    change.after = record_fields(row[0].raw(), shape.columns.size());
    change.id = id_of(table.name, load, row[0].raw());
  }
  List position;
  if (shape.key.empty()) {
    const int64_t next = (load.position.empty() ? 0 : sql::integer(load.position[1])) +
                         static_cast<int64_t>(load.rows);
    if (next / kItemsInPage < sql::integer(size[0])) position = {next, size[1]};
  } else if (rows.rows.size() == load.rows || is_cut(rows)) {
    for (const size_t i : shape.key) position.push_back(chunk_->rows.back().after[i]);
  }
  if (!position.empty()) chunk_->progress.position = position_text(shape, std::move(position));
  load.rows = next_row_count(load.rows, largest, options_.chunk_rows);
}

// A row that is read again after a crash has the same id, unless it has changed.
std::string Loader::id_of(const std::string& table, const Load& load, std::string_view row) const {
  return call_digest(table + std::to_string(load.request), row);
}

void Loader::saw(const Change& change) {
  if (unseen_.empty() || unseen_.back() != change.xid) unseen_.push_back(change.xid);
  if (!chunk_ || chunk_->shape->id != change.shape->id || chunk_->snapshot.contains(change.xid))
    return;
  if (change.operation == 't') {
    for (Change& row : chunk_->rows) row.shape.reset();
    return;
  }
  drop(*change.shape, change.before);
  if (!change.shape->key.empty()) drop(*change.shape, change.after);
}

void Loader::drop(const Shape& shape, const List& row) {
  if (row.empty()) return;
  auto& by_key = chunk_->by_key;
  if (by_key.empty())
    for (size_t i = 0; i < chunk_->rows.size(); ++i)
      by_key.emplace(row_key(*chunk_->shape, chunk_->rows[i].after), i);
  for (auto [at, end] = by_key.equal_range(row_key(shape, row)); at != end; ++at)
    if (std::exchange(chunk_->rows[at->second].shape, nullptr)) return;
}

void Loader::reached(sql::Lsn lsn, std::deque<Change>& out) {
  if (!chunk_ || lsn < chunk_->watermark) return;
  const WallTime now = shard_.clock.wall();
  Chunk chunk = *std::exchange(chunk_, std::nullopt);
  for (Change& row : chunk.rows) {
    row.lsn = lsn;
    row.time = now;
    if (row.shape) out.push_back(std::move(row));
  }
  const Progress& progress = chunk.progress;
  if (progress.position.is_null()) {
    shard_.log.info(options_.uri, "has read all rows of " + progress.table);
    ended_[progress.table] = progress.request;
    loads_.erase(progress.table);
  } else {
    loads_.at(progress.table).position = *parse_json(progress.position.raw())->as_list();
  }
  out.emplace_back().progress = std::make_shared<Progress>(std::move(chunk.progress));
}

}  // namespace drom::capture
