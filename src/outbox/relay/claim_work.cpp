// Claim mode of the RelayDriver: executes the requests of the OutboxRelay machine on a RelayStore.
#include "drom/base/json.hpp"
#include "generated/header_names.hpp"
#include "outbox/operate/admin.hpp"
#include "outbox/operate/replay.hpp"
#include "outbox/operate/verify.hpp"
#include "outbox/relay/driver.hpp"
#include "outbox/relay/recent_sends.hpp"
#include "outbox/relay/sql_store.hpp"
#include "outbox/relay/stranded.hpp"
#include "outbox/relay/tenants/tenant_store.hpp"
#include "outbox/table/check.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/log_status.hpp"
#include "outbox/table/sql.hpp"
#include "outbox/table/trouble_name.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/lease/prefix.hpp"

namespace drom::outbox {
namespace {

using Access = RelayMonitor::Access;

constexpr milliseconds kSampleSoon{1000};
constexpr int kCountShare = 100;
// Under a lock file no other relay can take over, so frequent renewals would only wear the disk.
constexpr milliseconds kGuardedLease = std::chrono::hours(1);

}  // namespace

class ClaimWork {
 public:
  using Machine = OutboxRelay;
  static constexpr bool kReadsLog = false;

  explicit ClaimWork(RelayState<Machine>& state)
      : r_(state),
        feed_(r_, r_.options),
        recent_(r_, r_.options),
        revival_(r_.clock, r_.log, {.round = [this] { return revive(); }}),
        lease_over_(r_.clock.make_alarm()) {}

  async<Result<void>> open() {
    if (r_.tenants) co_return co_await open_tenants();
    Result<TableShape> shape = co_await prepare_shape(r_.database, shape_of(r_.options),
                                                      r_.options.sent, r_.options.create_table);
    if (!shape) co_return std::move(shape.error());
    shape_ = std::move(*shape);
    Result<std::string> prefix = co_await trouble_prefix(r_.database, shape_, true);
    if (!prefix) co_return std::move(prefix.error());
    shape_.trouble_prefix = *prefix;
    prefix = co_await sql::lease_prefix(r_.database, shape_.table);
    if (!prefix) co_return std::move(prefix.error());
    resource_ = *prefix + shape_.table;
    r_.crashes.set_prefix(*prefix);
    if (r_.options.foreign) {
      const Result<void> safe = co_await check_foreign_table();
      if (!safe) co_return safe;
    }
    const bool first = !std::exchange(opened_before_, true);
    if (first && r_.options.foreign) {
      const std::vector<Error> warnings = co_await table_warnings(r_.database, shape_);
      for (const Error& warning : warnings) r_.log.warn(r_.options.uri, warning.message());
    } else if (first && !r_.options.is_queue && !r_.options.other_log) {
      unread_ = co_await unread_tables(r_, r_.options.table);
    }
    if (r_.options.mode != Mode::claim && !r_.options.other_log) {
      const Result<JsonColumns> own = co_await json_columns(r_.database, shape_.table);
      if (!own) co_return own.error();
      const Result<JsonColumns> log = co_await json_columns(r_.database, log_table(shape_.table));
      if (!log) co_return log.error();
      holds_documents_ = log->payload && !own->payload;
    }
    StoreOptions store = store_options();
    store.lease_prefix = *prefix;
    store.feed = &feed_;
    store.fair_by = r_.options.fair_by;
    store.to_logs = r_.options.mode != Mode::claim;
    store_ = make_sql_store(r_.database, r_.clock, std::move(store));
    Result<void> opened = co_await store_->open();
    co_return opened;
  }

  Machine make_machine() {
    RelayPolicy policy = r_.options.policy;
    if (store_->guarded()) policy.lease = kGuardedLease;
    const Syntax& syntax = Syntax::of(r_.database.dialect());
    if (r_.options.foreign ||
        make_statements(syntax.dialect, r_.options.table, SentPolicy::mark).read_ahead.empty())
      policy.ahead_max = 0;
    // The rows that pass a burst would wait behind those that were read ahead.
    if (!r_.options.fair_by.empty() || tenants_) policy.ahead_max = 0;
    if (tenants_) policy.purge_max = 0;  // their store purges them in turn
    // A deletion holds SQLite's only writer, so the same rows go in smaller parts.
    if (syntax.single_writer) {
      policy.purge_max = std::min<size_t>(policy.purge_max, 200);
      policy.purge_again = milliseconds(10);
    }
    store_->set_lease(policy.lease);
    return Machine(policy);
  }

