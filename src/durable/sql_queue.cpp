#include "durable/sql_queue.hpp"

#include "outbox/table/message.hpp"
#include "sql/data_source.hpp"

namespace drom::durable {
namespace {

constexpr size_t kNameMax = 150;
constexpr int64_t kTakeBytesMax = 16 * 1024 * 1024;
constexpr milliseconds kSlowLook{20};
constexpr milliseconds kRestMax{3000};

std::string resource_of(const QueueOptions& options) { return "due:" + options.name; }

// $2 bucket mask, $3 the lanes in flight, $4 limit.
constexpr const char* kDue =
    R"(SELECT t.seq, t.bytes, t.id, t.completed_by FROM drom_timer AS t{by_due}
WHERE t.name = $1 AND t.due_at <= {now} AND (($2{bigint} >> t.bucket) & 1) = 1 AND NOT {busy}
  AND (t.blocks IS NOT NULL OR NOT EXISTS (SELECT 1 FROM drom_timer AS b WHERE b.blocks = t.lane))
ORDER BY t.due_at, t.seq LIMIT $4)";

constexpr const char* kCount =
    R"(SELECT g.n, g.messages, {now} - g.since, t.waiting, t.dead, {now} - t.due
FROM (SELECT count(*) AS n, sum(size) AS messages, min(opened_at) AS since
      FROM drom_group WHERE name = $1 AND size > 0) AS g,
     (SELECT count(due_at) AS waiting, count(*) - count(due_at) AS dead, min(due_at) AS due
      FROM drom_timer WHERE name = $1) AS t)";

}  // namespace

void add_queue_options(ConfigSpec& spec) {
  spec.options.insert(
      spec.options.end(),
      {{.name = "dataSource",
        .type = OptionType::reference,
        .doc = "Data source that holds the tables; not needed when there is only one.",
        .example = "#orders"},
       {.name = "lease",
        .type = OptionType::duration,
        .doc = "How long the stored work of a dead process waits for another one.",
        .fallback = "10s",
        .minimum = 100,
        .maximum = 86'400'000},
       {.name = "createTable",
        .type = OptionType::boolean,
        .doc = "Whether missing tables are created; `drom groups init` prints them.",
        .fallback = "true"}});
}

Result<QueueOptions> read_queue_options(std::string name, const Config& config,
                                        const Registry& registry) {
  const Result<sql::Database*> database =
      sql::find_data_source(registry, config.text("dataSource"));
  if (!database) return database.error();
  if (name.empty() || name.size() > kNameMax || name.find('@') != std::string::npos)
    return Error(ErrorKind::config, "'" + name + "' cannot be stored as a name",
                 "use 1 to 150 bytes without @");
  return QueueOptions{*database, std::move(name), config.duration("lease"),
                      config.flag("createTable")};
}

QueueWriter::QueueWriter(const QueueOptions& options) : options_(options) {
  const sql::Syntax& syntax = sql::Syntax::of(options.database->dialect());
  insert_ = replace_ = {
      "INSERT INTO drom_timer (name, id, correlation, timer_key, lane, bucket, due_at, created_at, "
      "size, bytes, completed_by, message) VALUES ",
      statement(syntax, "($1, ?, ?, ?, ?, ?, {now} + ?, {now}, ?, ?, ?, ?)"), ""};
  replace_.after = overwrite(
      syntax, "timer_key, name",
      {"id", "correlation", "lane", "bucket", "due_at", "created_at", "bytes", "message"});
}

void QueueWriter::insert(std::vector<Row> rows, Trip& trip) const {
  const List name{options_.name};
  List items;
  for (Row& row : rows) {
    const bool replaces = !row.timer_key.empty();
    // PostgreSQL cannot change a row twice in one statement, so each timer has its own.
    if (replaces) trip.add(insert_, name, std::exchange(items, {}));
    const int64_t lane = stable_hash(options_.name + '@' + (row.key.empty() ? row.id : row.key));
    items.insert(items.end(),
                 {row.id, blob(replaces ? row.timer_key : row.key.substr(0, kKeyBytesMax)),
                  replaces ? blob(row.timer_key) : Value(), lane, lane % kLeaseBuckets,
                  int64_t{row.delay.count()}, row.size, row.bytes, row.completed_by, row.message});
    if (replaces) trip.add(replace_, name, std::exchange(items, {}));
  }
  trip.add(insert_, name, std::move(items));
}

void QueueWriter::cancel(std::string timer_key, Trip& trip) const {
  trip.add("DELETE FROM drom_timer WHERE timer_key = $1 AND name = $2",
           {blob(std::move(timer_key)), options_.name});
}

