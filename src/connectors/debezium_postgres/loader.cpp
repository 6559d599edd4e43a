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

// The transactions that write to the tables $1; with $2, only those among them.
constexpr const char* kWriters =
    R"(SELECT array_agg(DISTINCT virtualtransaction)::text FROM pg_locks
WHERE mode = 'RowExclusiveLock' AND granted AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
  AND relation = ANY($1::text::oid[])
  AND ($2::text IS NULL OR virtualtransaction = ANY($2::text::text[])))";

// The pages of the table or its largest partition, and a text that changes when rows are moved.
constexpr const char* kSize =
    R"(SELECT max(pg_relation_size(t)) / current_setting('block_size')::bigint,
  md5(string_agg(pg_relation_filenode(t)::text, ',' ORDER BY t))
FROM unnest($1::text::oid[]) AS t)";

std::string tid_of(int64_t item) {
  return "(" + std::to_string(item / kItemsInPage) + "," + std::to_string(item % kItemsInPage) +
         ")";
}

// A table without a key is read by the items of its pages: `position` has the first one, and the text of kSize.
sql::Command chunk_command(const Definition& table, const std::string& filter, const Shape& shape,
                           const List& position, size_t rows) {
  std::vector<std::string> columns, conditions, key;
  for (size_t i = 0; i < shape.columns.size(); ++i) {
    const bool needed = shape.columns[i].shown || std::ranges::count(shape.key, i) > 0;
    columns.push_back(needed ? quoted_name(shape.columns[i].name) : "NULL");
  }
  for (const size_t i : shape.key) key.push_back(columns[i]);
  if (!filter.empty()) conditions.push_back("(" + filter + ")");
  List params = position;
  if (key.empty()) {
    const int64_t item = position.empty() ? 0 : sql::integer(position[0]);
    columns.emplace_back("tableoid, ctid");  // equal rows get ids of their own
    conditions.emplace_back("ctid >= $1::text::tid AND ctid < $2::text::tid");
    params = {tid_of(item), tid_of(item + static_cast<int64_t>(rows))};
  } else if (!position.empty()) {
    std::vector<const Definition::Column*> compared;
    for (const size_t i : table.key) compared.push_back(&table.columns[i]);
    conditions.push_back(compare_columns(compared, ">"));
  }
  std::string text = "SELECT ROW(" + separated(columns) + ")::text AS drom_row FROM " + table.from;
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

std::string order_of(const Definition& table) {
  return separated(table.key, ", ",
                   [&](size_t i) { return table.columns[i].name + table.columns[i].sorting; });
}

std::string typed_order_of(const Definition& table) {
  return order_of(table) + " as " +
         separated(table.key, ", ", [&](size_t i) { return table.columns[i].base_type; });
}

// A position means nothing in another order, so it is stored behind that.
std::string position_text(const Definition& table, List position) {
  position.insert(position.begin(), typed_order_of(table));
  return to_json(std::move(position));
}

// Without a key, a row is known by the values that are shown.
std::string row_key(const Shape& shape, const List& row) {
  if (!shape.key.empty()) return exact_key(shape, row);
  std::string out;
  for (size_t i = 0; i < row.size(); ++i)
    if (shape.columns[i].shown) append_json(out, row[i]);
  return out;
}

}  // namespace

std::string loads_ddl(const Options& options) {
  return "CREATE TABLE IF NOT EXISTS " + options.loads_table() +
         " (\n  name text PRIMARY KEY,\n  stamp text NOT NULL,\n  requested timestamptz,\n  begun timestamptz,\n  position text,\n  seen text,\n  doubt text\n);\n";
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
  std::erase_if(unseen_, [seen = outbox::SnapshotFilter(survey.look.snapshot)](uint32_t xid) {
    return seen.contains(xid);
  });
  const Result<void> entered = co_await known_.review(survey, std::move(guard), inherited);
  if (!entered) co_return entered;
  const std::string query = std::string("SELECT name, ") + kRequest +
                            ", CASE WHEN begun = requested THEN position END FROM " +
                            options_.loads_table() + " WHERE " + kIsDue;
  const Result<sql::Rows> due = co_await database_.execute(query, List());
  if (!due) co_return due.error();
  std::map<std::string, Load> loads_now;
  for (const List& row : due->rows) {
    const std::string name = row[0].to_text();
    const int64_t request = sql::integer(row[1]);
    if (ended_[name] == request || !survey.find(name)) continue;
    Load& load = loads_now[name];
    if (const auto known = loads_.find(name);
        known != loads_.end() && known->second.request == request) {
      load = std::move(known->second);
      continue;
    }
    load.request = request;
    const Result<Value> stored = parse_json(row[2].raw());
    load.begun = stored && stored->is_list();
    if (!known_.take_retyped_key(name) && load.begun) load.position = *stored->as_list();
    shard_.log.info(options_.uri, (load.begun ? "goes on loading " : "loads ") + name);
  }
  loads_ = std::move(loads_now);
  for (const auto& [name, load] : loads_)
    if (!load.begun) known_.load_is_due(name);
  const auto current = chunk_ ? loads_.find(chunk_->progress.table) : loads_.end();
  if (current == loads_.end() || current->second.request != chunk_->progress.request)
    chunk_.reset();
  co_return Result<void>();
}

