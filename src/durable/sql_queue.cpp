#include "durable/sql_queue.hpp"

#include <charconv>

#include "durable/stranded.hpp"
#include "outbox/table/sql.hpp"
#include "sql/data_source.hpp"

namespace drom::durable {
namespace {

using Fate = Settlement::Fate;

constexpr size_t kNameMax = 150;
// The allocator keeps twice a take for each thread of a blocking driver.
constexpr int64_t kTakeBytesMax = 3 << 20;
constexpr int64_t kWaitingBytesMax = 8 << 20;  // of the taken rows that have not begun
constexpr milliseconds kRoomPoll{50};
constexpr milliseconds kSlowLook{20};
constexpr milliseconds kRestMax{3000};
constexpr int64_t kStuckMin = 1000;
// A row that runs, or has been due, for less than this is not taken to be stuck.
constexpr milliseconds kStuckAfter{1000};
constexpr milliseconds kQueueCloseLimit{2000};

// Older releases share the table, so these two facts have no columns of their own:
// - last_error of a taken row holds its count of crashes, after this text.
// - size is 0 in a timer that was cancelled during an attempt.
constexpr std::string_view kStartsText = "starts without an outcome: ";

// For work that reads many rows: it gets a twentieth of the time at most.
SteadyTime next_turn(SteadyTime began, SteadyTime ended) {
  return ended + std::max<nanoseconds>(20 * (ended - began), kStuckAfter);
}

int64_t crashes_of(std::string_view last_error) {
  int64_t count = 1;
  if (last_error.starts_with(kStartsText))
    std::from_chars(last_error.data() + kStartsText.size(), last_error.data() + last_error.size(),
                    count);
  return count;
}

// $2 bucket mask, $3 the lanes in flight, $4 limit, $5 the earliest due time.
constexpr const char* kDue =
    R"(SELECT t.seq, t.bytes, t.id, t.completed_by, t.lane, t.owner, t.due_at, t.created_at
FROM drom_timer AS t{by_due} WHERE t.name = $1 AND t.due_at >= $5 AND t.due_at <= {now}
  AND {mine} AND NOT {busy}
  AND ({retry} NOT EXISTS (SELECT 1 FROM drom_timer AS b WHERE b.blocks = t.lane))
ORDER BY t.due_at, t.seq {LIMIT $4})";

}  // namespace

void add_queue_options(ConfigSpec& spec) {
  spec.options.insert(
      spec.options.end(),
      {{.name = "dataSource",
        .type = OptionType::reference,
        .doc = "Data source that holds the tables; not needed when there is only one.",
        .example = "#orders",
        .side = OptionSide::both},
       {.name = "lease",
        .type = OptionType::duration,
        .doc = "How long the stored work of a dead process waits for another one.",
        .fallback = "10s",
        .minimum = 100,
        .maximum = 86'400'000,
        .side = OptionSide::source},
       {.name = "createTable",
        .type = OptionType::boolean,
        .doc = "Whether missing tables are created; `drom ddl` prints them.",
        .fallback = "true",
        .side = OptionSide::both}});
}

Result<QueueOptions> read_queue_options(std::string name, const Config& config,
                                        BuildContext& context) {
  const Result<sql::Database*> database =
      sql::find_data_source(context.registry(), config.text("dataSource"));
  if (!database) return database.error();
  if (name.empty() || name.size() > kNameMax || name.contains('@'))
    return Error(ErrorKind::config, "'" + name + "' cannot be stored as a name",
                 "use 1 to 150 bytes without @");
  add_tables_check(context, **database, group_tables(), config.flag("createTable"),
                   "drom groups init", "groups and timers", config.where());
  return QueueOptions{*database, std::move(name), config.duration("lease"),
                      config.flag("createTable")};
}

async<Result<void>> QueueReader::confirm_drained() {
  const std::pair<const char*, Error> kinds[] = {
      {"due_at > {now} AND blocks IS NOT NULL", {ErrorKind::rejected, "messages wait for a retry"}},
      {"due_at <= {now}", {ErrorKind::transient, "messages are due"}}};
  for (const auto& [condition, left] : kinds) {
    const std::string text =
        sql::fill("SELECT 1 FROM drom_timer WHERE name = $1 AND {left} ORDER BY due_at {LIMIT 1}",
                  {{"left", condition}});
    const Result<sql::Rows> rows =
        co_await database_.execute(statement(syntax_, text, {}), List(1, Value(options_.name)));
    if (!rows) co_return Error(ErrorKind::transient, rows.error().what);
    if (!rows->rows.empty()) co_return left;
  }
  co_return Result<void>();
}

