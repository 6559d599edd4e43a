// Log and CDC mode of the RelayDriver: executes the requests of the LogRelay machine on a LogSource.
#include "outbox/operate/admin.hpp"
#include "outbox/relay/driver.hpp"
#include "outbox/relay/log_source.hpp"
#include "outbox/relay/recent_sends.hpp"
#include "outbox/table/cdc_slot.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/log_status.hpp"
#include "rt/process_stats.hpp"
#include "sql/lease/prefix.hpp"

namespace drom::outbox {
namespace {

constexpr size_t kReadMin = 2000;
constexpr milliseconds kSoon{100};

// Holds without an error only wait behind one of these.
std::vector<FailedMark> failures(const LogTrip& trip) {
  std::vector<FailedMark> out;
  for (const Hold& hold : trip.holds) {
    if (hold.error.empty() && hold.attempts == 0) continue;
    FailedMark& row = out.emplace_back();
    row.id = hold.id;
    row.event = hold.event;
    row.key = hold.key;
    row.to = hold.to;
    row.denied = hold.attempts == 0;
    row.attempts = hold.attempts;
    row.delay = hold.delay;
    row.error = hold.error;
    row.awaits = hold.awaits;
  }
  return out;
}

// The slot with the default name is left by mode=cdc, or made by a writer in another process.
async<> warn_of_unread_slot(sql::Database& database, Log& log, const OutboxOptions& options) {
  const Result<List> facts = co_await read_cdc_server(database);
  if (!facts) co_return;
  const std::string name = default_slot(*facts, options.table);
  const Result<std::optional<SlotState>> slot = co_await slot_state(database, name);
  if (!slot || !*slot || (*slot)->foreign || (*slot)->streamed || name == options.cdc.slot)
    co_return;
  log.warn(
      options.uri,
      "nobody reads replication slot " + name +
          ", which retains the log and can hold tableless events that this relay will not send (give writers and relay the same `slot`; "
          "pg_logical_slot_peek_binary_changes shows its events, and pg_drop_replication_slot drops it)");
}

}  // namespace

class LogWork {
 public:
  using Machine = LogRelay;
  static constexpr bool kReadsLog = true;

  explicit LogWork(RelayState<Machine>& state)
      : r_(state),
        feed_(r_, r_.options),
        recent_(r_, r_.options),
        answered_(r_.clock.make_alarm()) {}

  async<Result<void>> open() {
    const Result<std::string> prefix = co_await sql::lease_prefix(r_.database, r_.options.table);
    if (!prefix) co_return prefix.error();
    r_.crashes.set_prefix(prefix_ = *prefix);
    if (r_.options.mode == Mode::cdc) {
      const Result<List> facts = co_await read_cdc_server(r_.database);
      if (!facts) co_return facts.error();
      if (const auto risk = cdc_server_warning(*facts))
        r_.log.warn(r_.options.uri, risk->message());
    }
    if (!r_.options.other_log && (r_.options.mode == Mode::log || !r_.options.cdc.slot.empty()))
      co_await warn_of_unread_slot(r_.database, r_.log, r_.options);
    owner_ = r_.rng.uuid() + " " + process_name();
    source_ = r_.options.other_log ? r_.options.other_log.make_source(log_options())
              : r_.options.mode == Mode::cdc
                  ? make_cdc_source(r_.database, r_.clock, r_.log, log_options(), r_.options.cdc)
                  : make_log_tables(r_.database, r_.clock, r_.log, log_options());
    co_return co_await source_->open();
  }

  Machine make_machine() const {
    const RelayPolicy& policy = r_.options.policy;
    LogPolicy out;
    out.read_max = std::max(policy.read_max, kReadMin);
    out.checkpoint_max = out.read_max;
    out.room = std::max(out.room, out.read_max * 4);
    static_cast<RetryPolicy&>(out) = policy;
    out.lease = policy.lease;
    out.poll_min = policy.poll_min;
    out.poll_max = policy.poll_max;
    out.pause = policy.pause;
    out.window = policy.window;
    out.in_log_order = r_.options.in_log_order;
    // The stream only occasionally reports a position without rows.
    if (r_.options.mode == Mode::cdc) out.lazy_delay = kSoon;
    return Machine(out);
  }

  void start() {
    room_ = 0;
    maintain_at_ = r_.clock.steady();
    if (source_->pushes()) r_.spawn(push());
  }
  void stop() {
    source_->interrupt();
    answered_->ring();
  }
  void close() { source_.reset(); }

  void stepped(const LogEffects& effects) {
    if (room_ == 0 && effects.room > 0) source_->interrupt();
    room_ = effects.room;
    const bool due = r_.machine().outstanding() > 0 || (r_.monitor.database_down() && !r_.stopped);
    r_.monitor.progress.observe(due, r_.clock.steady());
  }