async<Result<void>> Loader::advance(const Survey& survey) {
  if (chunk_) co_return Result<void>();
  for (auto& entry : loads_) {
    Load& load = entry.second;
    const Listed* const table = survey.find(entry.first);
    if (!table || shard_.clock.steady() < load.rest_until) continue;
    Result<void> done = co_await advance_one(*survey.look.listing, *table, load);
    if (chunk_) co_return done;
    load.rest_until = shard_.clock.steady() + (done ? kAfterWait : kAfterError);
    if (done) continue;
    load.definition.reset();
    done.error().what = "table " + table->name + " cannot be loaded: " + done.error().what;
    co_return done;
  }
  co_return Result<void>();
}

async<Result<void>> Loader::advance_one(const Listing& listing, const Listed& table, Load& load) {
  std::vector<uint32_t> ids;
  for (const Listed* leaf : listing.leaves(table)) ids.push_back(leaf->id);
  const std::string leaves = oid_array(ids);
  Result<void> done;
  if (!load.writers_ended) done = co_await await_writers(leaves, load);
  if (!done || !load.writers_ended) co_return done;
  if (std::exchange(load.leaves, leaves) != leaves || !load.definition)
    done = co_await define(table, load);
  if (!done) co_return done;
  if (load.begun || !options_.truncates_before_load) co_return co_await read_chunk(leaves, load);
  // The truncate waits for its watermark too: the stream can still have changes of an earlier table.
  done = co_await begin_chunk(load, std::string());
  if (!done) co_return done;
  chunk_->truncates = true;
  chunk_->progress.position = "[]";
  co_return done;
}

async<Result<void>> Loader::define(const Listed& table, Load& load) {
  Result<Definition> now = co_await read_definition(database_, options_, table.id);
  if (!now) co_return now.error();
  if (now->relation.schema != table.schema || now->relation.name != table.table ||
      !table.has_columns(now->relation.columns))
    co_return Error(ErrorKind::transient, "it has just been altered or dropped");
  if (now->hides_rows)
    co_return Error(ErrorKind::denied, "row-level security can hide its rows",
                    "give the reader's role BYPASSRLS, or a policy USING (true)");
  if (table.filtered) {
    std::vector<sql::Command> ask;
    ask.push_back(
        {"SELECT pg_get_expr(prqual, prrelid) FROM pg_publication_rel WHERE oid = $1::text::oid",
         {table.entry}});
    std::vector<const Definition*> tables(1, &*now);
    const Result<TableRows> read =
        co_await read_tables(database_, options_, std::move(tables), std::move(ask));
    if (!read) co_return read.error();
    if (read->results[0].rows.empty())
      co_return Error(ErrorKind::transient, "its publication has just been altered");
    load.filter = read->results[0].rows[0][0].to_text();
  }
  Result<ShapePtr> shape = co_await describe_with_key(database_, options_, now->relation, *now, 0,
                                                      known_.withheld_columns(now->relation));
  if (!shape) co_return shape.error();
  if (load.shape && !orders_alike(*load.shape, **shape)) load.position.clear();
  load.shape = std::move(*shape);
  load.definition = std::move(*now);
  co_return Result<void>();
}

// The stream lacks what a transaction has written before the table was published, and a chunk
// lacks it until the commit.
async<Result<void>> Loader::await_writers(const std::string& leaves, Load& load) {
  sql::Command ask{kWriters, {leaves, load.writers}};
  const Result<sql::Rows> open = co_await database_.run(std::move(ask));
  if (!open) co_return open.error();
  load.writers = open->rows.at(0).at(0);
  load.writers_ended = load.writers.is_null();
  co_return Result<void>();
}

async<Result<void>> Loader::read_chunk(const std::string& leaves, Load& load) {
  const Shape& shape = *load.shape;
  // Release 0.3.0 has stored no types.
  if (!load.position.empty() && load.position[0].raw() != typed_order_of(*load.definition) &&
      load.position[0].raw() != order_of(*load.definition))
    load.position.clear();
  load.rows = std::min(load.rows, options_.chunk_rows);
  const List position(load.position.begin() + (load.position.empty() ? 0 : 1), load.position.end());

  std::vector<sql::Command> commands;
  commands.push_back(chunk_command(*load.definition, load.filter, shape, position, load.rows));
  if (shape.key.empty()) commands.push_back({kSize, {leaves}});
  std::vector<const Definition*> tables(1, &*load.definition);
  const Result<TableRows> read =
      co_await read_tables(database_, options_, std::move(tables), std::move(commands));
  // The position is no value of the key's new type.
  if (!read && read.error().type.starts_with("22")) load.position.clear();
  if (!read) co_return read.error();
  const sql::Rows& rows = read->results.front();
  const outbox::SnapshotFilter snapshot(read->snapshot);
  std::erase_if(unseen_, [&](uint32_t xid) { return snapshot.contains(xid); });
  if (!unseen_.empty()) co_return Result<void>();  // its rows can be older than delivered changes
  const List size = shape.key.empty() ? read->results.back().rows.at(0) : List();
  if (shape.key.empty() && !position.empty() && position.back() != size[1]) {
    load.position.clear();  // VACUUM FULL has moved the rows
    co_return Result<void>();
  }
  if (shape.key.empty() && is_cut(rows)) {
    load.rows = 1;
    co_return Result<void>();
  }
  const Result<void> begun = co_await begin_chunk(load, read->snapshot);
  if (begun) take_rows(load, rows, size);
  co_return begun;
}