QueueReader::QueueReader(const QueueOptions& options, BuildContext& context)
    : options_(options),
      database_(*options.database),
      syntax_(sql::Syntax::of(database_.dialect())),
      clock_(context.clock()),
      log_(context.log()),
      owner_(database_, context.shard(),
             {.resource = queue_resource(options.name), .lease = options.lease}),
      taken_(database_, options.name, owner_.id(), log_),
      order_(database_, options.name, log_),
      counts_(database_, options.name, clock_, log_),
      names_(context.shared<NamesBySource>(std::make_shared<NamesBySource>)[&database_]),
      closing_(clock_.make_alarm()),
      report_(context.io(), clock_, log_) {
  names_.read.insert(options.name);
  const auto text = [&](const std::string& pattern) {
    return statement(syntax_, pattern,
                     {{"timers", syntax_.by_key("drom_timer")},
                      {"by_due", syntax_.force_index("drom_timer_due")},
                      {"mine", syntax_.has_bit("$2{bigint}", "t.bucket")},
                      {"busy", outbox::among_ids(syntax_, "t.lane", "$3")}});
  };
  next_ = text(
      "SELECT (SELECT due_at FROM drom_timer{by_due} WHERE name = $1 AND due_at > {now} "
      "ORDER BY due_at {LIMIT 1}) - {now}, {now}");
  due_ = text(sql::fill(kDue, {{"retry", "t.blocks IS NOT NULL OR"}}));
  untried_ = text(sql::fill(kDue, {{"retry", "t.blocks IS NULL AND"}}));
  // The database can go back between a look and its claim, and give the seq to another row.
  const std::string named = " AND seq IN ({firsts}) AND id IN ({seconds})";
  std::string is_due = "due_at + 0 <= {now}";
  if (options.gate) {
    lines_.emplace(database_, options.name, options.consumers, *options.gate, clock_);
    is_due = "(" + is_due + " OR due_at + 0 > " + std::to_string(kFirstLineAt) + ")";
  }
  claim_ = text("UPDATE {timers} SET owner = $1, takes = takes + 1 WHERE " + is_due) + named;
  rows_ =
      text(
          "SELECT seq, id, lane, correlation, completed_by, size, takes, failures, message, timer_key, "
          "last_error, due_at, " +
          syntax_.stores.server_number() + ", {now} FROM drom_timer WHERE owner = $1") +
      named;
  members_ = {"SELECT group_id, message FROM " + syntax_.by_key("drom_group_member") +
                  " WHERE group_id IN (",
              "?", ") ORDER BY group_id, seq"};
}

async<Result<void>> QueueReader::open() {
  Result<void> ready = co_await prepare_groups(database_, options_.create_table);
  if (ready) ready = co_await owner_.open();
  if (ready && !std::exchange(names_.checked, true))
    report_.spawn(options_.name, report_stranded(database_, names_.read, log_, *closing_));
  co_return ready;
}

async<> QueueReader::close() {
  for (const auto& [id, held] : std::exchange(held_, {})) owner_.unpin(held.bucket());
  stuck_.reset();
  if (lines_) lines_->forget();
  closing_->ring();
  co_await owner_.close();
  co_await report_.stop(kQueueCloseLimit, kQueueCloseLimit);
}

int64_t QueueReader::bucket_mask() const {
  uint64_t mask = 0;
  for (const int64_t bucket : owner_.serving()) mask |= uint64_t{1} << bucket;
  return static_cast<int64_t>(mask);
}

bool QueueReader::holds(const std::string& id) const {
  const auto at = held_.find(id);
  if (at != held_.end()) at->second.begun = true;
  return at != held_.end() && !at->second.dropped && at->second.steps_back == owner_.steps_back() &&
         owner_.holds(at->second.bucket());
}

// After a failover, earlier rows of their keys can be back.
void QueueReader::drop_held() {
  for (auto& [id, held] : held_) held.dropped = true;
  if (lines_) lines_->forget();
  stuck_.reset();
}