  async<> perform(MachineDriver<Machine>::Trip trip) {
    r_.monitor.begins(RelayMonitor::Access::data);
    if (auto* request = std::get_if<LogLease>(&trip)) return lease(*request);
    if (auto* data = std::get_if<LogTrip>(&trip)) return checkpoint_and_read(std::move(*data));
    return release();
  }

  // Maintenance starts only early in a lease, because it blocks the renewal.
  SteadyTime maintain_at() const {
    const bool early = r_.machine().leads(r_.clock.steady() + r_.options.policy.lease / 2);
    return early && !r_.stopped ? maintain_at_ : SteadyTime::max();
  }
  async<> maintain() { maintain_at_ = co_await source_->maintain(); }

  static TakenRow unpack(LogHandOut&& taken) {
    TakenRow out;
    out.ticket = static_cast<int64_t>(taken.seq);
    out.row.id = taken.row.columns[kColId].to_int().value_or(0);
    out.row.key = std::move(taken.row.key);
    out.row.expires_at = taken.row.expires_at;
    out.row.columns = std::move(taken.row.columns);
    return out;
  }

  Result<Exchange> restore(RelayRow row) {
    if (row.columns[kColLater].is_text())
      return Error(ErrorKind::data, std::string(row.columns[kColLater].raw()));
    if (r_.options.other_log) return r_.options.other_log.restore(std::move(row));
    recent_.note(row);
    return outbox::restore(std::move(row));
  }

  const Error* trouble() const { return source_ ? source_->trouble() : nullptr; }
  DueWork due_work() const { return source_ ? source_->due_work() : DueWork(); }
  bool leased() const { return r_.machine().leads(r_.clock.steady()); }

  // A row that cannot be copied fails. A failed row is copied too, because it can be dead at once;
  // otherwise the relay of held rows copies it a second time.
  async<> copy_done(std::vector<Receipt>& receipts) {
    if (!r_.driver || (!r_.options.distributes && feed_.tables().empty())) co_return;
    std::vector<Receipt*> done;
    std::vector<int64_t> ids;
    for (Receipt& receipt : receipts) {
      const uint64_t delivery = receipt.exchange.delivery;
      const Error* const error = receipt.exchange.error.get();
      const bool comes_again =
          receipt.outcome == Outcome::released ||
          (receipt.outcome == Outcome::failed && error && error->kind == ErrorKind::not_connected);
      if (!(delivery & kFromLog) || comes_again) continue;
      done.push_back(&receipt);
      ids.push_back(r_.machine().row_id(delivery & ~kFromLog));
    }
    if (ids.empty()) co_return;
    const sql::Command guard = source_->history_guard(r_.machine().token());
    Result<void> copied = co_await feed_.refresh();
    if (copied && !feed_.tables().empty())
      copied = co_await feed_.copy_logged(guard, std::move(ids));
    if (copied) co_return;
    for (Receipt* const receipt : done) {
      receipt->exchange.fail(copied.error());
      receipt->outcome = Outcome::failed;
    }
  }

  // The table itself has the rows that have failed.
  async<Result<void>> confirm_drained() {
    if (!source_) co_return Error(ErrorKind::transient, "it is not open");
    const Result<void> read = co_await source_->confirm_drained();
    if (!read) co_return read;
    Result<std::optional<LogStatus>> log = std::optional<LogStatus>();
    if (!r_.options.other_log) log = co_await log_status(r_.database, r_.options.table, 1);
    if (!log) co_return Error(ErrorKind::transient, log.error().what);
    if ((*log && (*log)->due > 0) || (r_.driver && r_.machine().outstanding() > 0))
      co_return Error(ErrorKind::transient, "events are due");
    const Result<Backlog> held = co_await backlog(r_.database, own_shape(r_.options.table));
    co_return is_drained(held);
  }

  // A relay on standby leaves the counting to the leader.
  async<Result<milliseconds>> sample() {
    if (r_.machine().leads(r_.clock.steady()) && !r_.options.other_log) {
      Result<std::optional<LogStatus>> found =
          co_await log_status(r_.database, r_.options.table, kLagRows);
      if (found && *found && !r_.closing) keep(**found);
    } else {
      keep(LogStatus());
      r_.monitor.news.due(r_.machine().outstanding());  // another log cannot be counted
    }
    co_return kSampleEvery;
  }

  // Held rows are not included: their relay publishes its own figures.
  void describe(OutboxStats& out) const {
    const size_t outstanding = r_.machine().outstanding();
    out.reads = "log";
    out.buffered = outstanding - std::min(outstanding, out.in_flight);
    source_->describe(out);
  }