  void start() {
    due_ = false;
    if (tenants_) tenants_->start();
    if (r_.options.retry_dead.count() > 0) r_.spawn(revival_.run(r_.options.retry_dead));
    if (!unread_.empty()) r_.spawn(report_stranded());
    count_at_ = SteadyTime::min();
  }
  void stop() {
    if (!r_.closing) return;
    revival_.stop();
    if (tenants_) tenants_->stop();
    lease_over_->ring();
  }
  void close() { store_->close(); }

  void stepped(const RelayEffects&) {
    const Machine& machine = r_.machine();
    due_ = due_ || machine.in_flight() + machine.buffered() > 0 || machine.denied() ||
           r_.monitor.database_down();
    r_.monitor.progress.observe(due_, r_.clock.steady());
  }

  async<> perform(MachineDriver<Machine>::Trip trip) {
    r_.monitor.begins(std::holds_alternative<DataTrip>(trip) ? Access::data : Access::lease);
    if (auto* request = std::get_if<LeaseRequest>(&trip)) return lease(std::move(*request));
    if (auto* data = std::get_if<DataTrip>(&trip)) return mark_and_read(std::move(*data));
    return release();
  }

  static TakenRow unpack(RelayRow&& row) { return {row.id, std::move(row)}; }

  Result<Exchange> restore(RelayRow row) {
    if (tenants_) return tenants_->restore(std::move(row));
    if (r_.options.other_log) return r_.options.other_log.restore(std::move(row));
    recent_.note(row, store_->serial());
    if (!r_.options.foreign) return restore_own(std::move(row));
    const bool is_unique = !numbers_return_ || names_one_event(row.columns);
    Result<Exchange> out = restore_foreign(shape_, r_.options.foreign->event, std::move(row));
    if (out && !is_unique) out->message.headers.append(std::string(kReusableId), true);
    return out;
  }

  bool leased() const { return r_.machine().lease_valid(r_.clock.steady()); }

  async<Result<void>> confirm_drained() {
    GivenUp lost;
    async<Result<Backlog>> count =
        tenants_ ? tenants_->backlog(lost) : backlog(r_.database, shape_);
    const Result<Backlog> found = co_await std::move(count);
    co_return is_drained(found);
  }

  // A relay without buckets leaves the counting to the others.
  async<Result<milliseconds>> sample() {
    if (r_.machine().held_buckets() == 0) {
      keep(Backlog());
      r_.monitor.stands_by();
      keep_session(nullptr);
      r_.monitor.stats.dead_rows = r_.monitor.stats.parked_rows = 0;
      count_at_ = SteadyTime::min();
      co_return kSampleSoon;
    }
    if (tenants_) co_return co_await sample_tenants();
    Result<Backlog> found = co_await backlog(r_.database, shape_);
    if (found && !r_.closing) keep(*found);
    if (found && !r_.closing && r_.clock.steady() >= count_at_) co_await count_given_up();
    if (!r_.closing) co_await watch_vacuum();
    co_return kSampleEvery;
  }

  void describe(OutboxStats& out) const {
    out.buckets = r_.machine().held_buckets();
    out.buffered = r_.machine().buffered();
    if (out.database_down && !r_.machine().lease_valid(r_.clock.steady())) out.buckets = 0;
    // The backlog cannot be counted then, but its oldest row keeps ageing.
    if (out.database_down && out.oldest_unsent)
      *out.oldest_unsent += std::chrono::floor<milliseconds>(r_.clock.steady() - sampled_at_);
  }

 private:
  StoreOptions store_options() {
    owner_ = r_.rng.uuid();
    return {.shape = shape_,
            .owner = owner_,
            .sent = r_.options.sent,
            .lease = r_.options.policy.lease,
            .retention = r_.options.retention,
            .changed_row = changed_row(),
            .warn = [this](const std::string& text) { r_.log.warn(r_.options.uri, text); },
            .time = &time_};
  }