// Beyond the bytes, a consumer without work still gets a row. Otherwise the backlog of one slow key
// would hold up all others.
size_t QueueReader::room(size_t max) const {
  int64_t bytes = 0;
  for (const auto& [id, held] : held_) bytes += held.begun ? 0 : held.bytes;
  if (bytes < kWaitingBytesMax) return max;
  std::set<int64_t> keys;
  for (const auto& [id, held] : held_) keys.insert(held.lane);
  return std::min(max, options_.consumers - std::min(options_.consumers, keys.size()));
}

async<Result<bool>> QueueReader::restore_order(const Look& found) {
  Sighting seen{found.began, found.began + found.took, found.now};
  for (const List& row : found.rows)
    if (row[6] == row[7]) seen.undelayed.push_back(integer(row[0]));
  return order_.restore(std::move(seen), bucket_mask());
}

async<Result<Taken>> QueueReader::take(const std::string& query, size_t max) {
  const std::vector<int64_t> buckets = owner_.serving();
  if (buckets.empty() && !owner_.trouble().empty())
    co_return Error(ErrorKind::transient, owner_.trouble());
  if (buckets.empty()) co_return Taken();
  for (const int64_t bucket : buckets) owner_.pin(static_cast<int>(bucket));
  async<Result<Taken>> finding = lines_ ? find_in_lines(max) : find_due(query, max);
  Result<Taken> taken = co_await std::move(finding);
  if (!taken && lines_) lines_->forget();
  for (const int64_t bucket : buckets) owner_.unpin(static_cast<int>(bucket));
  if (!taken && taken.error().kind == ErrorKind::not_connected) drop_held();
  co_return taken;
}

async<Result<QueueReader::Look>> QueueReader::look(const std::string& query, size_t max,
                                                   std::vector<int64_t> busy, int64_t from) {
  const SteadyTime began = clock_.steady();
  // In this order, a row that comes due between the two statements is seen by both.
  Trip trip(syntax_.dialect);
  trip.add(next_, {options_.name});
  trip.add(query, {options_.name, bucket_mask(), sql::id_list(syntax_.dialect, busy),
                   static_cast<int64_t>(max), from});
  Result<std::vector<List>> rows = co_await trip.read(database_);
  if (!rows) co_return rows.error();
  Look out{.rows = {},
           .now = integer(rows->front()[1]),
           .took = clock_.steady() - began,
           .began = began};
  if (const auto next = rows->front()[0].to_int()) out.next = milliseconds(*next);
  rows->erase(rows->begin());
  out.rows = std::move(*rows);
  co_return out;
}

// Settlements arrive during the waits, and can end `stuck_`.
async<Result<QueueReader::Look>> QueueReader::look_past_stuck(const std::string& query,
                                                              size_t max) {
  std::vector<int64_t> busy;
  for (const auto& [id, held] : held_) busy.push_back(held.lane);
  if (stuck_) {
    const StuckRows stuck = *stuck_;
    const int64_t mask = bucket_mask();
    Result<Look> found = co_await look(query, max, busy, stuck.end);
    const SteadyTime began = clock_.steady();
    if (!found || (found->rows.empty() && began < check_stuck_at_)) co_return found;
    const Result<StuckRows::Checksum> checksum =
        co_await checksum_of(database_, options_.name, stuck.end, stuck.seen);
    if (!checksum) co_return checksum.error();
    check_stuck_at_ = next_turn(began, clock_.steady());
    if (*checksum == stuck.checksum && mask == stuck.bucket_mask) co_return found;
    stuck_.reset();
  }
  co_return co_await look(query, max, std::move(busy), 0);
}