// The commit of a write flushes the log, so the stream passes the watermark at once. That write can
// wait for a row, so it is not in the transaction that has locked the table.
async<Result<void>> Loader::begin_chunk(const Load& load, std::string snapshot) {
  const std::string& name = load.shape->name;
  std::vector<sql::Command> commands;
  commands.push_back(
      {"SELECT pg_current_wal_insert_lsn()::text, set_config('synchronous_commit', 'local', true), "
       "set_config('lock_timeout', '1s', true)",
       {}});
  commands.push_back(
      {"UPDATE " + options_.loads_table() + " SET stamp = stamp WHERE name = $1::text", {name}});
  const Result<std::vector<sql::Rows>> done = co_await database_.execute_all(std::move(commands));
  if (!done) co_return done.error();
  const sql::Lsn watermark = sql::parse_lsn(done->front().rows.at(0).at(0).raw()).value_or(0);
  chunk_.emplace(Chunk{
      load.shape, outbox::SnapshotFilter(snapshot), watermark, {}, {}, {name, load.request, {}}});
  co_return Result<void>();
}

void Loader::take_rows(Load& load, const sql::Rows& rows, const List& size) {
  const Shape& shape = *load.shape;
  size_t largest = 0;
  chunk_->rows.reserve(rows.rows.size());
  for (const List& row : rows.rows) {
    if (row[0].is_null()) break;
    largest = std::max(largest, row[0].raw().size());
    Change& change = chunk_->rows.emplace_back(Change{.shape = load.shape, .operation = 'r'});
    change.after = record_fields(row[0].raw(), shape.columns.size());
    change.id = id_of(shape.name, load, row[0].raw());
  }
  List position;
  if (shape.key.empty()) {
    const int64_t next = (load.position.empty() ? 0 : sql::integer(load.position[1])) +
                         static_cast<int64_t>(load.rows);
    if (next / kItemsInPage < sql::integer(size[0])) position = {next, size[1]};
  } else if (rows.rows.size() == load.rows || is_cut(rows)) {
    for (const size_t i : shape.key) position.push_back(chunk_->rows.back().after[i]);
  }
  if (!position.empty())
    chunk_->progress.position = position_text(*load.definition, std::move(position));
  load.rows = next_row_count(load.rows, largest, options_.chunk_rows);
}

// A row that is read again after a crash has the same id, unless it has changed.
std::string Loader::id_of(const std::string& table, const Load& load, std::string_view row) const {
  return call_digest(table + std::to_string(load.request), row);
}

void Loader::add(Change change, std::deque<Change>& out) {
  saw(change);
  separate_keys(change.shape, out);
  out.push_back(std::move(change));
}

// Under a new key, the changes of a row could overtake those under the old one. Nothing overtakes a
// truncate, so a silent one stands between them.
void Loader::separate_keys(const ShapePtr& shape, std::deque<Change>& out) {
  ShapePtr& last = shapes_[shape->name];
  if (last == shape) return;
  if (last && !options_.router && !orders_alike(*last, *shape))
    out.push_back({.shape = shape, .operation = 't', .silent = true});
  last = shape;
}

void Loader::saw(const Change& change) {
  if (unseen_.empty() || unseen_.back() != change.xid) unseen_.push_back(change.xid);
  if (!chunk_ || chunk_->truncates || chunk_->shape->id != change.shape->id ||
      chunk_->snapshot.contains(change.xid))
    return;
  if (change.operation == 't') {
    for (Change& row : chunk_->rows) row.shape.reset();
    return;
  }
  if (!orders_alike(*chunk_->shape, *change.shape)) return chunk_.reset();  // it is read again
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
  const Progress& progress = chunk.progress;
  Load& load = loads_.at(progress.table);
  if (!std::exchange(load.begun, true)) known_.load_begins(progress.table);
  if (chunk.truncates)
    chunk.rows.push_back(
        {.shape = chunk.shape, .operation = 't', .id = id_of(progress.table, load, "")});
  separate_keys(chunk.shape, out);
  for (Change& row : chunk.rows) {
    row.lsn = lsn;
    row.time = now;
    if (row.shape) out.push_back(std::move(row));
  }
  if (progress.position.is_null()) {
    shard_.log.info(options_.uri, "has read all rows of " + progress.table);
    ended_[progress.table] = progress.request;
    loads_.erase(progress.table);
  } else {
    load.position = *parse_json(progress.position.raw())->as_list();
  }
  (chunk.truncates ? out.back() : out.emplace_back()).progress =
      std::make_shared<Progress>(std::move(chunk.progress));
}

}  // namespace drom::capture