  // The application can delete the rows that the relay has marked.
  async<Result<void>> check_foreign_table() {
    const Result<void> safe = co_await refuse_unsafe_table(r_.database, shape_);
    if (!safe) co_return safe;
    numbers_return_ = r_.options.sent != SentPolicy::mark || r_.options.retention.count() > 0;
    const auto& query = Syntax::of(r_.database.dialect()).catalog.reuses_numbers;
    if (!query) co_return Result<void>();
    List table{Value(sql::TableName(shape_.table, '"').name)};
    const Result<sql::Rows> reuses = co_await r_.database.execute(query(), std::move(table));
    if (!reuses) co_return reuses.error();
    if (reuses->rows.empty()) co_return Result<void>();
    numbers_return_ = true;
    const auto& needs_ids = r_.options.needs_unique_ids;
    if (!shape_.counts_events() || !needs_ids || !needs_ids()) co_return Result<void>();
    co_return Error(
        ErrorKind::config,
        "table " + shape_.table +
            " gives the id of a deleted row to the next one, so an inbox would drop a new event",
        "declare its id with AUTOINCREMENT, or name a column of UUIDs as idColumn; "
        "writing the counter as idColumn accepts the risk");
  }

  // Only the route's own write can change a row without making it a corrected event.
  ChangedRow changed_row() const {
    const auto& writes = r_.options.route_writes;
    const bool is_corrected = r_.options.changed_row == ChangedRow::compare && r_.options.foreign &&
                              writes && !writes(shape_.table);
    return is_corrected ? ChangedRow::other : r_.options.changed_row;
  }

  Result<Exchange> restore_own(RelayRow row) {
    Value& payload = row.columns[kColPayload];
    if (holds_documents_ && payload.is_text())
      if (Result<Value> document = parse_json(payload.raw())) payload = std::move(*document);
    return outbox::restore(std::move(row));
  }

  async<Result<void>> open_tenants() {
    resource_ = r_.tenants->resource();
    r_.crashes.set_prefix(resource_ + ":");
    TenantStore::Relay relay{[this](async<> task) { r_.spawn(std::move(task)); },
                             [this] { r_.step(relay::Woken()); }};
    auto store = std::make_unique<TenantStore>(r_, r_.options, store_options(), std::move(relay));
    tenants_ = store.get();
    store_ = std::move(store);
    return store_->open();
  }

  async<Result<milliseconds>> sample_tenants() {
    const SteadyTime began = r_.clock.steady();
    GivenUp lost;
    const Result<Backlog> found = co_await tenants_->backlog(lost);
    if (!found || r_.closing) co_return kSampleEvery;
    keep(*found);
    r_.monitor.stats.dead_rows = lost.dead;
    r_.monitor.stats.parked_rows = lost.parked;
    co_await watch_vacuum();
    co_return kSampleEvery + 10 * std::chrono::floor<milliseconds>(r_.clock.steady() - began);
  }

  async<> lease(LeaseRequest request) {
    Error failure;
    Result<std::set<int>> unreleased = std::set<int>();
    if (request.claim > 0 && !r_.options.distributes)
      unreleased = co_await unreleased_buckets(r_.database, resource_, owner_);
    LeaseAnswer answer;
    if (unreleased)
      answer = co_await store_->lease(std::move(request), &failure);
    else
      failure = unreleased.error();
    const auto inherited = [&](const Holding& one) { return unreleased->contains(one.bucket); };
    // While one batch of marks is written, the next one gathers.
    const size_t unmarked_max = r_.options.in_flight_max + 2 * r_.options.policy.mark_max;
    if (std::ranges::any_of(answer.held, inherited)) co_await r_.crashes.arm(unmarked_max);
    r_.monitor.report(Access::lease, answer.ok, failure);
    const int held = r_.machine().held_buckets();
    r_.step(answer);
    if (answer.went_back && !tenants_) co_await recent_.report_table(shape_, answer.kept);
    if (r_.machine().held_buckets() < held) failpoint("lease.lost");
  }

  async<> release() {
    Error failure;
    LeaseAnswer answer = co_await store_->leave(&failure);
    r_.monitor.report(Access::lease, answer.ok, failure);
    r_.step(std::move(answer));
  }