// The checksum comes before the proof, so that it shows each change after the proof.
async<Result<bool>> QueueReader::find_stuck(const Look& last) {
  StuckRows stuck{.end = last.now - kStuckAfter.count(), .seen = last.now};
  if (!last.rows.empty()) stuck.end = std::min(stuck.end, integer(last.rows.front()[6]));
  std::vector<int64_t> busy;
  for (const auto& [id, held] : held_) {
    if (clock_.steady() - held.since < kStuckAfter) {
      stuck.end = std::min(stuck.end, held.due_at);
      continue;
    }
    busy.push_back(held.lane);
    stuck.behind.insert(id);
  }
  Result<StuckRows::Checksum> checksum =
      co_await checksum_of(database_, options_.name, stuck.end, stuck.seen);
  if (!checksum) co_return checksum.error();
  if (checksum->rows < kStuckMin) co_return false;
  stuck.checksum = std::move(*checksum);
  stuck.bucket_mask = bucket_mask();
  const Result<Look> proof = co_await look(due_, 1, std::move(busy), 0);
  if (!proof) co_return proof.error();
  if (!proof->rows.empty() && integer(proof->rows.front()[6]) < stuck.end) co_return false;
  for (const std::string& id : stuck.behind)
    if (!held_.contains(id)) co_return false;
  if (stuck.checksum.rows >= 2 * stuck_logged_) {
    stuck_logged_ = stuck.checksum.rows;
    log_.info(options_.name,
              std::to_string(stuck_logged_) +
                  " due rows wait behind failing or slow keys, or for other processes");
  }
  stuck_ = std::move(stuck);
  co_return true;
}

async<Result<Taken>> QueueReader::find_due(const std::string& query, size_t max) {
  const SteadyTime began = clock_.steady();
  SteadyTime& rest = held_.empty() ? idle_rest_ : busy_rest_;
  if (began < rest) co_return Taken{{}, std::chrono::ceil<milliseconds>(rest - began), true};
  max = room(max);
  if (max == 0) co_return Taken{{}, kRoomPoll, true};
  const Result<Look> found = co_await look_past_stuck(query, max);
  if (!found) co_return found.error();
  const Result<bool> moved = co_await restore_order(*found);
  if (!moved || *moved) stuck_.reset();
  if (!moved) co_return moved.error();
  if (*moved) co_return Taken{{}, milliseconds(0), true};
  bool slow = found->took > kSlowLook;
  if (slow) counts_.look_was_slow();
  if (const SteadyTime now = clock_.steady(); slow && now >= find_stuck_at_) {
    const Result<bool> stuck = co_await find_stuck(*found);
    if (!stuck) co_return stuck.error();
    find_stuck_at_ = next_turn(now, clock_.steady());
    slow = !*stuck;
  }
  Due due;
  int64_t bytes = 0;
  std::set<int64_t> seen;
  for (const List& row : found->rows) {
    if (bytes >= kTakeBytesMax) break;
    if (max <= options_.consumers && !seen.insert(integer(row[4])).second) continue;
    due.add(row);
    bytes += integer(row[1]);
  }
  if (!due.seqs.empty()) co_return co_await claim(std::move(due), Trip(syntax_.dialect));
  // A look passes over the backlog of keys that are busy, blocked or in other buckets. Repeating it
  // for each settled row would take quadratic time.
  if (slow) rest = clock_.steady() + std::min<nanoseconds>(4 * found->took, kRestMax);
  co_return Taken{{}, found->next};
}

async<Result<Taken>> QueueReader::find_in_lines(size_t max) {
  std::vector<Lines::Running> running;
  running.reserve(held_.size());
  for (const auto& [id, held] : held_)
    running.push_back(
        {held.lane, held.seq, held.bytes, held.due_at > kFirstLineAt, std::string(mark_in(id))});
  Result<Lines::Choice> chosen = co_await lines_->choose(max, bucket_mask(), std::move(running));
  if (!chosen) co_return chosen.error();
  const Result<bool> moved = co_await order_.restore(std::move(chosen->seen), bucket_mask());
  if (!moved) co_return moved.error();
  if (*moved) {
    lines_->forget();
    co_return Taken{{}, milliseconds(0), true};
  }
  if (chosen->rows.empty() && !chosen->moves) co_return Taken{{}, chosen->next};
  Due due;
  for (const List& row : chosen->rows) due.add(row);
  Trip trip = std::move(chosen->moves).value_or(Trip(syntax_.dialect));
  co_return co_await claim(std::move(due), std::move(trip));
}

void QueueReader::Due::add(const List& row) {
  seqs.push_back(row[0]);
  rows.insert(rows.end(), {row[0], Value(row[2].raw())});
  if (!row[3].is_null()) groups.emplace_back(row[2].raw());
  if (!row[5].is_null()) unsettled.insert(integer(row[0]));
}

