// CDC mode: reads the log tables through the write-ahead log. The stream delivers rows and
// tableless messages in commit order. There is no stream while the slot is lost, its creation waits
// for an open transaction, or the server refuses. The tables are then polled as in log mode, so no
// row is blocked or lost. SlotReader decides which of the two is read.
//
// Streaming and polling share one checkpoint: a snapshot (rows visible in it are delivered) and a
// log position (earlier commits are delivered). A heartbeat links the two. The statement that
// writes it returns its snapshot, so when the heartbeat arrives in the stream, all rows visible in
// that snapshot have arrived, unless the publication has changed since the snapshot before.
#include <algorithm>

#include "machines/backoff.hpp"
#include "outbox/relay/cdc_rows.hpp"
#include "outbox/relay/log_tables.hpp"
#include "outbox/relay/slot_watch.hpp"
#include "outbox/table/cdc_slot.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/log_status.hpp"
#include "rt/failpoint.hpp"

namespace drom::outbox {
namespace {

constexpr Backoff kStreamRetry{milliseconds(200), 2, milliseconds(10'000)};
constexpr milliseconds kRead{1'000};
constexpr size_t kEventsMax = 3000;  // of one read
constexpr milliseconds kCatchUp{20};
constexpr milliseconds kSyncEvery{1'000};  // while rows come
// Reconnect after this many heartbeat intervals without any data.
constexpr int kSilentBeats = 3;
constexpr milliseconds kPlaceEvery{5'000};

class CdcSource final : public LogSource {
 public:
  CdcSource(sql::Database& database, Clock& clock, Log& log, LogOptions options, CdcOptions cdc)
      : database_(database),
        clock_(clock),
        log_(log),
        options_(std::move(options)),
        cdc_(std::move(cdc)),
        tables_(database, clock, log, options_),
        alarm_(clock.make_alarm()) {}

  async<Result<void>> open() override {
    Result<void> opened = co_await tables_.open();
    if (!opened) co_return opened;
    opened = co_await prepare_cdc(database_, options_.table, cdc_.publication, &cdc_.slot,
                                  options_.create_table);
    co_return opened;
  }

  async<logs::LeaseAnswer> lease(LogLease request, Error* failure) override {
    logs::LeaseAnswer answer = co_await tables_.lease(request, failure);
    slot_.lease_answered(answer.ok);
    if (tables_.generation() != generation_ || slot_.must_close()) interrupt();
    co_return answer;
  }

  async<logs::TripAnswer> trip(LogTrip trip, Error* failure) override {
    if (!pulls()) trip.read = 0;
    const bool reads = trip.read > 0;
    const bool checkpoint = trip.serial != 0;
    if (reads) slot_.poll_begins(tables_.in_batch());
    logs::TripAnswer answer = co_await tables_.trip(std::move(trip), failure);
    slot_.poll_ended();
    if (answer.ok && reads && !tables_.in_batch()) {
      const SnapshotFilter read(tables_.read_to());
      slot_.batch_read(read.xmin(), read.xmax());
    }
    if (answer.ok && checkpoint) confirm();
    co_return answer;
  }

  async<Result<void>> release() override { return tables_.release(); }
  sql::Command history_guard(int64_t token) const override { return tables_.history_guard(token); }

  async<SteadyTime> maintain() override {
    const SteadyTime next = co_await tables_.maintain();
    const SteadyTime now = clock_.steady();
    if (streams() && now >= beat_at_) co_await beat();
    if (now >= look_at_) co_await look_at_slot();
    co_return next;
  }

  bool pushes() const override { return true; }
  bool pulls() const override { return slot_.polls(); }
  void interrupt() override {
    alarm_->ring();
    if (stream_) stream_->interrupt();
  }

  async<logs::Rows> next(int64_t token, size_t max) override {
    logs::Rows out;
    // The lease is not held, or the machine or the tables have not caught up with it.
    if (token == 0 || token != tables_.generation() || !tables_.loaded()) {
      if (token == 0) begin(0);
      co_await alarm_->wait(token == 0 ? kRead : kCatchUp);
      co_return out;
    }
    if (token != generation_) begin(token);
    if (const char* const why = slot_.must_close()) broken(Error(ErrorKind::rejected, why));
    if (!stream_) {
      co_await connect();
    } else if (!streams()) {
      co_await switch_over();
    } else if (max == 0) {
      co_await rest(kRead);
    } else {
      co_await read(token, max, out);
    }
    co_return out;
  }

  void describe(OutboxStats& stats) const override {
    stats.streaming = streams();
    stats.slot_lag = slot_lag_;
  }
  DueWork due_work() const override { return watch_.due_work(slot_name(), stream_ != nullptr); }

  // No table shows tableless events. They have arrived when a heartbeat behind them has.
  async<Result<void>> confirm_drained() override {
    if (awaited_beat_ == 0) awaited_beat_ = beats_ + 1;
    if (generation_ == 0 || returned_beat_ >= awaited_beat_) co_return Result<void>();
    if (streams() && beats_ < awaited_beat_) co_await beat();
    co_return Error(ErrorKind::transient, slot_name() + " is behind the log");
  }

 private:
  // The last thing that the log has said of how rows are read.
  enum class Logged : uint8_t { stream, polling, bad_publication };

  bool streams() const { return slot_.phase() == SlotReader::Phase::streaming; }
  std::string slot_name() const { return "replication slot " + cdc_.slot; }

  void begin(int64_t token) {
    generation_ = token;
    stream_.reset();
    rows_.reset();
    slot_.begin(clock_.steady());
    watch_.reset();
    logged_ = Logged::stream;
    place_ = tables_.mark().place;
  }

  void broken(const Error& error) {
    slot_.failed(error, clock_.steady());
    close_stream(error);
  }

  void read_failed(const Error& error) {
    if (error.type == kYoungerPublication)
      log_.error(options_.uri, slot_name() + " is older than its publication and is made anew: " +
                                   error.message());
    slot_.read_failed(error, clock_.steady());
    close_stream(error);
  }

  void close_stream(const Error& error) {
    log_.debug(options_.uri, "no stream: " + error.message());
    stream_.reset();
    rows_.reset();
    beat_snapshot_.reset();
    watch_.stream_failed(error, clock_.steady());
    log_polling(error.message());
  }

  void log_polling(const std::string& why) {
    if (!slot_.polls() || logged_ != Logged::stream) return;
    logged_ = Logged::polling;
    const bool first = tables_.mark().place.lsn == 0;  // nothing is wrong yet
    log_.write(first ? LogLevel::info : LogLevel::warn, options_.uri,
               "the tables are read until there is a replication stream: " + why);
  }

  async<> rest(milliseconds time) {
    Result<void> told = stream_->keep_alive();
    if (told) {
      heard_at_ = clock_.steady();
      co_await alarm_->wait(time);
    } else {
      broken(told.error());
    }
  }

  async<> connect() {
    const SteadyTime now = clock_.steady();
    // A slot that has moved past a position in a checkpoint would look as if events were lost.
    const SteadyTime sweep_at = slot_.polls() && place_.lsn == 0 ? watch_.sweep_at() : kNotWaiting;
    if (now < slot_.look_at()) {
      if (now >= sweep_at) co_return co_await sweep();
      co_await alarm_->wait(
          std::chrono::ceil<milliseconds>(std::min(slot_.look_at(), sweep_at) - now));
      co_return;
    }
    const Result<SlotFacts> facts = co_await read_facts();
    if (!facts) co_return broken(facts.error());
    const Result<void> done =
        co_await carry_out(slot_.plan(*facts), facts->slot.value_or(SlotState()));
    if (!done) broken(done.error());
  }

  async<> sweep() {
    const SteadyTime began = clock_.steady();
    UnreadSlot slot{options_.table, cdc_.slot, cdc_.publication};
    Result<SlotPeek> found = co_await sweep_slot(database_, std::move(slot), watch_.short_parts());
    const SteadyTime now = clock_.steady();
    watch_.swept(std::move(found), now - began, cdc_.heartbeat, now);
  }

  // LogTables has already discarded a checkpoint of another history.
  async<Result<SlotFacts>> read_facts() {
    std::vector<sql::Command> commands(1, tables_.guard());
    commands.push_back({"SELECT " + publication_held_sql(), publication_facts()});
    const Result<std::vector<sql::Rows>> held = co_await database_.execute_all(std::move(commands));
    if (!held) co_return held.error();
    const Result<std::optional<SlotState>> found = co_await slot_state(database_, cdc_.slot);
    if (!found) co_return found.error();
    SlotFacts out;
    out.slot = *found;
    out.publication_held = held->back().rows.at(0).at(0) == Value(true);
    if (out.slot && out.slot->confirmed != 0)
      out.log_end = out.slot->confirmed + static_cast<uint64_t>(out.slot->behind);
    if (const sql::Lsn lsn = tables_.mark().place.lsn) out.checkpoint = SlotFacts::Checkpoint{lsn};
    co_return out;
  }

  async<Result<void>> carry_out(SlotPlan plan, SlotState slot) {
    using Action = SlotPlan::Action;
    Result<void> done;
    if (plan.action == Action::refuse)
      co_return Error(ErrorKind::config, slot_name() + " is of another database or plugin",
                      "choose another name with `slot`");
    if (plan.action == Action::evict)
      done = co_await end_reader(database_, log_, options_.uri, tables_.guard(), slot.active_pid);
    if (plan.action == Action::evict || plan.action == Action::wait)
      co_return done ? slot_in_use(cdc_.slot, slot) : done.error();
    log_plan(plan, slot);
    if (plan.action == Action::look_again) co_return done;
    if (plan.action != Action::open && watch_.slot_missing(clock_.steady())) {
      unnoted_loss_ = slot_name() + " was dropped or invalidated";
      log_.error(options_.uri, unnoted_loss_ + ": any tableless events that waited in it are lost");
    }
    if (plan.action == Action::open && plan.gap != SlotGap::none &&
        plan.gap != SlotGap::publication)
      unnoted_loss_ = slot_name() + " was made anew, or read by another program";
    if (!unnoted_loss_.empty()) {
      std::vector<sql::Command> note(1, note_loss(options_.table, unnoted_loss_));
      done = co_await run_guarded(database_, tables_.guard(), std::move(note));
      if (!done) co_return done;
      unnoted_loss_.clear();
    }
    if (plan.action == Action::replace)
      done = co_await drop_slot(database_, tables_.guard(), cdc_.slot);
    if (done && (plan.action != Action::open || plan.gap == SlotGap::publication))
      done = co_await publish();
    if (!done) co_return done;
    if (plan.action != Action::open) {
      done = co_await create_slot(database_, cdc_.slot);
      if (done) watch_.slot_created();
      co_return done;
    }
    co_return co_await open_stream(database_, clock_, slot_, cdc_.slot, cdc_.publication,
                                   sql::WalContent::inserts, stream_);
  }

  void log_plan(const SlotPlan& plan, const SlotState& slot) {
    if (plan.action == SlotPlan::Action::replace && slot.lost)
      log_.error(options_.uri,
                 slot_name() + " has lost its log (max_slot_wal_keep_size?) and is made anew");
    if (plan.action != SlotPlan::Action::open) return log_polling(slot_name() + " has to be made");
    if (plan.gap == SlotGap::publication)
      return log_polling(slot_name() +
                         " is older than its publication's last change, and can miss rows");
    if (plan.gap != SlotGap::none)
      log_.error(options_.uri,
                 slot_name() + " begins at " + sql::lsn_text(slot.confirmed) +
                     ", but events are delivered up to " + sql::lsn_text(tables_.mark().place.lsn) +
                     " only: rows in between are read from the tables; events without a row "
                     "(pg_logical_emit_message) in between are lost");
    log_polling(slot_name() + " does not tell of the rows so far");
  }

  List publication_facts() const {
    return {cdc_.publication, log_table(options_.table), tables_.read_to()};
  }

  async<Result<void>> publish() {
    Result<void> made = co_await prepare_cdc(database_, options_.table, cdc_.publication,
                                             &cdc_.slot, options_.create_table);
    if (!made && made.error().kind == ErrorKind::config &&
        std::exchange(logged_, Logged::bad_publication) != Logged::bad_publication)
      log_.error(options_.uri, made.error().message());
    co_return made;
  }

  // Switches from polling to the stream once all rows that the stream misses have been read.
  async<> switch_over() {
    const bool switches = slot_.switch_over(tables_.in_batch());
    watch_.stream_open(slot_.awaits_transactions() && !tables_.in_batch(), clock_.steady());
    if (!switches) {
      log_polling("a backlog was being read");
      co_await rest(kCatchUp);
      co_return;
    }
    rows_ = std::make_unique<StreamRows>(
        StreamRows::Start{options_.table, ++epoch_, place_, tables_.read_to(), options_.keyed});
    tables_.synchronized({epoch_, 0}, tables_.read_to());
    if (std::exchange(logged_, Logged::stream) != Logged::stream)
      log_.info(options_.uri, "the replication stream is read");
    heard_at_ = beat_at_ = clock_.steady();
    place_at_ = {};
    news_ = true;
    confirm();
  }

  async<> read(int64_t token, size_t max, logs::Rows& out) {
    max = std::min(max, kEventsMax);
    if (std::exchange(gathers_, false)) co_await alarm_->wait(kGather);
    Result<std::vector<sql::WalEvent>> events = co_await stream_->read(max, kRead);
    if (token != tables_.generation()) co_return;  // begin() will start again
    if (events && !events->empty() && failpoint("poll.after_fetch"))
      events = failpoint_error("poll.after_fetch");
    const SteadyTime now = clock_.steady();
    if (events && !events->empty()) heard_at_ = now;
    if (events && now - heard_at_ > cdc_.heartbeat * kSilentBeats)
      events = Error(ErrorKind::timeout, "nothing has come through the stream for " +
                                             drom::to_string(cdc_.heartbeat * kSilentBeats));
    if (!events) {
      read_failed(events.error());
      co_return;
    }
    StreamRows::Out taken;
    const bool drained = events->size() < max;
    const WallTime sent = events->empty() ? WallTime() : events->back().sent;
    rows_->take(std::move(*events), taken);
    if (drained && taken.rows.rows.size() >= kBacklogRows) {
      const WallTime* const created = taken.rows.rows.back().columns[kColCreatedAt].as_time();
      gathers_ = created && *created < sent - kBacklogAge;
    }
    if (rows_->untransacted() > 0 && !std::exchange(told_of_untransacted_, true))
      log_.warn(options_.uri,
                "events written by pg_logical_emit_message(false, ...) are left out, because they "
                "would exist although their transaction is undone; write true");
    for (auto& [lsn, text] : taken.heartbeats)
      if (text == beat_text_) came_back(lsn);
    const bool found = !taken.rows.rows.empty();
    if (found) awaited_beat_ = 0;
    news_ = news_ || found;
    // Checkpoint a position without rows only occasionally; it just advances the slot.
    if (!found && now - place_at_ < kPlaceEvery) taken.rows.end.reset();
    if (taken.rows.end) place_at_ = now;
    const LogPosition* last = found ? &taken.rows.rows.back().position : nullptr;
    if (taken.rows.end) last = &*taken.rows.end;
    if (last) place_ = place_of(*last);
    if (found) slot_.reached(place_.lsn, place_.nth);
    out = std::move(taken.rows);
  }

  // Writes a heartbeat, which returns through the stream, and keeps its statement's snapshot.
  async<> beat() {
    const int64_t generation = generation_;
    beat_at_ = clock_.steady() + (news_ ? kSyncEvery : cdc_.heartbeat);
    news_ = false;
    const auto number = ++beats_;
    beat_text_ = options_.owner + "/" + std::to_string(number);
    beat_snapshot_.reset();
    beat_lsn_ = 0;
    List params = publication_facts();
    params.push_back(std::string(kHeartbeatPrefix));
    params.push_back(beat_text_);
    std::string text = "SELECT pg_current_snapshot()::text, " + publication_held_sql() +
                       ", pg_logical_emit_message(false, $4::text, $5::text)::text";
    Result<sql::Rows> rows = co_await database_.execute(std::move(text), std::move(params));
    if (!rows) log_.debug(options_.uri, "heartbeat: " + rows.error().message());
    if (!rows || generation != generation_ || number != beats_ || !streams()) co_return;
    if (rows->rows.at(0).at(1) != Value(true)) {
      slot_.publication_changed();  // for next(), which may be reading the stream
      interrupt();
      co_return;
    }
    beat_snapshot_ = rows->rows.at(0).at(0).to_text();
    if (beat_lsn_ != 0) came_back(beat_lsn_);
  }

  void came_back(sql::Lsn lsn) {
    beat_lsn_ = lsn;
    returned_beat_ = beats_;
    watch_.reset();
    slot_.reached(lsn, 0);
    if (!beat_snapshot_) return;  // the statement has not answered yet
    tables_.synchronized({epoch_, lsn}, std::move(*beat_snapshot_));
    beat_snapshot_.reset();
    place_at_ = {};
  }

  // Commits before the checkpoint's position need no redelivery.
  void confirm() {
    const sql::Lsn lsn = tables_.mark().place.lsn;
    if (generation_ == tables_.generation() && slot_.stored(lsn)) stream_->confirm(lsn);
  }

  async<> look_at_slot() {
    look_at_ = clock_.steady() + cdc_.heartbeat;
    Result<std::optional<SlotState>> found = co_await slot_state(database_, cdc_.slot);
    slot_lag_.reset();
    if (!found || !*found) co_return;
    slot_lag_ = (*found)->lag;
    if (!slot_.retains((*found)->lag)) co_return;
    log_.warn(options_.uri, slot_name() + " holds back " + std::to_string((*found)->lag) +
                                " bytes, more than maxSlotLag, and is dropped");
    interrupt();
  }

  sql::Database& database_;
  Clock& clock_;
  Log& log_;
  LogOptions options_;
  CdcOptions cdc_;
  LogTables tables_;
  std::unique_ptr<Alarm> alarm_;
  SlotReader slot_{{SlotReader::OnGap::poll, kStreamRetry, cdc_.slot_lag_max}};
  Logged logged_ = Logged::stream;
  int64_t generation_ = 0;  // of the stream
  std::unique_ptr<sql::ReplicationStream> stream_;
  std::unique_ptr<StreamRows> rows_;
  uint64_t epoch_ = 0;    // counts switches to the stream
  StreamPlace place_;     // of the last row returned
  bool gathers_ = false;  // the last read has found a backlog
  SteadyTime heard_at_{};
  SteadyTime place_at_{};
  SteadyTime beat_at_{};
  SteadyTime look_at_{};
  bool news_ = false;  // rows since the last heartbeat
  uint64_t beats_ = 0, returned_beat_ = 0, awaited_beat_ = 0;
  std::string beat_text_;
  std::optional<std::string> beat_snapshot_;  // of a heartbeat that has not come back
  sql::Lsn beat_lsn_ = 0;                     // where the last one came back
  bool told_of_untransacted_ = false;
  std::optional<int64_t> slot_lag_;
  SlotWatch watch_;
  std::string unnoted_loss_;  // its cause, until the database has it
};

}  // namespace

std::unique_ptr<LogSource> make_cdc_source(sql::Database& database, Clock& clock, Log& log,
                                           LogOptions options, CdcOptions cdc) {
  return std::make_unique<CdcSource>(database, clock, log, std::move(options), std::move(cdc));
}

}  // namespace drom::outbox