void QueueWriter::announce(UnitOfWork* unit) const {
  const auto wake = [database = options_.database, resource = resource_of(options_)] {
    durable::announce(*database, resource);
  };
  unit ? unit->on_commit(wake) : wake();
}

QueueReader::QueueReader(const QueueOptions& options, const Shard& shard)
    : options_(options),
      database_(*options.database),
      syntax_(sql::Syntax::of(database_.dialect())),
      clock_(shard.clock),
      owner_(database_, shard, {.resource = resource_of(options), .lease = options.lease}) {
  const auto text = [&](const char* pattern) {
    return statement(syntax_, pattern,
                     {{"timers", by_key(syntax_, "drom_timer")},
                      {"by_due", syntax_.mysql() ? " FORCE INDEX (drom_timer_due)" : ""},
                      {"busy", syntax_.in_ids("t.lane", "$3")}});
  };
  next_ = text(
      "SELECT (SELECT due_at FROM drom_timer{by_due} WHERE name = $1 AND due_at > {now} "
      "ORDER BY due_at LIMIT 1) - {now}");
  due_ = text(kDue);
  // A timer can be set again or cancelled up to this statement.
  claim_.before = text(
      "UPDATE {timers} SET owner = $1, takes = takes + 1, timer_key = NULL "
      "WHERE due_at + 0 <= {now} AND seq IN (");
  rows_.before =
      "SELECT seq, id, lane, correlation, completed_by, size, takes, failures, message "
      "FROM drom_timer WHERE owner = $1 AND seq IN (";
  members_ = {"SELECT group_id, message FROM " + by_key(syntax_, "drom_group_member") +
                  " WHERE group_id IN (",
              "?", ") ORDER BY group_id, seq"};
  delete_.before = delete_from(syntax_, "drom_timer") + " WHERE seq IN (";
  delete_members_.before = delete_from(syntax_, "drom_group_member") + " WHERE group_id IN (";
  release_ = "UPDATE drom_timer SET owner = NULL, takes = takes - 1 WHERE seq = $1 AND owner = $2";
  fail_ = text(
      "UPDATE drom_timer SET owner = NULL, failures = $3, last_error = $4, "
      "due_at = {now} + $5, blocks = $6 WHERE seq = $1 AND owner = $2");
}

async<Result<void>> QueueReader::open() {
  Result<void> ready = co_await prepare_groups(database_, options_.create_table);
  if (ready) ready = co_await owner_.open();
  co_return ready;
}

async<> QueueReader::close() {
  for (const auto& [id, held] : std::exchange(held_, {})) owner_.unpin(held.bucket());
  return owner_.close();
}

int64_t QueueReader::bucket_mask() const {
  uint64_t mask = 0;
  for (const int64_t bucket : owner_.serving()) mask |= uint64_t{1} << bucket;
  return static_cast<int64_t>(mask);
}

bool QueueReader::holds(const std::string& id) const {
  const auto at = held_.find(id);
  return at != held_.end() && owner_.holds(at->second.bucket());
}

async<Result<Taken>> QueueReader::take(size_t max) {
  const std::vector<int64_t> buckets = owner_.serving();
  if (buckets.empty() && !owner_.trouble().empty())
    co_return Error(ErrorKind::transient, owner_.trouble());
  if (buckets.empty()) co_return Taken();
  for (const int64_t bucket : buckets) owner_.pin(static_cast<int>(bucket));
  Result<Taken> taken = co_await find_due(max);
  for (const int64_t bucket : buckets) owner_.unpin(static_cast<int>(bucket));
  co_return taken;
}

async<Result<Taken>> QueueReader::find_due(size_t max) {
  const SteadyTime began = clock_.steady();
  SteadyTime& rest = held_.empty() ? idle_rest_ : busy_rest_;
  if (began < rest) co_return Taken{{}, std::chrono::ceil<milliseconds>(rest - began), true};
  std::vector<int64_t> lanes;
  for (const auto& [id, held] : held_) lanes.push_back(held.lane);
  // In this order, a row that comes due between the two statements is seen by both.
  Trip trip(syntax_.dialect);
  trip.add(next_, {options_.name});
  trip.add(due_, {options_.name, bucket_mask(), sql::id_list(syntax_.dialect, lanes),
                  static_cast<int64_t>(max)});
  const Result<std::vector<List>> rows = co_await trip.read(database_);
  if (!rows) co_return rows.error();
  List seqs, groups;
  int64_t bytes = 0;
  for (size_t i = 1; i < rows->size() && bytes < kTakeBytesMax; ++i) {
    const List& row = (*rows)[i];
    seqs.push_back(row[0]);
    bytes += integer(row[1]);
    if (!row[3].is_null()) groups.emplace_back(row[2].raw());
  }
  if (!seqs.empty()) co_return co_await claim(std::move(seqs), std::move(groups));
  // A look passes over the backlog of keys that are busy, blocked or in other buckets. Repeating it
  // for each settled row would take quadratic time.
  if (const nanoseconds took = clock_.steady() - began; took > kSlowLook)
    rest = began + took + std::min<nanoseconds>(4 * took, kRestMax);
  Taken none;
  if (const auto next = rows->front()[0].to_int()) none.next = milliseconds(*next);
  co_return none;
}

