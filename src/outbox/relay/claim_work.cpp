// Claim mode of the RelayDriver: executes the requests of the OutboxRelay machine on a RelayStore.
#include "outbox/operate/admin.hpp"
#include "outbox/relay/driver.hpp"
#include "outbox/relay/sql_store.hpp"
#include "outbox/table/check.hpp"

namespace drom::outbox {
namespace {

using Access = RelayMonitor::Access;

constexpr milliseconds kSampleSoon{1000};
// Under a lock file no other relay can take over, so frequent renewals would only wear the disk.
constexpr milliseconds kGuardedLease = std::chrono::hours(1);

}  // namespace

class ClaimWork {
 public:
  using Machine = OutboxRelay;
  static constexpr bool kReadsLog = false;

  explicit ClaimWork(RelayState<Machine>& state) : r_(state), revival_(r_.clock.make_alarm()) {}

  async<Result<void>> open() {
    Result<TableShape> shape = co_await prepare_shape(r_.database, shape_of(r_.options),
                                                      r_.options.sent, r_.options.create_table);
    if (!shape) co_return std::move(shape.error());
    shape_ = std::move(*shape);
    StoreOptions store;
    store.shape = shape_;
    store.owner = r_.rng.uuid();
    store.sent = r_.options.sent;
    store.lease = r_.options.policy.lease;
    store.retention = r_.options.retention;
    store.distributes = r_.options.distributes;
    store.to_logs = r_.options.mode != Mode::claim;
    store_ = make_sql_store(r_.database, r_.clock, std::move(store));
    Result<void> opened = co_await store_->open();
    co_return opened;
  }

  Machine make_machine() {
    RelayPolicy policy = r_.options.policy;
    if (store_->guarded()) policy.lease = kGuardedLease;
    store_->set_lease(policy.lease);
    return Machine(policy);
  }

  void start() {
    due_ = false;
    if (r_.options.retry_dead.count() > 0) r_.spawn(revive());
  }
  void stop() {
    if (r_.closing) revival_->ring();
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

  Result<Exchange> restore(RelayRow row) const {
    if (!r_.options.foreign) return outbox::restore(std::move(row));
    return restore_foreign(shape_, r_.options.foreign->event, std::move(row));
  }

  // A relay without buckets leaves the counting to the others.
  async<milliseconds> sample() {
    if (r_.machine().held_buckets() == 0) {
      keep(Backlog());
      co_return kSampleSoon;
    }
    Result<Backlog> found = co_await backlog(r_.database, shape_);
    if (found && !r_.closing) keep(*found);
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
  async<> lease(LeaseRequest request) {
    Error failure;
    LeaseAnswer answer = co_await store_->lease(std::move(request), &failure);
    r_.monitor.report(Access::lease, answer.ok, failure);
    const int held = r_.machine().held_buckets();
    r_.step(std::move(answer));
    if (r_.machine().held_buckets() < held) failpoint("lease.lost");
  }

  async<> release() {
    Error failure;
    LeaseAnswer answer = co_await store_->leave(&failure);
    r_.monitor.report(Access::lease, answer.ok, failure);
    r_.step(std::move(answer));
  }

  async<> mark_and_read(DataTrip trip) {
    const size_t sent = trip.sent.size();
    const std::vector<FailedMark> failed = trip.failed;
    const bool reads = trip.read.has_value();
    Error failure;
    r_.monitor.locks.begins();
    relay::DataAnswer answer = co_await store_->data(std::move(trip), &failure);
    r_.monitor.locks.ends(answer.ok);
    // Only the first of consecutive failures is diagnosed.
    if (!answer.ok && !r_.monitor.data_down())
      failure = co_await explain(r_.database, shape_, r_.options.sent, std::move(failure));
    r_.monitor.report(Access::data, answer.ok, failure);
    if (answer.ok) count(sent, failed, answer);
    if (answer.ok && reads && answer.rows.empty()) due_ = false;  // stepped() adds rows in flight
    r_.step(std::move(answer));
  }

  // After a lost lease the database refuses marks. It reports how many, but not which.
  void count(size_t sent, const std::vector<FailedMark>& failed, const relay::DataAnswer& answer) {
    const auto attempts =
        static_cast<size_t>(std::ranges::count(failed, false, &FailedMark::denied));
    if (sent + attempts > answer.refused) r_.monitor.progress.progressed(r_.clock.steady());
    r_.monitor.stats.sent += sent - std::min(sent, answer.refused);
    r_.monitor.stats.purged += answer.purged;
    for (const FailedMark& row : failed) r_.monitor.failed(row);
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
    stats.holder_pid.reset();
    stats.holder_age.reset();
    if (!found.holder) return;
    stats.holder_pid = found.holder->pid;
    stats.holder_age = found.holder->age;
  }

  // Retries dead rows. Of several relays only the one with the first bucket does it.
  async<> revive() {
    while (true) {
      co_await revival_->wait(r_.options.retry_dead);
      if (r_.closing) co_return;
      if (!r_.machine().serves_first()) continue;
      const Selection all;
      Result<Changed> done = co_await change(r_.database, r_.clock, shape_, Action::revive, all);
      if (!done)
        r_.log.warn(r_.options.uri, "dead events could not be retried: " + done.error().message());
      else if (done->rows > 0)
        r_.log.info(r_.options.uri, "trying " + std::to_string(done->rows) + " dead events again");
    }
  }

  RelayState<Machine>& r_;
  TableShape shape_;  // resolved
  std::unique_ptr<RelayStore> store_;
  std::unique_ptr<Alarm> revival_;
  SteadyTime sampled_at_{};
  bool due_ = false;  // there has been work since the last empty read
};

std::unique_ptr<Consumer> make_consumer(const OutboxServices& services,
                                        const OutboxOptions& options) {
  return options.mode == Mode::claim ? make_claim_consumer(services, options)
                                     : make_log_consumer(services, options);
}

std::unique_ptr<Consumer> make_claim_consumer(const OutboxServices& services,
                                              const OutboxOptions& options) {
  return std::make_unique<RelayDriver<ClaimWork>>(services, options, options.table);
}

}  // namespace drom::outbox