async<Result<Taken>> QueueReader::claim(Due due, Trip trip) {
  const List& seqs = due.seqs;
  trip.add_pairs(claim_, {owner_.id()}, due.rows);
  trip.add_pairs(rows_, {owner_.id()}, due.rows);
  const size_t first_members = trip.commands.size();
  trip.add(members_, {}, std::move(due.groups));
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
    Delivery delivery{
        .id = std::string(row[1].raw()),
        .key = std::string(row[3].raw()),
        .completed_by = std::string(row[4].raw()),
        .size = integer(row[5]),
        .takes = integer(row[6]),
        .failures = integer(row[7]),
        .messages = std::move(members[row[1].raw()]),
        .crashes = due.unsettled.contains(integer(seq)) ? crashes_of(row[10].raw()) : 0,
        .timer = !row[9].is_null(),
        .seq = integer(seq)};
    const TakenRow taken{integer(seq),      integer(row[2]) & INT64_MAX,
                         !row[4].is_null(), delivery.timer,
                         integer(row[12]),  integer(row[13])};
    const Held held{taken, integer(row[11]), std::ssize(row[8].raw()), clock_.steady(),
                    owner_.steps_back()};
    if (const std::pair now(held.server, held.steps_back); std::exchange(timeline_, now) != now)
      drop_held();
    if (!held.group) {
      delivery.key = lines_ ? std::string(mark_in(delivery.id)) : std::to_string(held.lane);
      delivery.messages.emplace_back(row[8].raw());
    }
    if (!held_.emplace(delivery.id, held).second) continue;
    owner_.pin(held.bucket());
    out.deliveries.push_back(std::move(delivery));
  }
  co_return out;
}

async<Result<void>> QueueReader::note_crashes(std::vector<CrashCount> counts) {
  Trip trip(syntax_.dialect);
  for (const CrashCount& one : counts)
    if (const auto at = held_.find(one.id); at != held_.end())
      taken_.note(at->second, one.id, std::string(kStartsText) + std::to_string(one.crashes), trip);
  const Result<std::vector<sql::Rows>> done =
      co_await database_.execute_all(std::move(trip.commands));
  if (!done) co_return done.error();
  co_return Result<void>();
}

async<Result<void>> QueueReader::bring_forward(std::vector<Row> rows) {
  const std::string text = statement(
      syntax_,
      "UPDATE drom_timer SET due_at = {now} WHERE seq = $1 AND id = $2 AND owner IS NULL AND "
      "due_at > {now}");
  Trip trip(syntax_.dialect);
  for (Row& row : rows) trip.add(text, {row.seq, std::move(row.id)});
  const Result<std::vector<sql::Rows>> done =
      co_await database_.execute_all(std::move(trip.commands));
  if (!done) co_return done.error();
  co_return Result<void>();
}

async<Result<void>> QueueReader::settle(std::vector<Settlement> settlements) {
  std::vector<TakenRows::Outcome> outcomes;
  List records;
  for (Settlement& one : settlements) {
    const auto at = held_.find(one.id);
    if (at == held_.end()) continue;
    std::ranges::move(std::exchange(one.record, {}), std::back_inserter(records));
    const TakenRow& row = at->second;
    outcomes.push_back({row, one});
    // A retry would run before the earlier rows of its key that are back.
    if (one.fate == Fate::retry && !row.timer && at->second.steps_back != owner_.steps_back())
      outcomes.back().end.fate = Fate::released;
  }
  Trip trip(syntax_.dialect);
  if (options_.records) trip.add(*options_.records, {}, std::move(records));
  const Result<bool> as_taken = co_await taken_.settle(std::move(outcomes), std::move(trip));
  if (as_taken ? !*as_taken : as_taken.error().kind == ErrorKind::not_connected) drop_held();
  if (!as_taken) co_return as_taken.error();
  counts_.settled(settlements.size());
  for (const Settlement& one : settlements) {
    const auto node = held_.extract(one.id);
    if (node) owner_.unpin(node.mapped().bucket());
    if (node && lines_) lines_->ended(node.mapped().lane);
    if (stuck_ && stuck_->behind.contains(one.id)) stuck_.reset();
  }
  co_return Result<void>();
}

}  // namespace drom::durable
