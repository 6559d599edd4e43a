#include "outbox/relay/log_tables.hpp"

#include <algorithm>

#include "outbox/table/by_index.hpp"
#include "outbox/table/cdc_slot.hpp"
#include "outbox/table/log_status.hpp"
#include "outbox/table/sql.hpp"
#include "sql/checkup/row_security.hpp"
#include "sql/column.hpp"

namespace drom::outbox {
namespace {

// A batch up to this size is read at once, by transaction id. A larger one (a backlog) is paged by
// row id.
constexpr int64_t kBatchMax = 5000;
constexpr milliseconds kMaintainEvery{1000};

}  // namespace

async<logs::Rows> LogSource::next(int64_t, size_t) { co_return logs::Rows(); }

LogTables::LogTables(sql::Database& database, Clock& clock, Log& log, LogOptions options)
    : database_(database),
      clock_(clock),
      log_(log),
      options_(std::move(options)),
      statements_(make_log_statements(options_.table)),
      checkpoints_(database, log, options_, statements_) {}

async<Result<void>> LogTables::open() {
  Result<void> prepared =
      co_await prepare_log_tables(database_, options_.table, options_.create_table);
  if (!prepared) co_return prepared;
  const Result<JsonColumns> held = co_await json_columns(database_, options_.table);
  if (!held) co_return held.error();
  statements_ = make_log_statements(options_.table, *held);
  // The checkpoint would pass hidden rows, and their table would then be truncated.
  statements_.planner += sql::refusing_hidden_rows(database_, log_table(options_.table));
  co_return prepared;
}

async<logs::LeaseAnswer> LogTables::lease(LogLease request, Error* failure) {
  logs::LeaseAnswer answer;
  answer.asked = clock_.steady();
  Result<bool> ours = co_await checkpoints_.take_lease(request.load);
  if (!ours) {
    *failure = std::move(ours.error());
    co_return answer;
  }
  if (*ours && request.load) {
    Result<void> loaded = co_await load(answer);
    if (!loaded) {
      *failure = std::move(loaded.error());
      co_return answer;
    }
  }
  answer.token = *ours ? generation() : 0;
  answer.ok = true;
  co_return answer;
}

async<logs::TripAnswer> LogTables::trip(LogTrip trip, Error* failure) {
  std::vector<sql::Command> reads;
  trip.read = std::min(trip.read, page_max_);
  if (trip.read > 0) reads.push_back(read(trip.read));
  sql::Rows rows;
  Mark mark = mark_of(trip.position);
  logs::TripAnswer answer =
      co_await checkpoints_.run(trip, std::move(mark), std::move(reads), rows, failure);
  if (answer.ok && trip.serial != 0) checkpointed(trip);
  if (answer.ok && trip.read > 0) answer.more = take_rows(std::move(rows), trip.read, answer.read);
  co_return answer;
}

// One piece at a time, so that the lease is renewed and checkpoints are written in between.
async<SteadyTime> LogTables::maintain() {
  if (!checkpoints_.held() || checkpoints_.fresh()) {
    round_.reset();
    co_return clock_.steady() + kMaintainEvery;
  }
  if (!round_) {
    co_await begin_round();
    co_return round_ ? clock_.steady() : clock_.steady() + kMaintainEvery;
  }
  if (++round_->step < kLogSlots) {
    const int i = (round_->current + round_->step) % kLogSlots;
    bool empty = round_->empty[i];
    if (!empty) empty = co_await truncate(i);
    if (empty && round_->next < 0) round_->next = i;
    co_return clock_.steady();
  }
  const Round round = *std::exchange(round_, std::nullopt);
  if (round.full && round.next >= 0) co_await turn_to(round.next);
  co_await checkpoints_.trim();
  co_return clock_.steady() + kMaintainEvery;
}

async<> LogTables::begin_round() {
  Result<sql::Rows> rows = co_await database_.execute(statements_.sizes, List());
  if (!rows) co_return;
  const List& row = rows->rows.at(0);
  Round round;
  round.current = static_cast<int>(sql::integer(row[0]));
  round.full = sql::integer(row[static_cast<size_t>(round.current) + 1]) >= options_.rotate_bytes;
  for (size_t i = 0; i < kLogSlots; ++i) round.empty[i] = sql::integer(row[i + 1]) == 0;
  round_ = round;
}

async<> LogTables::turn_to(int slot) {
  List next;
  next.push_back(slot);
  Result<sql::Rows> turned = co_await database_.execute(statements_.set_slot, std::move(next));
  if (turned)
    log_.debug(options_.uri, "rows go to " + log_table(options_.table) + "_" +
                                 std::to_string(slot) + " from now on");
}

async<Result<void>> LogTables::load(logs::LeaseAnswer& answer) {
  co_await ask_system();
  Result<std::optional<Mark>> last = co_await checkpoints_.load(answer);
  if (!last) co_return std::move(last.error());
  Mark mark = last->value_or(Mark());
  Result<bool> repaired = co_await repair(answer, mark);
  if (!repaired) co_return std::move(repaired.error());
  if (checkpoints_.fresh() || *repaired) resume(std::move(mark));
  checkpoints_.resumed(*repaired);
  co_return Result<void>();
}

async<> LogTables::ask_system() {
  Result<sql::Rows> rows = co_await database_.execute(statements_.system, List());
  if (rows && !rows->rows.empty()) system_ = rows->rows[0][0].to_text();
  if (!rows) log_.debug(options_.uri, "the cluster is not told: " + rows.error().message());
}

void LogTables::resume(Mark mark) {
  batches_.clear();
  syncs_.clear();
  paging_ = !mark.s2.empty();
  s1_ = mark.s1;
  s2_ = mark.s2;
  last_id_ = mark.last_id;
  if (paging_) batches_.push_back({++number_, s1_, s2_});
  mark_ = std::move(mark);
}

// After a dump is restored on another server, the stored transaction ids are meaningless. Delivered
// rows cannot be identified, so all rows still in the tables are delivered, some again.
async<Result<bool>> LogTables::repair(logs::LeaseAnswer& answer, Mark& mark) {
  List params;
  params.push_back(mark.s1);
  Result<sql::Rows> regressed =
      co_await run_by_index(database_, statements_.regressed, std::move(params));
  if (!regressed) co_return std::move(regressed.error());
  // This cannot wait for the slot: polling would carry a foreign position into new checkpoints.
  SlotFacts facts;
  facts.checkpoint = SlotFacts::Checkpoint{mark.place.lsn, ServerHistory::parse(mark.system)};
  facts.history.system = system_;
  if (mark.place.lsn != 0) {
    const Result<sql::Lsn> end = co_await read_log_end(database_);
    if (!end) co_return end.error();
    facts.log_end = *end;
  }
  const bool elsewhere = facts.has_other_history();
  if (!elsewhere && !regressed->rows.at(0).at(0).to_bool().value_or(false)) co_return false;
  log_.warn(options_.uri,
            "the checkpoint is of another database server (a restored dump?): all events that the "
            "log tables hold are delivered again");
  mark = Mark();
  mark.system = system_;
  std::vector<sql::Command> commands;
  commands.push_back(guard());
  commands.push_back({statements_.restamp, {}});
  commands.push_back(checkpoints_.mark_command(answer.serial + 1, mark));
  Result<std::vector<sql::Rows>> done = co_await database_.execute_all(std::move(commands));
  if (!done) co_return std::move(done.error());
  ++answer.serial;
  co_return true;
}

LogTables::Mark LogTables::mark_of(const LogPosition& position) const {
  Mark mark = mark_;
  mark.system = system_;
  if (in_stream(position)) {
    mark.place = place_of(position);
    for (const Sync& sync : syncs_) {
      if (sync.at > SyncPoint{epoch_of(position), mark.place.lsn}) break;
      mark.s1 = sync.snapshot;
      mark.s2.clear();
      mark.last_id = 0;
    }
    return mark;
  }
  const auto batch = std::ranges::find(batches_, position.major, &Batch::number);
  if (batch == batches_.end()) return mark;
  const bool whole = position.minor == 0;
  mark.s1 = whole ? batch->s2 : batch->s1;
  mark.s2 = whole ? "" : batch->s2;
  mark.last_id = static_cast<int64_t>(position.minor);
  return mark;
}

void LogTables::synchronized(SyncPoint at, std::string snapshot) {
  s1_ = snapshot;
  syncs_.push_back({at, std::move(snapshot), number_});
}

void LogTables::checkpointed(const LogTrip& trip) {
  mark_ = mark_of(trip.position);
  const auto forget_batches = [this](uint64_t last) {
    while (!batches_.empty() && batches_.front().number <= last) batches_.pop_front();
  };
  if (in_stream(trip.position)) {
    const SyncPoint passed{epoch_of(trip.position), mark_.place.lsn};
    for (; !syncs_.empty() && syncs_.front().at <= passed; syncs_.pop_front())
      forget_batches(syncs_.front().batches);
  } else if (trip.position.is_set()) {
    forget_batches(trip.position.major - (trip.position.minor == 0 ? 0 : 1));
  }
}

sql::Command LogTables::read(size_t max) const {
  const Snapshot from(s1_);
  if (paging_)
    return {small_rows_ ? statements_.read_small_page : statements_.read_page,
            {last_id_, from.text, s2_, static_cast<int64_t>(max)}};
  return {statements_.read_batch, {from.xmax, from.xips, from.text, kBatchMax}};
}

// True when there is more to read at once.
bool LogTables::take_rows(sql::Rows rows, size_t max, logs::Rows& out) {
  if (paging_) return take_page(std::move(rows.rows), max, out);
  const List& head = rows.rows.at(0);
  std::string now_visible = head[kColEventId].to_text();
  const int64_t count = sql::integer(head[kColAttempts]);
  if (count == 0) {
    s1_ = std::move(now_visible);
    return false;
  }
  batches_.push_back({++number_, s1_, now_visible});
  if (count > kBatchMax) {
    paging_ = true;
    s2_ = std::move(now_visible);
    last_id_ = 0;
    return true;
  }
  for (size_t i = 1; i < rows.rows.size(); ++i) out.rows.push_back(row(std::move(rows.rows[i])));
  s1_ = std::move(now_visible);
  out.end = LogPosition{number_, 0};
  return count > kBatchMax / 2;
}

bool LogTables::take_page(std::vector<List> rows, size_t max, logs::Rows& out) {
  const auto flagged = std::ranges::find_if(
      rows, [](const List& one) { return one.back().to_bool().value_or(false); });
  const bool cut = flagged != rows.end();
  if (small_rows_) rows.erase(flagged, rows.end());
  if (cut ? !small_rows_ : rows.size() >= max) page_max_ = rows.size() * (cut ? 2 : 32);
  small_rows_ = !cut && (small_rows_ || std::ranges::all_of(rows, [max](const List& one) {
                           return bytes_in(one) * max <= kBytesPerRead;
                         }));
  for (List& columns : rows) {
    columns.pop_back();
    out.rows.push_back(row(std::move(columns)));
  }
  if (!out.rows.empty()) last_id_ = out.rows.back().id;
  if (cut || out.rows.size() >= max) return true;
  out.end = LogPosition{number_, 0};
  paging_ = false;
  s1_ = s2_;
  return true;
}

LogRow LogTables::row(List columns) const {
  LogRow out;
  out.id = sql::integer(columns[kColId]);
  out.position = {number_, static_cast<uint64_t>(out.id)};
  if (options_.keyed) out.key = columns[kColKey].to_text();
  if (const std::optional<int64_t> ms = columns[kColExpiresIn].to_int())
    out.expires_in = milliseconds(*ms);
  out.later = columns[kColLater].to_bool().value_or(false);
  out.columns = std::move(columns);
  return out;
}

// Truncates a table whose rows are all checkpointed. A writer with uncommitted rows holds a lock on
// the table, so getting the lock proves that there are none.
async<bool> LogTables::truncate(int slot) {
  const Snapshot mark(mark_.s1);
  Result<std::unique_ptr<sql::Transaction>> begun =
      co_await checkpoints_.begin_guarded(statements_.lock[slot]);
  if (!begun) co_return false;
  sql::Transaction& transaction = **begun;
  List params;
  params.push_back(mark.xmax);
  params.push_back(mark.xips);
  params.push_back(mark.text);
  const std::string table = log_table(options_.table) + "_" + std::to_string(slot);
  std::vector<sql::Command> reads;
  reads.push_back({"SELECT 1" + sql::refusing_hidden_rows(database_, table), {}});
  reads.push_back({statements_.holds_pending[slot], std::move(params)});
  const Result<std::vector<sql::Rows>> pending = co_await transaction.execute_all(std::move(reads));
  bool empty = pending.ok() && pending->back().rows.empty();
  if (empty) {
    Result<sql::Rows> done = co_await transaction.execute(statements_.truncate[slot], List());
    empty = done.ok();
  }
  if (!empty) {
    co_await transaction.rollback();
    co_return false;
  }
  Result<void> committed = co_await transaction.commit();
  co_return committed.ok();
}

std::unique_ptr<LogSource> make_log_tables(sql::Database& database, Clock& clock, Log& log,
                                           LogOptions options) {
  return std::make_unique<LogTables>(database, clock, log, std::move(options));
}

}  // namespace drom::outbox
