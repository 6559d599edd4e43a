// The relay in log mode: the shell around machines/log_relay, and behind it an ordinary relay of
// claim mode for the rows that are held. One coroutine does what the machine asks of the database,
// one listens for wake-ups, one takes what the relay behind has to offer; poll() and settle() only
// exchange rows.
#include <set>

#include "machines/progress_watch.hpp"
#include "outbox/operate/admin.hpp"
#include "outbox/relay/held_rows.hpp"
#include "outbox/relay/lock_watch.hpp"
#include "outbox/relay/log_source.hpp"
#include "outbox/relay/relay.hpp"
#include "outbox/relay/relay_news.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/log_status.hpp"
#include "rt/failpoint.hpp"
#include "rt/task_group.hpp"

namespace drom::outbox {
namespace {

constexpr milliseconds kListen{5000};
constexpr milliseconds kCloseLimit{5000};
constexpr milliseconds kSampleEvery{10'000};  // the log is looked at for the metrics
constexpr int kStuckLeases = 3;               // so many lease times without progress are too long
constexpr size_t kReadMin = 2000;
constexpr milliseconds kSoon{100};

class LogConsumer final : public Consumer {
 public:
  LogConsumer(const OutboxServices& services, const OutboxOptions& options)
      : s_(services),
        options_(options),
        channel_(wake_channel(options.table)),
        news_(s_.log, s_.clock, options.uri),
        locks_(s_.database, s_.clock, s_.log, options.uri, log_table(options.table)),
        progress_(options.policy.lease * kStuckLeases),
        work_(s_.clock.make_alarm()),
        rows_(s_.clock.make_alarm()),
        sample_(s_.clock.make_alarm()),
        behind_(services, options, *rows_),
        tasks_(s_.io, s_.clock, s_.log) {}

  ConsumerTraits traits() const override {
    ConsumerTraits traits;
    traits.in_flight_max = options_.in_flight_max;
    traits.poll_max = options_.in_flight_max;
    traits.keyed = options_.policy.ordering == Ordering::key;
    traits.window = options_.window;
    traits.together_max = options_.together_max;
    return traits;
  }

  async<Result<void>> open() override {
    if (machine_) co_return Result<void>();
    Result<void> opened = co_await behind_.open();
    if (!opened) co_return opened;
    source_ = options_.mode == Mode::cdc
                  ? make_cdc_source(s_.database, s_.clock, s_.log, log_options(), options_.cdc)
                  : make_log_tables(s_.database, s_.clock, s_.log, log_options());
    opened = co_await source_->open();
    if (!opened) {
      behind_.stop();
      co_await behind_.close();
      co_return opened;
    }
    stopped_ = closing_ = finished_ = database_down_ = false;
    pulls_ = true;
    room_ = 0;
    stats_ = OutboxStats();
    progress_ = ProgressWatch(options_.policy.lease * kStuckLeases);
    maintain_at_ = s_.clock.steady();
    machine_ = std::make_unique<LogRelay>(log_policy());
    if (source_->pushes()) tasks_.spawn(options_.uri, push());
    tasks_.spawn(options_.uri, drive());
    tasks_.spawn(options_.uri, listen());
    tasks_.spawn(options_.uri, locks_.run());
    tasks_.spawn(options_.uri, behind_.take());
    if (s_.board) {
      s_.board->add(this, relay_samples(options_.uri, [this] { return stats(); }));
      tasks_.spawn(options_.uri, sample());
    }
    co_return Result<void>();
  }

  async<Result<Batch>> poll(size_t max) override {
    Batch batch;
    while (!stopped_ && batch.empty()) {
      batch = behind_.some(max);
      if (!batch.empty()) break;
      LogEffects effects = step(logs::Take{max});
      const bool asked = !effects.rows.empty();
      batch = hand_out(std::move(effects.rows));
      if (!asked) co_await rows_->wait(milliseconds::max());
    }
    co_return batch;
  }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    failpoint("publish.acked_no_mark");
    if (!machine_) co_return Result<void>();
    relay::SettledAll ours;
    std::vector<Receipt> others;
    for (Receipt& receipt : receipts) {
      if (receipt.exchange.delivery & kFromLog)
        ours.rows.push_back(settled(receipt));
      else
        others.push_back(std::move(receipt));
    }
    if (!ours.rows.empty()) {
      news_.settled(ours);
      step(std::move(ours));
      news_.went_on(machine_->paused(s_.clock.steady()));
    }
    Result<void> done = co_await behind_.settle(std::move(others));
    co_return done;
  }

  void stop() override {
    failpoint("shutdown.drain");
    stopped_ = true;
    rows_->ring();
    if (!machine_) return;
    behind_.stop();
    source_->interrupt();
    step(logs::Stop());
  }

  async<> close() override {
    if (!machine_) co_return;
    stop();
    closing_ = true;
    step(logs::Abandon());
    work_->ring();
    sample_->ring();
    locks_.stop();
    source_->interrupt();
    if (s_.board) s_.board->remove(this);
    s_.database.signal(channel_);
    const bool ended = co_await tasks_.wait(kCloseLimit);
    if (!ended) {
      s_.log.warn(options_.uri, "could not give back the lease in time; it expires by itself");
      tasks_.cancel();
      // A statement on a blocking lane is not interrupted, and its caller uses all this afterwards.
      while (!tasks_.empty()) co_await tasks_.wait(kCloseLimit);
    }
    co_await behind_.close();
    machine_.reset();
    source_.reset();
  }

 private:
  LogOptions log_options() {
    LogOptions out;
    out.uri = options_.uri;
    out.table = options_.table;
    out.owner = s_.rng.uuid();
    out.create_table = options_.create_table;
    out.lease = options_.policy.lease;
    out.keyed = options_.policy.ordering == Ordering::key;
    out.rotate_bytes = options_.rotate_bytes;
    return out;
  }
  LogPolicy log_policy() const {
    const RelayPolicy& policy = options_.policy;
    LogPolicy out;
    out.read_max = std::max(policy.read_max, kReadMin);
    out.checkpoint_max = out.read_max;
    out.room = std::max(out.room, out.read_max * 4);
    static_cast<RetryPolicy&>(out) = policy;
    out.lease = policy.lease;
    out.poll_min = policy.poll_min;
    out.poll_max = policy.poll_max;
    out.pause = policy.pause;
    // The stream names a place without rows only now and then.
    if (options_.mode == Mode::cdc) out.lazy_delay = kSoon;
    return out;
  }

  // Feeds the machine and wakes whom the effects concern.
  LogEffects step(LogEvent event) {
    LogEffects effects = machine_->step(std::move(event), s_.clock.steady());
    if (room_ == 0 && effects.room > 0) source_->interrupt();
    room_ = effects.room;
    const bool new_trip = !std::holds_alternative<std::monostate>(effects.trip);
    if (new_trip) trip_ = std::move(effects.trip);
    finished_ = effects.finished;
    const bool sooner = effects.wake_at < wake_at_;
    wake_at_ = effects.wake_at;
    if (waiting_ && (new_trip || sooner || finished_)) work_->ring();
    if (effects.ready) rows_->ring();
    const SteadyTime now = s_.clock.steady();
    progress_.observe(machine_->outstanding() > 0 || (database_down_ && !stopped_), now);
    return effects;
  }

  async<> drive() {
    while (!finished_) {
      step(logs::Tick());
      if (has_trip()) {
        auto trip = std::exchange(trip_, std::monostate());
        co_await perform(std::move(trip));
      }
      if (maintains()) maintain_at_ = co_await source_->maintain();
      // An answer or a receipt may have come in between.
      if (has_trip() || finished_) continue;
      const milliseconds wait = until(std::min(wake_at_, may_maintain() ? maintain_at_ : wake_at_));
      if (wait.count() <= 0) continue;
      waiting_ = true;
      co_await work_->wait(wait);
      waiting_ = false;
    }
  }
  bool has_trip() const { return !std::holds_alternative<std::monostate>(trip_); }

  // Rows that come by themselves, as many as there is room for.
  async<> push() {
    while (!closing_) {
      if (pulls_ != source_->pulls()) {
        pulls_ = source_->pulls();
        step(logs::Pull{pulls_});
      }
      const int64_t token = stopped_ ? 0 : machine_->token();
      logs::Rows rows = co_await source_->next(token, room_);
      if (closing_) co_return;
      // Rows of another lease are read again.
      if (token == 0 || token != machine_->token()) continue;
      if (!rows.rows.empty() || rows.end) step(std::move(rows));
    }
  }

  bool maintains() const { return may_maintain() && s_.clock.steady() >= maintain_at_; }
  // Only early in a lease: it cannot be renewed meanwhile.
  bool may_maintain() const {
    return !stopped_ && machine_->leads(s_.clock.steady() + options_.policy.lease / 2);
  }
  bool leads() const { return machine_->leads(s_.clock.steady()); }
  milliseconds until(SteadyTime at) const {
    if (at == SteadyTime::max()) return milliseconds::max();
    return std::chrono::ceil<milliseconds>(at - s_.clock.steady());
  }

  async<> perform(std::variant<std::monostate, LogLease, LogTrip, LogRelease> trip) {
    Error failure;
    if (auto* lease = std::get_if<LogLease>(&trip)) {
      logs::LeaseAnswer answer = co_await source_->lease(*lease, &failure);
      report(answer.ok, failure);
      const int64_t led = machine_->token();
      step(std::move(answer));
      if (machine_->token() != led) tell_who_leads(led);
    } else if (auto* data = std::get_if<LogTrip>(&trip)) {
      const OutboxStats marked = count(*data);
      const std::vector<FailedMark> failed = failures(*data);
      const bool checkpoint = data->serial != 0;
      locks_.begins();
      logs::TripAnswer answer = co_await source_->trip(std::move(*data), &failure);
      locks_.ends();
      report(answer.ok || answer.fenced, failure);
      if (answer.ok && checkpoint) add(marked);
      if (answer.ok && checkpoint)
        for (const FailedMark& row : failed) news_.failed(row);
      step(std::move(answer));
    } else {
      logs::LeaseAnswer answer;
      Result<void> released = co_await source_->release();
      answer.ok = released.ok();
      report(answer.ok, answer.ok ? failure : released.error());
      step(std::move(answer));
    }
  }

  // Whoever wonders why events came twice finds the reason here.
  void tell_who_leads(int64_t led) {
    if (led != 0)
      s_.log.warn(options_.uri,
                  "the lease was lost, or the database restarted: events since the last "
                  "checkpoint may be sent again");
    if (machine_->token() != 0) s_.log.info(options_.uri, "reads the log from now on");
    if (led != 0) failpoint("lease.lost");
  }

  // One line when the database goes and one when it is back, however often we try in between.
  void report(bool ok, const Error& failure) {
    if (!ok) database_failure_ = failure.message();
    if (!ok && !database_down_)
      s_.log.warn(options_.uri, "the outbox cannot be worked on: " + database_failure_);
    if (ok && database_down_) s_.log.info(options_.uri, "the outbox is worked on again");
    database_down_ = !ok;
  }

  // The others wait behind these.
  static std::vector<FailedMark> failures(const LogTrip& trip) {
    std::vector<FailedMark> out;
    for (const Hold& hold : trip.holds) {
      if (hold.error.empty()) continue;
      FailedMark& row = out.emplace_back();
      row.id = hold.id;
      row.event = hold.event;
      row.key = hold.key;
      row.to = hold.to;
      row.attempts = hold.attempts;
      row.error = hold.error;
    }
    return out;
  }

  static OutboxStats count(const LogTrip& trip) {
    OutboxStats out;
    for (const Hold& hold : trip.holds) {
      if (hold.attempts > 0) ++out.failed;
      if (hold.to == FailedMark::To::dead) ++out.dead;
      if (hold.to == FailedMark::To::parked) ++out.parked;
    }
    return out;
  }
  void add(const OutboxStats& marked) {
    progress_.progressed(s_.clock.steady());
    stats_.failed += marked.failed;
    stats_.dead += marked.dead;
    stats_.parked += marked.parked;
  }

  // Of the log; the relay behind has an entry of its own on the board, for the held rows.
  OutboxStats stats() const {
    const SteadyTime now = s_.clock.steady();
    OutboxStats out = stats_;
    out.reads = "log";
    out.in_flight = machine_->in_flight();
    out.buffered = machine_->outstanding() - std::min(machine_->outstanding(), out.in_flight);
    out.paused = machine_->paused(now);
    out.database_down = database_down_;
    source_->describe(out);
    out.ready = !progress_.stuck(now);
    if (out.ready) return out;
    out.why = !locks_.holder().empty() ? "the log is locked (" + locks_.holder() + ")"
              : out.database_down  ? "the outbox cannot be worked on (" + database_failure_ + ")"
              : machine_->denied() ? "the target refuses everything (" + news_.last_failure() + ")"
              : out.paused         ? "the target cannot be reached (" + news_.last_failure() + ")"
                                   : "no row was sent or failed";
    out.why += " for " + to_string(progress_.waiting(now));
    return out;
  }

  // For the metrics; a relay that stands by leaves it to the one that leads.
  async<> sample() {
    while (!closing_) {
      if (leads()) {
        Result<std::optional<LogStatus>> found =
            co_await log_status(s_.database, options_.table, kLagRows);
        if (found && *found && !closing_) {
          stats_.due = (*found)->due;
          news_.due(stats_.due);
          stats_.oldest_due = (*found)->oldest;
          stats_.unsent = stats_.due;
          stats_.oldest_unsent = stats_.oldest_due;
        }
      } else {
        stats_.due = 0;
        stats_.oldest_due.reset();
        stats_.unsent = 0;
        stats_.oldest_unsent.reset();
      }
      if (!closing_) co_await sample_->wait(kSampleEvery);
    }
  }

  async<> listen() {
    while (!closing_) {
      const SteadyTime before = s_.clock.steady();
      std::string channel = channel_;
      co_await s_.database.wait(std::move(channel), kListen);
      if (!closing_ && s_.clock.steady() - before < kListen) step(logs::Woken());
    }
  }

  Batch hand_out(std::vector<LogHandOut> rows) {
    Batch batch;
    relay::SettledAll broken;
    std::set<std::string> held_back;
    batch.reserve(rows.size());
    for (LogHandOut& out : rows) {
      relay::Settled settled;
      settled.id = static_cast<int64_t>(out.seq);
      // Nothing of a key may pass a row that could not be handed out: the machine decides anew.
      if (held_back.contains(out.row.key)) {
        broken.rows.push_back(std::move(settled));
        continue;
      }
      RelayRow row;
      row.id = out.row.columns[kColId].to_int().value_or(0);
      const int64_t id = row.id;
      row.key = out.row.key;
      row.columns = std::move(out.row.columns);
      Result<Exchange> exchange = failpoint("publish.before")
                                      ? Result<Exchange>(failpoint_error("publish.before"))
                                      : restore_row(std::move(row));
      if (exchange) {
        exchange->delivery = kFromLog | out.seq;
        exchange->kept = true;
        batch.push_back(std::move(*exchange));
        continue;
      }
      settled = relay::Settled::failure(settled.id, exchange.error());
      s_.log.error(options_.uri, "row " + std::to_string(id) + " cannot be read: " + settled.error);
      broken.rows.push_back(std::move(settled));
      if (!out.row.key.empty()) held_back.insert(out.row.key);
    }
    if (!broken.rows.empty()) step(std::move(broken));
    return batch;
  }

  static Result<Exchange> restore_row(RelayRow row) {
    if (row.columns[kColLater].is_text())
      return Error(ErrorKind::data, std::string(row.columns[kColLater].raw()));
    return restore(std::move(row));
  }

  relay::Settled settled(const Receipt& receipt) {
    if (receipt.outcome == Outcome::done) ++stats_.sent;
    return settled_row(static_cast<int64_t>(receipt.exchange.delivery & ~kFromLog), receipt,
                       s_.rng.next());
  }

  OutboxServices s_;
  OutboxOptions options_;
  std::string channel_;
  OutboxStats stats_;
  RelayNews news_;
  LockWatch locks_;
  std::string database_failure_;  // the last one
  ProgressWatch progress_;
  std::unique_ptr<Alarm> work_;  // the driver has something to do
  std::unique_ptr<Alarm> rows_;  // poll() may find rows
  std::unique_ptr<Alarm> sample_;
  HeldRows behind_;
  std::unique_ptr<LogSource> source_;
  std::unique_ptr<LogRelay> machine_;
  std::variant<std::monostate, LogLease, LogTrip, LogRelease> trip_;
  SteadyTime wake_at_ = SteadyTime::max();
  SteadyTime maintain_at_{};
  size_t room_ = 0;       // for rows that are pushed
  bool pulls_ = true;     // as the machine knows it
  bool waiting_ = false;  // drive() sleeps; else it looks at trip_ and wake_at_ by itself
  bool stopped_ = false;
  bool closing_ = false;
  bool finished_ = false;
  bool database_down_ = false;
  TaskGroup tasks_;  // last: its coroutines use the members above
};

}  // namespace

std::unique_ptr<Consumer> make_log_consumer(const OutboxServices& services,
                                            const OutboxOptions& options) {
  return std::make_unique<LogConsumer>(services, options);
}

}  // namespace drom::outbox