  // The statements of a foreign table depend on its columns, and the archive copies them all.
  bool must_check_columns(const DataTrip& trip) const {
    if (r_.options.sent == SentPolicy::archive && !trip.sent.empty()) return true;
    const bool idle = trip.sent.empty() && !r_.monitor.data_down();
    return shape_.foreign() &&
           r_.clock.steady() >= checked_at_ + (idle ? kSampleEvery : kSampleSoon);
  }

  async<Result<void>> follow_migration() {
    const Result<bool> altered = co_await was_altered(r_.database, shape_);
    if (!altered) co_return altered.error();
    if (*altered) {
      // The rows in flight keep their ids, also if the table has got a counter.
      TableShape wanted = shape_of(r_.options);
      wanted.sequence = shape_.sequence;
      wanted.id_of_name = shape_.id_of_name;
      Result<TableShape> shape =
          co_await prepare_shape(r_.database, std::move(wanted), r_.options.sent, false);
      if (!shape) co_return std::move(shape.error());
      store_->reshape(shape_ = std::move(*shape));
    }
    checked_at_ = r_.clock.steady();
    co_return Result<void>();
  }

  async<> mark_and_read(DataTrip trip) {
    const size_t sent = trip.sent.size();
    const std::vector<FailedMark> failed = trip.failed;
    const bool reads = trip.read.has_value();
    Error failure;
    r_.monitor.locks.begins();
    Result<void> fits;
    if (must_check_columns(trip)) fits = co_await follow_migration();
    if (fits && reads && r_.options.policy.age_max != milliseconds::max())
      fits = co_await time_.synchronize();
    relay::DataAnswer answer;
    if (fits)
      answer = co_await store_->data(std::move(trip), &failure);
    else
      failure = fits.error();
    r_.monitor.locks.ends(answer.ok);
    // Only the first of consecutive failures is diagnosed.
    if (!answer.ok && !r_.monitor.data_down())
      failure = co_await explain(r_.database, shape_, r_.options.sent, std::move(failure));
    if (answer.ok && !failed.empty()) co_await r_.crashes.marked(failed);
    r_.monitor.report(Access::data, answer.ok, failure);
    if (answer.ok) count(sent, failed, answer);
    // stepped() adds the rows in flight.
    if (answer.ok && reads && answer.rows.empty()) due_ = r_.monitor.awaits_target();
    r_.step(std::move(answer));
  }

  // After a lost lease the database refuses marks. It reports how many, but not which.
  void count(size_t sent, const std::vector<FailedMark>& failed, const relay::DataAnswer& answer) {
    const auto attempts =
        static_cast<size_t>(std::ranges::count(failed, false, &FailedMark::denied));
    if (sent + attempts > answer.refused) r_.monitor.progress.progressed(r_.clock.steady());
    r_.monitor.stats.sent += sent - std::min(sent, answer.refused);
    r_.monitor.stats.purged += answer.purged;
    OutboxStats& stats = r_.monitor.stats;
    for (const FailedMark& row : failed) {
      r_.monitor.failed(row);
      if (row.to == FailedMark::To::dead) stats.dead_rows = stats.dead_rows.value_or(0) + 1;
      if (row.to == FailedMark::To::parked) stats.parked_rows = stats.parked_rows.value_or(0) + 1;
    }
  }

  void keep(const Backlog& found) {
    OutboxStats& stats = r_.monitor.stats;
    stats.due = found.due;
    r_.monitor.news.due(found.unsent);
    stats.oldest_due = found.oldest;
    stats.unsent = found.unsent;
    stats.oldest_unsent = found.oldest_unsent;
    sampled_at_ = r_.clock.steady();
    stats.lags.clear();
    for (const Backlog::Lag& lag : found.lags)
      stats.lags.push_back({lag.bucket, lag.due, lag.oldest});
    // A row of another relay can be in a `delay`, which only that relay knows.
    Backlog::Lag head;
    if (tenants_) head.oldest = found.oldest;
    for (const Backlog::Lag& lag : found.lags)
      if (r_.machine().serves(lag.bucket) && (!head.oldest || lag.oldest_id < head.oldest_id))
        head = lag;
    r_.monitor.counted(head.oldest, shape_.by_name() ? 0 : head.oldest_id);
  }