 private:
  LogOptions log_options() const {
    LogOptions out;
    out.uri = r_.options.uri;
    out.table = r_.options.table;
    out.owner = owner_;
    out.lease_prefix = prefix_;
    out.create_table = r_.options.create_table;
    out.lease = r_.options.policy.lease;
    out.keyed = r_.options.policy.ordering == Ordering::key;
    out.rotate_bytes = r_.options.rotate_bytes;
    return out;
  }

  // Passes rows from the replication stream to the machine, as many as it has room for.
  async<> push() {
    bool pulls = true;  // as last reported to the machine
    while (!r_.closing) {
      if (pulls != source_->pulls()) {
        pulls = source_->pulls();
        r_.step(logs::Pull{pulls});
      }
      const int64_t token = r_.stopped ? 0 : r_.machine().token();
      logs::Rows rows = co_await source_->next(token, room_);
      // The stream goes on where a finished read has ended, so its rows must not overtake those.
      while (answer_waits_ && !r_.closing) co_await answered_->wait(milliseconds::max());
      if (r_.closing) co_return;
      // Rows of another lease are read again.
      if (token == 0 || token != r_.machine().token()) continue;
      if (!rows.rows.empty() || rows.end) r_.step(std::move(rows));
    }
  }

  async<> lease(LogLease request) {
    Error failure;
    Result<std::set<int>> unreleased = std::set<int>();
    if (r_.machine().token() == 0 && !r_.options.distributes)
      unreleased = co_await unreleased_buckets(r_.database,
                                               log_resource(prefix_ + r_.options.table), owner_);
    logs::LeaseAnswer answer;
    if (unreleased)
      answer = co_await source_->lease(request, &failure);
    else
      failure = unreleased.error();
    if (answer.ok && answer.token != 0 && !unreleased->empty())
      co_await r_.crashes.arm(4 * std::max(r_.options.policy.read_max, kReadMin));
    report(answer.ok, failure);
    const int64_t led = r_.machine().token();
    r_.step(std::move(answer));
    if (r_.machine().token() == led) co_return;
    if (led != 0)
      r_.log.warn(r_.options.uri,
                  "the lease was lost, or the database restarted: events since the last "
                  "checkpoint may be sent again");
    if (r_.machine().token() != 0) r_.log.info(r_.options.uri, "reads the log from now on");
    if (led == 0) co_return;
    failpoint("lease.lost");
    co_await recent_.report_log();
  }

  async<> release() {
    Result<void> released = co_await source_->release();
    logs::LeaseAnswer answer;
    answer.ok = released.ok();
    report(answer.ok, answer.ok ? Error() : released.error());
    r_.step(std::move(answer));
  }

  async<> checkpoint_and_read(LogTrip trip) {
    const std::vector<FailedMark> failed = failures(trip);
    const bool checkpoint = trip.serial != 0;
    Error failure;
    r_.monitor.locks.begins();
    logs::TripAnswer answer = co_await source_->trip(std::move(trip), &failure);
    r_.monitor.locks.ends(answer.ok);
    answer_waits_ = true;
    if (answer.ok && !r_.options.distributes && !r_.options.other_log &&
        (checkpoint || !answer.read.rows.empty())) {
      // After an error the last list stays valid.
      [[maybe_unused]] const Result<void> listed = co_await feed_.refresh();
    }
    if (answer.ok && !failed.empty()) co_await r_.crashes.marked(failed);
    report(answer.ok || answer.fenced, failure);
    if (answer.ok && checkpoint) {
      r_.monitor.progress.progressed(r_.clock.steady());
      for (const FailedMark& row : failed) r_.monitor.failed(row);
    }
    answer_waits_ = false;
    r_.step(std::move(answer));
    answered_->ring();
  }

  // Any successful round trip ends an outage, because a relay on standby only asks for the lease.
  void report(bool ok, const Error& failure) {
    r_.monitor.report(RelayMonitor::Access::data, ok, failure);
  }

  void keep(const LogStatus& found) {
    OutboxStats& stats = r_.monitor.stats;
    stats.unsent = stats.due = found.due;
    stats.oldest_unsent = stats.oldest_due = found.oldest;
    r_.monitor.news.due(found.due);
    r_.monitor.counted(found.oldest, 0);
  }

  RelayState<Machine>& r_;
  SubscriberFeed feed_;
  RecentSends recent_;
  std::unique_ptr<Alarm> answered_;  // rung when answer_waits_ ends
  std::string prefix_;
  std::string owner_;
  std::unique_ptr<LogSource> source_;
  SteadyTime maintain_at_{};
  size_t room_ = 0;            // for rows that are pushed
  bool answer_waits_ = false;  // the source has ended a trip, and the machine does not know yet
};

std::unique_ptr<Consumer> make_log_consumer(const OutboxServices& services,
                                            const OutboxOptions& options) {
  return std::make_unique<RelayDriver<LogWork>>(services, options, log_table(options.table));
}

}  // namespace drom::outbox
