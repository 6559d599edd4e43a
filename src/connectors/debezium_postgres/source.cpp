#include "connectors/debezium_postgres/source.hpp"

#include <set>

#include "connectors/debezium_postgres/changes.hpp"
#include "connectors/debezium_postgres/loads_table.hpp"
#include "connectors/debezium_postgres/slot.hpp"
#include "connectors/debezium_postgres/toast.hpp"
#include "machines/backoff.hpp"
#include "outbox/relay/checkpoints.hpp"
#include "sql/database_clock.hpp"
#include "sql/dialect/catalog.hpp"

namespace drom::capture {
namespace {

using outbox::Checkpoints;
using outbox::SlotReader;

constexpr Backoff kRetry{milliseconds(100), 2, milliseconds(2000)};
constexpr milliseconds kWait{1000};
constexpr milliseconds kShortWait{20};
constexpr milliseconds kIdlePlaceEvery{5000};  // a checkpoint without rows only frees the log
constexpr milliseconds kTrimEvery{10'000};
constexpr size_t kEventsMax = 2000;
constexpr size_t kUnsettledBytesMax = 12 << 20;

// What a checkpoint stores when the relay has passed the position `serial`.
struct Passed {
  uint64_t serial = 0;
  outbox::StreamPlace place;
  WallTime time{};
  size_t bytes = 0;
  std::shared_ptr<const Progress> progress{};
};

class CaptureSource final : public outbox::LogSource {
 public:
  CaptureSource(const Shard& shard, sql::Database& database, const Options& options,
                SampleBoard& board, outbox::LogOptions log)
      : shard_(shard),
        database_(database),
        options_(options),
        board_(board),
        log_options_(std::move(log)) {
    const auto read = [this](Samples& out, const Labels& labels, int) {
      if (!loader_ || (options_.streams ? !slot_ : generation_ == 0)) return;
      const outbox::SlotState slot = slot_.value_or(outbox::SlotState());
      out.add(labels, {{"drom_capture_lag_seconds",
                        "Age of the oldest change that is read and not delivered.", lag()},
                       {"drom_capture_lag_bytes",
                        "Write-ahead log behind the confirmed position of the slot.", slot.behind},
                       {"drom_capture_retained_bytes",
                        "Write-ahead log that the server keeps for the slot.", slot.lag},
                       {"drom_capture_tables_loading", "Tables whose load has not ended.",
                        loader_->pending()},
                       {"drom_capture_tables_inexact",
                        "Tables whose copy can differ until they are loaded again.",
                        loader_->known().doubted()},
                       {"drom_capture_problems",
                        "Tables that are not captured, and other faults of the publication.",
                        survey_.problems.size()}});
    };
    board_.add(this, {.labels = {{"source", options.uri}}, .read = read});
  }
  ~CaptureSource() override { board_.remove(this); }

  async<Result<void>> open() override {
    if (options_.streams) {
      const Result<void> allowed =
          co_await check_server(database_, shard_.env, shard_.log, options_);
      if (!allowed) co_return allowed;
    }
    Result<Survey> survey = co_await publish_tables(database_, options_);
    if (!survey) co_return survey.error();
    if (survey->problems.empty())
      co_return co_await prepare_loads_table(database_, options_, *survey->look.listing);
    Error all = survey->problems.front();
    for (size_t i = 1; i < survey->problems.size(); ++i)
      all.hint += "\nalso: " + survey->problems[i].message();
    co_return all;
  }

  async<logs::LeaseAnswer> lease(LogLease request, Error* failure) override {
    logs::LeaseAnswer answer;
    answer.asked = shard_.clock.steady();
    Result<bool> ours = co_await checkpoints_.take_lease(request.load);
    if (ours && *ours && request.load) {
      const Result<std::optional<Checkpoints::Mark>> last = co_await checkpoints_.load(answer);
      if (last) {
        stored_ = *last;
        checkpoints_.resumed();
      } else {
        ours = last.error();
      }
    }
    answer.ok = ours.ok();
    answer.token = ours && *ours ? checkpoints_.generation() : 0;
    if (!ours) *failure = ours.error();
    reader_.lease_answered(answer.ok);
    if (answer.token != generation_) interrupt();
    co_return answer;
  }

  async<logs::TripAnswer> trip(LogTrip trip, Error* failure) override {
    Checkpoints::Mark mark = stored_.value_or(Checkpoints::Mark());
    std::vector<sql::Command> progress;
    const uint64_t serial = trip.serial == 0 ? 0 : trip.position.minor;
    for (const Passed& one : passed_) {
      if (one.serial > serial) break;
      if (one.progress) progress.push_back(store_progress(options_, *one.progress));
      if (one.place.lsn == 0) continue;
      mark.place = one.place;
      mark.s1 = options_.slot;
      mark.system = history_;
      // A stream that has brought nothing yet has no time.
      if (one.time != WallTime()) mark.last_id = one.time.time_since_epoch() / milliseconds(1);
    }
    const int64_t generation = generation_;
    uint64_t looks = 0;
    if (loader_ && trip.serial != 0 && generation == checkpoints_.generation()) {
      mark.s2 = loader_->known().note();
      looks = loader_->known().add_unstored(progress);
    }
    for (Hold& hold : trip.holds) prepare_to_hold(hold.columns);
    trip.read = 0;
    sql::Rows unused;
    logs::TripAnswer answer =
        co_await checkpoints_.run(trip, mark, std::move(progress), unused, failure);
    if (!answer.ok || trip.serial == 0) co_return answer;
    for (; !passed_.empty() && passed_.front().serial <= serial; passed_.pop_front())
      unsettled_bytes_ -= passed_.front().bytes;
    if (loader_ && generation == generation_) loader_->known().stored(looks);
    if (reader_.stored(mark.place.lsn)) stream_->confirm(mark.place.lsn);
    stored_ = std::move(mark);
    alarm_->ring();
    co_return answer;
  }

  async<Result<void>> release() override { return checkpoints_.release(); }
  sql::Command history_guard(int64_t token) const override {
    return checkpoints_.history_guard(token);
  }
  async<SteadyTime> maintain() override {
    co_await checkpoints_.trim();
    co_return shard_.clock.steady() + kTrimEvery;
  }

  bool pushes() const override { return true; }
  bool pulls() const override { return false; }
  void interrupt() override {
    alarm_->ring();
    if (stream_) stream_->interrupt();
  }
  const Error* trouble() const override { return trouble_ ? &*trouble_ : reader_.failure(); }
  void describe(outbox::OutboxStats& stats) const override { stats.streaming = stream_ != nullptr; }

  // A busy server never rests, so only the changes before the first question count.
  async<Result<void>> confirm_drained() override {
    if (options_.streams && !log_end_) {
      const Result<sql::Lsn> end = co_await outbox::read_log_end(database_);
      if (!end) co_return Error(ErrorKind::transient, end.error().what);
      log_end_ = *end;
    }
    if (generation_ == 0) co_return Error(ErrorKind::transient, "another process has the slot");
    if (!has_surveyed_ || loader_->pending() > 0)
      co_return Error(ErrorKind::transient, "a load has not ended");
    if (!queue_.empty() || (options_.streams && (!stream_ || changes_->has_events() ||
                                                 changes_->place().lsn < *log_end_)))
      co_return Error(ErrorKind::transient, "the slot is behind the log");
    co_return Result<void>();
  }

  async<logs::Rows> next(int64_t token, size_t max) override {
    logs::Rows out;
    if (token == 0 && generation_ != 0) begin(0);
    if (token == 0 || token != checkpoints_.generation() || checkpoints_.fresh()) {
      co_await alarm_->wait(token == 0 ? kWait : kShortWait);
      co_return out;
    }
    if (token != generation_) begin(token);
    if (const char* const why = reader_.must_close()) broken(Error(ErrorKind::not_connected, why));
    if (options_.streams && !stream_) {
      const Result<void> connected = co_await connect(out);
      if (!connected) broken(connected.error());
      co_return out;
    }
    const Result<void> done = co_await step(max, out);
    if (done) {
      failures_ = {};
      trouble_.reset();
      co_return out;
    }
    if (failures_.add(done.error(), shard_.clock.steady())) {
      trouble_ = done.error();
      trouble_->kind = ErrorKind::transient;  // the engine leaves the source open
    }
    survey_at_ = {};
    if (out.rows.empty() && !out.end) co_await rest(kRetry.full(failures_.count));
    co_return out;
  }

 private:
  // Goes back to the checkpoint.
  void begin(int64_t token) {
    generation_ = token;
    stream_.reset();
    slot_.reset();
    trouble_.reset();
    passed_.clear();
    unsettled_bytes_ = 0;
    failures_ = {};
    has_surveyed_ = false;
    reader_.begin(shard_.clock.steady());
    loader_.emplace(shard_, database_, options_);
    if (stored_) loader_->known().resume(stored_->s2);
    start_at(stored_ ? stored_->place : outbox::StreamPlace());
  }

  void start_at(outbox::StreamPlace place) {
    queue_.clear();
    truncated_.clear();
    changes_.emplace(database_, shard_, options_, *loader_, place);
    survey_at_ = place_at_ = {};
  }

  async<Result<void>> step(size_t max, logs::Rows& out) {
    Result<void> done;
    if (changes_->take_news() || shard_.clock.steady() >= survey_at_) done = co_await survey();
    if (!done) co_return done;
    if (max == 0 || reader_.phase() == SlotReader::Phase::covering ||
        unsettled_bytes_ >= kUnsettledBytesMax) {
      co_await rest(kWait);
    } else if (queue_.empty() && truncated_.empty()) {
      done = co_await fill();
    } else {
      done = co_await deliver(max, out);
    }
    // It also repeats a checkpoint whose answer was lost.
    if (const SteadyTime now = shard_.clock.steady();
        now >= place_at_ && out.rows.empty() && !out.end) {
      const bool drained = options_.streams && queue_.empty() && !changes_->has_events();
      out.end = pass(
          {.place = drained ? changes_->place() : outbox::StreamPlace(), .time = changes_->time()});
      place_at_ = now + kIdlePlaceEvery;
    }
    co_return done;
  }

  void broken(const Error& error) {
    stream_.reset();
    reader_.failed(error, shard_.clock.steady());
    if (reader_.failure()) trouble_.reset();
  }

  async<Result<void>> connect(logs::Rows& out) {
    if (const SteadyTime now = shard_.clock.steady(); now < reader_.look_at()) {
      co_await alarm_->wait(std::chrono::ceil<milliseconds>(reader_.look_at() - now));
      co_return Result<void>();
    }
    const sql::Command guard = checkpoints_.guard();  // of the server whose facts are read
    const Result<SlotFacts> facts = co_await read_slot(database_, options_);
    if (!facts) co_return facts.error();
    Result<void> done = allow_adoption(shard_.env, options_, *facts);
    if (!done) co_return done;
    slot_ = facts->slot;
    const outbox::SlotPlan plan = reader_.plan(*facts);
    if (plan.proceeds()) done = co_await survey();  // a slot must be younger than its publication
    if (done) done = co_await carry_out(database_, shard_.log, options_, guard, *facts, plan);
    if (!done || plan.action != outbox::SlotPlan::Action::open) co_return done;
    history_ = facts->history.text();
    // Changes that were read from the old slot are still delivered.
    if (plan.restart_at) {
      std::deque<Change> waiting = std::move(queue_);
      start_at({*plan.restart_at, 0});
      for (Change& change : waiting) change.place = {};
      queue_ = std::move(waiting);
      out.end = pass({.place = changes_->place(), .time = time_.now()});
      place_at_ = shard_.clock.steady() + kWait;
    }
    done = co_await outbox::open_stream(database_, shard_.clock, reader_, options_.slot,
                                        options_.publication, sql::WalContent::changes, stream_);
    if (!done) co_return done;
    changes_->restart();
    shard_.log.info(options_.uri, "reads replication slot " + options_.slot + " from " +
                                      sql::lsn_text(changes_->place().lsn));
    co_return done;
  }

  async<Result<void>> survey() {
    const Result<void> timed = co_await time_.synchronize();
    if (!timed) co_return timed;
    Result<Survey> found = co_await publish_tables(database_, options_, &survey_);
    if (!found) co_return found.error();
    survey_ = std::move(*found);
    std::set<std::string> said;
    for (const auto& [list, level] : {std::pair(&survey_.problems, LogLevel::error),
                                      std::pair(&survey_.warnings, LogLevel::warn)})
      for (const Error& one : *list)
        if (!said_.contains(*said.insert(one.message()).first))
          shard_.log.write(level, options_.uri, one.message());
    said_ = std::move(said);
    if (reload_is_due_) {
      std::vector<sql::Command> request(1, request_loads(options_));
      const Result<void> requested =
          co_await outbox::run_guarded(database_, checkpoints_.guard(), std::move(request));
      if (!requested) co_return requested;
      reload_is_due_ = false;
    }
    const bool inherited = options_.takes_over && !stored_ && !options_.loads_at_each_start;
    const Result<void> reviewed =
        co_await loader_->review(survey_, checkpoints_.guard(), inherited);
    if (!reviewed) co_return reviewed;
    const Result<std::optional<outbox::SlotState>> slot =
        co_await outbox::slot_state(database_, options_.slot);
    if (!slot) co_return slot.error();
    if (options_.streams) slot_ = *slot;
    if (!slot_ || slot_->active_pid == 0) reader_.sender_ended();
    survey_at_ = shard_.clock.steady() + options_.survey_every;
    has_surveyed_ = true;
    co_return Result<void>();
  }

  async<> rest(milliseconds time) {
    const Result<void> alive = stream_ ? stream_->keep_alive() : Result<void>();
    if (!alive) broken(alive.error());
    co_await alarm_->wait(time);
  }

  // A load that fails does not hold up the stream.
  async<Result<void>> fill() {
    if (!changes_->has_events()) {
      const Result<void> loaded = co_await loader_->advance(survey_);
      if (!loaded) {
        survey_at_ = {};
        if (std::exchange(load_error_, loaded.error().message()) != loaded.error().message())
          shard_.log.warn(options_.uri, load_error_);
      }
      if (!options_.streams) co_return co_await take_chunk();
      if (std::exchange(gathers_, false)) co_await shard_.clock.sleep(outbox::kGather);
      Result<std::vector<sql::WalEvent>> events =
          co_await stream_->read(kEventsMax, loader_->pending() > 0 ? 10 * kShortWait : kWait);
      if (!events) {
        stream_.reset();
        reader_.read_failed(stream_error(options_, events.error()), shard_.clock.steady());
        co_return Result<void>();
      }
      if (events->empty()) reader_.read_nothing();
      gathers_ = events->size() >= outbox::kBacklogRows && events->size() < kEventsMax &&
                 changes_->time() < events->back().sent - outbox::kBacklogAge;
      changes_->add(std::move(*events));
      if (messages_.take_due_heartbeat(shard_.clock.steady())) queue_.push_back({nullptr, 'h'});
    }
    const Result<void> taken = co_await changes_->take(queue_);
    reader_.reached(changes_->place().lsn, changes_->place().nth);
    co_return taken;
  }

  // Without a stream, a chunk has no changes to wait for.
  async<Result<void>> take_chunk() {
    if (loader_->pending() > 0) {
      const Result<sql::Lsn> end = co_await outbox::read_log_end(database_);
      if (!end) co_return end.error();
      loader_->reached(*end, queue_);
    }
    if (queue_.empty()) co_await rest(loader_->pending() > 0 ? 10 * kShortWait : kWait);
    co_return Result<void>();
  }

  async<Result<void>> deliver(size_t max, logs::Rows& out) {
    if (!truncated_.empty() || queue_.front().operation == 't')
      co_return co_await deliver_truncate(out);
    if (!queue_.front().unread.empty()) {
      const Result<bool> read = co_await toast_.read(loader_->known(), queue_);
      if (!read) co_return read.error();
      if (!*read) co_await rest(kShortWait);
    }
    const WallTime now = shard_.clock.wall();
    out.rows.reserve(std::min(max, queue_.size()));
    while (!queue_.empty() && out.rows.size() < max && unsettled_bytes_ < kUnsettledBytesMax &&
           queue_.front().operation != 't' && queue_.front().unread.empty())
      if (!deliver_first(now, out)) co_return co_await messages_.prepare();
    co_return Result<void>();
  }

  bool deliver_first(WallTime now, logs::Rows& out) {
    Change& change = queue_.front();
    const size_t first = out.rows.size();
    const size_t bytes = bytes_in(change.before) + bytes_in(change.after) +
                         100 * (change.before.size() + change.after.size());
    if (!messages_.add(change, now, out.rows)) return false;
    const LogPosition position =
        pass({0, change.place, change.time, bytes, std::move(change.progress)});
    change_serial_ = serial_;
    // A checkpoint must not lie between the messages of one change.
    if (out.rows.size() > first) out.rows.back().position = position;
    out.end = out.rows.size() > first ? std::nullopt : std::optional(position);
    queue_.pop_front();
    return true;
  }

  // A truncate is a change of every key, so it runs alone: before and after it, all changes must be
  // delivered, and none of its table held.
  async<Result<void>> deliver_truncate(logs::Rows& out) {
    if (!passed_.empty() && passed_.front().serial <= change_serial_) {
      co_await rest(kWait);
      co_return Result<void>();
    }
    const std::string table = truncated_.empty() ? queue_.front().shape->name : truncated_;
    sql::Command ask{"SELECT FROM " + options_.table +
                         " WHERE type = $1::text AND status IN ('due', 'parked') LIMIT 1",
                     {table}};
    const Result<sql::Rows> held = co_await database_.run(std::move(ask));
    if (!held) co_return held.error();
    if (!held->rows.empty())
      co_return Error(
          ErrorKind::transient,
          std::string("all changes wait at ") +
              (truncated_.empty() && queue_.front().silent ? "the new key of " : "a truncate of ") +
              table + ", because a change of that table has failed",
          "retry or discard it with `drom dlq`");
    if (std::exchange(truncated_, {}).empty()) {
      if (!deliver_first(shard_.clock.wall(), out)) co_return co_await messages_.prepare();
      truncated_ = table;
    }
    co_return Result<void>();
  }

  LogPosition pass(Passed one) {
    one.serial = ++serial_;
    unsettled_bytes_ += one.bytes;
    passed_.push_back(std::move(one));
    return {1, serial_};
  }

  milliseconds lag() const {
    const auto oldest =
        std::ranges::find_if(passed_, [](const Passed& one) { return one.bytes > 0; });
    if (oldest == passed_.end()) return {};
    // A loaded row has no place, and has its time from the host.
    const WallTime now = oldest->place.lsn == 0 ? shard_.clock.wall() : time_.now();
    return std::chrono::floor<milliseconds>(now - std::min(now, oldest->time));
  }

  Shard shard_;
  sql::Database& database_;
  const Options& options_;
  SampleBoard& board_;
  outbox::LogOptions log_options_;
  outbox::LogStatements statements_ =
      outbox::make_stream_statements(options_.table, options_.marks());
  // Its marks have the slot as `s1`, a LookNote as `s2`, and the time of their place as `last_id`.
  Checkpoints checkpoints_{database_, shard_.log, log_options_, statements_};
  std::unique_ptr<Alarm> alarm_ = shard_.clock.make_alarm();
  std::optional<Checkpoints::Mark> stored_;
  std::string history_;  // of the stream's server
  SlotReader reader_{
      {options_.loads_after_gap ? SlotReader::OnGap::load : SlotReader::OnGap::stop, kRetry}};
  int64_t generation_ = 0;
  sql::DatabaseClock time_{database_, shard_.clock};

  // A change goes from the stream through these, in this order.
  std::unique_ptr<sql::ReplicationStream> stream_;
  std::optional<Loader> loader_;
  std::optional<Changes> changes_;
  std::deque<Change> queue_;
  ToastReader toast_{database_, options_};
  Messages messages_{options_, shard_.log};
  std::deque<Passed> passed_;  // with the relay, and not in a checkpoint yet

  uint64_t serial_ = 0;
  uint64_t change_serial_ = 0;  // of the last change
  size_t unsettled_bytes_ = 0;
  std::string truncated_;  // the table whose truncate is with the relay
  Survey survey_;
  bool has_surveyed_ = false;        // so the loader knows its tables
  std::optional<sql::Lsn> log_end_;  // when it was first asked whether it is drained
  std::optional<outbox::SlotState> slot_;
  SteadyTime survey_at_{}, place_at_{};
  std::set<std::string> said_;
  std::string load_error_;
  std::optional<Error> trouble_;
  outbox::FailureRun failures_;  // of the work beside the stream
  bool reload_is_due_ = options_.loads_at_each_start;
  bool gathers_ = false;  // the last read has found a backlog
};

}  // namespace

std::string source_ddl(const Options& options) {
  return outbox::mark_ddl(options.table, options.marks()) + loads_ddl(options);
}

std::unique_ptr<outbox::LogSource> make_source(const Shard& shard, sql::Database& database,
                                               const Options& options, SampleBoard& board,
                                               outbox::LogOptions log) {
  return std::make_unique<CaptureSource>(shard, database, options, board, std::move(log));
}

}  // namespace drom::capture