  void keep_session(const sql::VacuumHolder* session) {
    r_.monitor.stats.holder_pid = session ? std::optional(session->pid) : std::nullopt;
    r_.monitor.stats.holder_age = session ? session->age : std::nullopt;
  }

  // The rows of a log never change, so only claim mode warns.
  async<> watch_vacuum() {
    const Result<std::vector<sql::VacuumHolder>> holders =
        co_await sql::vacuum_holders(r_.database);
    if (!holders) co_return;
    keep_session(oldest_session(*holders));
    if (holders->empty() || r_.options.mode != Mode::claim) co_return;
    const sql::VacuumHolder& first = holders->front();
    if (first.lasts(VerifyLimits().transaction) &&
        std::exchange(warned_of_holder_, first.name) != first.name)
      r_.log.warn(r_.options.uri, first.what +
                                      ", so sent rows are not cleaned away and reads get slower (" +
                                      first.cure + ")");
  }

  // Without the index of dead rows this reads the whole table, so it gets 1 % of the time at most.
  async<> count_given_up() {
    const SteadyTime began = r_.clock.steady();
    const Result<GivenUp> found = co_await given_up(r_.database, shape_);
    count_at_ = began + kCountShare * (r_.clock.steady() - began);
    if (!found) co_return;
    r_.monitor.stats.dead_rows = found->dead;
    r_.monitor.stats.parked_rows = found->parked;
  }

  async<> report_stranded() {
    std::vector<std::string> tables = std::exchange(unread_, {});
    tables = co_await warn_of_stranded(r_, r_.options.uri, std::move(tables));
    if (tables.empty() || r_.closing) co_return;
    co_await lease_over_->wait(r_.options.policy.lease);
    if (!r_.closing) co_await warn_of_stranded(r_, r_.options.uri, std::move(tables));
  }

  // Retries dead rows. Of several relays only the one with the first bucket does it.
  async<Result<milliseconds>> revive() {
    const milliseconds pause = r_.options.retry_dead;
    if (!r_.machine().serves_first()) co_return pause;
    Result<Swept> done = co_await revive_dead(r_.database, r_.clock, shape_);
    if (!done)
      r_.log.warn(r_.options.uri, "dead events could not be retried: " + done.error().message());
    else if (done->rows > 0)
      r_.log.info(r_.options.uri, "trying " + std::to_string(done->rows) + " dead events again");
    if (!done || warned_of_replay_) co_return pause;
    const Result<std::string> old =
        co_await replay_warning(r_.database, std::move(done->ages), std::nullopt);
    warned_of_replay_ = old && !old->empty();
    if (warned_of_replay_) r_.log.warn(r_.options.uri, "retryDead tries events again; " + *old);
    co_return pause;
  }

  RelayState<Machine>& r_;
  TableShape shape_;  // resolved
  SubscriberFeed feed_;
  RecentSends recent_;
  sql::DatabaseClock time_{r_.database, r_.clock};
  std::string warned_of_holder_;
  std::string resource_;
  std::string owner_;
  std::unique_ptr<RelayStore> store_;
  TenantStore* tenants_ = nullptr;  // store_, if it is one
  PeriodicTask revival_;
  std::unique_ptr<Alarm> lease_over_;
  std::vector<std::string> unread_;
  bool opened_before_ = false;
  bool warned_of_replay_ = false;
  bool holds_documents_ = false;  // of a log with a json column, as texts
  bool numbers_return_ = false;   // of a foreign table
  SteadyTime sampled_at_{};
  SteadyTime count_at_{};
  SteadyTime checked_at_{};  // the columns
  bool due_ = false;         // there has been work since the last empty read
};

std::unique_ptr<Consumer> make_consumer(const OutboxServices& services,
                                        const OutboxOptions& options) {
  if (options.mode == Mode::claim) return make_claim_consumer(services, options);
  return make_log_consumer(services, options);
}

std::unique_ptr<RelayConsumer> make_claim_consumer(const OutboxServices& services,
                                                   const OutboxOptions& options) {
  return std::make_unique<RelayDriver<ClaimWork>>(services, options, options.table);
}

}  // namespace drom::outbox