async<Result<Taken>> QueueReader::claim(List seqs, List groups) {
  Trip trip(syntax_.dialect);
  trip.add(claim_, {owner_.id()}, seqs);
  trip.add(rows_, {owner_.id()}, seqs);
  const size_t first_members = trip.commands.size();
  trip.add(members_, {}, std::move(groups));
  const Result<std::vector<sql::Rows>> results =
      co_await database_.execute_all(std::move(trip.commands));
  if (!results) co_return results.error();
  std::unordered_map<int64_t, const List*> claimed;
  std::unordered_map<std::string_view, std::vector<std::string>> members;
  for (size_t i = 0; i < results->size(); ++i) {
    for (const List& row : (*results)[i].rows) {
      if (i < first_members) {
        claimed[integer(row[0])] = &row;
      } else {
        members[row[0].raw()].emplace_back(row[1].raw());
      }
    }
  }
  Taken out{.deliveries = {}, .next = milliseconds(0)};
  for (const Value& seq : seqs) {
    if (!claimed.contains(integer(seq))) continue;
    const List& row = *claimed[integer(seq)];
    Delivery delivery{.id = std::string(row[1].raw()),
                      .key = std::string(row[3].raw()),
                      .completed_by = std::string(row[4].raw()),
                      .size = integer(row[5]),
                      .takes = integer(row[6]),
                      .failures = integer(row[7]),
                      .messages = std::move(members[row[1].raw()])};
    const Held held{integer(seq), integer(row[2]) & INT64_MAX, !row[4].is_null()};
    if (!held.group) delivery.messages.emplace_back(row[8].raw());
    if (!held_.emplace(delivery.id, held).second) continue;
    owner_.pin(held.bucket());
    out.deliveries.push_back(std::move(delivery));
  }
  co_return out;
}

async<Result<void>> QueueReader::settle(std::vector<Settlement> settlements) {
  using Fate = Settlement::Fate;
  Trip trip(syntax_.dialect);
  List seqs, groups;
  for (const Settlement& one : settlements) {
    const auto at = held_.find(one.id);
    if (at == held_.end()) continue;
    const Held& held = at->second;
    if (one.fate == Fate::confirmed) {
      seqs.emplace_back(held.seq);
      if (held.group) groups.emplace_back(one.id);
    } else if (one.fate == Fate::released) {
      trip.add(release_, {held.seq, owner_.id()});
    } else {
      const auto if_retried = [&](int64_t n) {
        return one.fate == Fate::retry ? Value(n) : Value();
      };
      trip.add(fail_, {held.seq, owner_.id(), one.failures, outbox::storable_error(one.error),
                       if_retried(one.delay.count()), if_retried(held.lane)});
    }
  }
  // The row first: whoever claims it holds its lock while it reads the members.
  trip.add(delete_, {}, std::move(seqs));
  trip.add(delete_members_, {}, std::move(groups));
  const Result<std::vector<sql::Rows>> done =
      co_await database_.execute_all(std::move(trip.commands));
  if (!done) co_return done.error();
  for (const Settlement& one : settlements)
    if (const auto node = held_.extract(one.id)) owner_.unpin(node.mapped().bucket());
  co_return Result<void>();
}

async<Result<GroupCounts>> QueueReader::count() {
  List params{options_.name};
  const Result<sql::Rows> rows =
      co_await database_.execute(statement(syntax_, kCount), std::move(params));
  if (!rows) co_return rows.error();
  const auto at = [&](size_t i) { return std::max<int64_t>(0, integer(rows->rows[0][i])); };
  co_return GroupCounts{at(0), at(1), at(3), at(4), milliseconds(at(2)), milliseconds(at(5))};
}

}  // namespace drom::durable
