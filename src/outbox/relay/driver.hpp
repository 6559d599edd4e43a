// The consumer of an outbox in every mode. One coroutine executes the machine's database requests;
// poll() and settle() only exchange rows with the machine, so reading and marking overlap with the
// work of the route. Event loop thread.
//
// Work (claim_work.cpp, log_work.cpp) holds the parts that depend on the mode:
//   open(), make_machine(), start(), stop(), close()   called in this order; stop() can repeat
//   perform(trip), stepped(effects)                    see MachineDriver
//   unpack(row), restore(row)                          from a row of the machine to an exchange
//   leased()                                           whether rows may be sent now
//   copy_done(receipts)                                log only: to the subscribers
//   trouble(), due_work()                              log only: see LogSource
//   confirm_drained()                                  as in KnowsDueWork
//   sample(), describe(stats)                          metrics; sample() returns the next delay
#pragma once

#include <optional>
#include <set>

#include "outbox/relay/crash_guard.hpp"
#include "outbox/relay/held_rows.hpp"
#include "outbox/relay/monitor.hpp"
#include "outbox/relay/subscriber_feed.hpp"
#include "rt/failpoint.hpp"
#include "rt/machine_driver.hpp"
#include "rt/periodic_task.hpp"
#include "rt/task_group.hpp"
#include "spi/attachments/late_send.hpp"
#include "spi/capabilities.hpp"

namespace drom::outbox {

inline constexpr milliseconds kSampleEvery{10'000};  // between two counts of the backlog

// Shared by a RelayDriver and its Work.
template <class Machine>
struct RelayState : OutboxServices {
  OutboxOptions options;
  RelayMonitor monitor;
  CrashGuard crashes;
  TaskGroup tasks;
  std::optional<MachineDriver<Machine>> driver{};  // set while the relay is open
  bool stopped = false;
  bool closing = false;

  const Machine& machine() const { return driver->machine(); }
  auto step(typename Machine::Event event) { return driver->step(std::move(event)); }
  // `task` must end when `closing` is set and Work::stop() has been called.
  void spawn(async<> task) { tasks.spawn(options.uri, std::move(task)); }
};

struct TakenRow {
  int64_t ticket = 0;  // the machine's name of the row, for relay::Settled::id
  RelayRow row;
};

template <class Work>
class RelayDriver final : public RelayConsumer, public HoldAware, public KnowsDueWork {
 public:
  // `table` is the one that Work reads.
  RelayDriver(const OutboxServices& services, const OutboxOptions& options,
              const std::string& table)
      : r_{services,
           options,
           {services, options, table},
           {services, table},
           {services.io, services.clock, services.log}},
        work_(r_),
        rows_(r_.clock.make_alarm()),
        sample_(r_.clock, r_.log, {.round = [this] { return work_.sample(); }}),
        watch_(r_.clock, r_.log, {.round = [this] { return watch(); }}) {
    if (Work::kReadsLog) r_.monitor.held = &held_.emplace(services, options, *rows_).monitor();
  }

  DueWork due_work() const override {
    if (!r_.driver) return {};
    if constexpr (Work::kReadsLog) return work_.due_work().with(r_.monitor.due_work());
    return r_.monitor.due_work();
  }
  async<Result<void>> confirm_drained() override { return work_.confirm_drained(); }
  ConsumerTraits traits() const override {
    ConsumerTraits traits;
    traits.in_flight_max = r_.options.in_flight_max;
    traits.poll_max = r_.options.in_flight_max;
    traits.keyed = r_.options.policy.ordering == Ordering::key;
    traits.together_max = r_.options.together_max;
    if (r_.options.policy.ordering == Ordering::total) {
      traits.in_flight_max = traits.poll_max = 1;
      return traits;
    }
    traits.unsettled_max = r_.options.window;
    traits.overtakes = traits.orders_keyless = true;
    traits.in_flight_option = traits.window_option = "maxInFlight";
    traits.window = std::max(r_.options.window, r_.options.policy.window.max);
    return traits;
  }
  // A key, or a probe of the target, waits for the rows in flight.
  bool needs_time_limit() const override { return true; }
  RelayMonitor& monitor() override { return r_.monitor; }

  async<Result<void>> open() override {
    Result<void> opened;
    if (r_.driver) co_return opened;
    if (held_) opened = co_await held_->open();
    if (!opened) co_return opened;
    opened = co_await work_.open();
    if (opened) {
      start();
    } else if (held_) {
      held_->stop();
      co_await held_->close();
    }
    co_return opened;
  }

  async<Result<Batch>> poll(size_t max) override {
    Batch batch;
    while (!r_.stopped && batch.empty()) {
      if (held_) batch = held_->some(max);
      if (!batch.empty()) break;
      const size_t allowed = r_.crashes.allowed(max, r_.machine().in_flight());
      const bool found = allowed > 0 && take(allowed, batch);
      if (!found && trouble()) {
        troubled_ = true;
        co_return *trouble();
      }
      if (std::exchange(troubled_, false) && !found) break;  // tells the engine that it has ended
      if (!found) co_await rows_->wait(milliseconds::max());
      if (!batch.empty() && r_.crashes.armed()) co_await guard(batch);
    }
    co_return batch;
  }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    failpoint("publish.acked_no_mark");
    Result<void> done;
    if (r_.crashes.has_running()) {
      std::vector<uint64_t> deliveries;
      deliveries.reserve(receipts.size());
      for (const Receipt& receipt : receipts) deliveries.push_back(receipt.exchange.delivery);
      co_await r_.crashes.end(std::move(deliveries));
    }
    if constexpr (Work::kReadsLog) co_await work_.copy_done(receipts);
    if (!r_.driver) co_return done;
    relay::SettledAll ours;
    std::vector<Receipt> held;
    ours.rows.reserve(receipts.size());
    for (Receipt& receipt : receipts) {
      const uint64_t delivery = receipt.exchange.delivery;
      if (receipt.outcome == Outcome::failed)
        r_.monitor.news.note_trace(static_cast<int64_t>(delivery & ~kTag), receipt.exchange);
      if (held_ && !(delivery & kFromLog)) {
        held.push_back(std::move(receipt));
        continue;
      }
      if constexpr (Work::kReadsLog)
        if (r_.options.in_log_order && attached<RetriedSend>(receipt.exchange))
          r_.step(logs::Retried{delivery & ~kTag});
      // Claimed rows are counted when they are marked; rows of a log get no mark.
      if (Work::kReadsLog && receipt.outcome == Outcome::done) ++r_.monitor.stats.sent;
      ours.rows.push_back(
          settled_row(static_cast<int64_t>(delivery & ~kTag), receipt, r_.rng.next()));
      relay::Settled& row = ours.rows.back();
      if (row.retry_after && row.kind != ErrorKind::cancelled)
        row.error +=
            retry_after_note(*row.retry_after, r_.options.policy.retry.maximum, r_.clock.wall());
      if (held_) held_->log_row_settled(row);
    }
    if (!ours.rows.empty()) {
      r_.monitor.settled(ours);
      r_.step(std::move(ours));
      r_.monitor.news.went_on(r_.machine().paused(r_.clock.steady()));
    }
    if (!held.empty()) done = co_await held_->settle(std::move(held));
    co_return done;
  }

  void stop() override {
    failpoint("shutdown.drain");
    r_.stopped = true;
    rows_->ring();
    if (!r_.driver) return;
    if (held_) held_->stop();
    work_.stop();
    r_.step(relay::Stop());
  }

  async<> close() override {
    if (!r_.driver) co_return;
    r_.closing = true;
    stop();
    r_.step(relay::Abandon());
    if (r_.crashes.has_running()) r_.spawn(r_.crashes.end_all());
    sample_.stop();
    watch_.stop();
    r_.monitor.locks.stop();
    if (r_.board) r_.board->remove(this);
    r_.database.signal(wake_channel(r_.options.table));  // ends listen()
    const bool ended = co_await r_.tasks.wait(kCloseLimit);
    if (!ended)
      r_.log.warn(r_.options.uri, "could not give back the lease in time; it expires by itself");
    co_await r_.tasks.stop(milliseconds(0), milliseconds::max());
    if (held_) co_await held_->close();
    r_.driver.reset();
    work_.close();
  }

 private:
  static constexpr milliseconds kListen{5000};
  static constexpr milliseconds kWatchEvery{2000};
  static constexpr milliseconds kCloseLimit{5000};
  static constexpr uint64_t kTag = Work::kReadsLog ? kFromLog : 0;  // in Exchange::delivery

  void start() {
    r_.stopped = r_.closing = false;
    r_.monitor.reset();
    r_.driver.emplace(r_.clock, work_.make_machine(), [this](const auto& effects) {
      if (effects.ready) rows_->ring();
      work_.stepped(effects);
    });
    work_.start();
    r_.spawn(r_.driver->run(work_));
    r_.spawn(listen());
    r_.spawn(watch_.run());
    r_.spawn(r_.monitor.locks.run());
    if (held_) r_.spawn(held_->take());
    if (!r_.board) return;
    r_.board->add(this, relay_samples(r_.options.uri, [this] { return stats(); }));
    r_.spawn(sample_.run());
  }

  async<> listen() {
    while (!r_.closing) {
      const SteadyTime before = r_.clock.steady();
      std::string channel = wake_channel(r_.options.table);
      co_await r_.database.wait(std::move(channel), kListen);
      if (!r_.closing && r_.clock.steady() - before < kListen) r_.step(relay::Woken());
    }
  }

  // Has its own task because the others can hang in the database.
  async<Result<milliseconds>> watch() {
    r_.monitor.watch(r_.machine().in_flight());
    if (trouble()) rows_->ring();
    co_return kWatchEvery;
  }

  const Error* trouble() const {
    if constexpr (Work::kReadsLog) return work_.trouble();
    return nullptr;
  }

  OutboxStats stats() const {
    const SteadyTime now = r_.clock.steady();
    OutboxStats out = r_.monitor.stats;
    out.in_flight = r_.machine().in_flight();
    out.paused = r_.machine().paused(now);
    out.database_down = r_.monitor.database_down();
    work_.describe(out);
    r_.monitor.judge(out, r_.machine().denied(), now);
    return out;
  }

  // Adds the machine's next rows to `batch`; false if it has none. An unreadable row fails here, and
  // the later rows of its key are released so that they do not overtake it.
  bool take(size_t max, Batch& batch) {
    auto rows = r_.step(relay::Take{max}).rows;
    relay::SettledAll broken;
    std::set<std::string> blocked;
    batch.reserve(rows.size());
    for (auto& taken : rows) {
      auto [ticket, row] = Work::unpack(std::move(taken));
      const int64_t id = row.id;
      const bool tried = row.attempts > 0;
      const std::string key = row.key;
      if (blocked.contains(key)) {
        broken.rows.emplace_back().id = ticket;
        continue;
      }
      Result<Exchange> exchange = failpoint("publish.before")
                                      ? Result<Exchange>(failpoint_error("publish.before"))
                                      : work_.restore(std::move(row));
      if (exchange) {
        exchange->delivery = kTag | static_cast<uint64_t>(ticket);
        exchange->kept = exchange->relayed = true;
        if (Work::kReadsLog && r_.options.in_log_order) {
          // The machine keeps the order of the key, so the engine must not wait for it.
          std::string own = std::exchange(exchange->key, {});
          exchange->fix_order();
          exchange->key = std::move(own);
        }
        exchange->redelivered = tried || r_.crashes.may_have_run(*exchange);
        batch.push_back(std::move(*exchange));
        continue;
      }
      broken.rows.push_back(relay::Settled::failure(ticket, exchange.error()));
      r_.log.error(r_.options.uri,
                   "row " + std::to_string(id) + " cannot be read: " + broken.rows.back().error);
      if (!key.empty()) blocked.insert(key);
    }
    if (!broken.rows.empty()) r_.step(std::move(broken));
    return !rows.empty();
  }

  // Empties `batch` if its rows must not run: one has killed the process too often, a suspect must
  // let held rows pass, or the lease has ended while their notes were written.
  async<> guard(Batch& batch) {
    relay::SettledAll back;
    std::vector<uint64_t> deliveries;
    for (const Exchange& exchange : batch) {
      deliveries.push_back(exchange.delivery);
      back.rows.emplace_back().id = static_cast<int64_t>(exchange.delivery & ~kTag);
    }
    if (std::string reason = r_.crashes.set_aside(batch); !reason.empty()) {
      relay::Settled& row = back.rows.front();
      row.fate = relay::Fate::failed;
      row.kills = true;
      row.error = std::move(reason);
      row.event = batch.front().message.headers.text("outbox.eventId");
    } else {
      const auto gives_way = [this] { return r_.stopped || (held_ && held_->has_rows()); };
      const bool admitted = co_await r_.crashes.admit(batch, gives_way);
      if (admitted) co_await r_.crashes.begin(batch);
      if (admitted && !r_.stopped && work_.leased()) co_return;
      co_await r_.crashes.withdraw(std::move(deliveries));
    }
    batch.clear();
    if (r_.driver) r_.step(std::move(back));
  }

  RelayState<typename Work::Machine> r_;
  Work work_;
  std::unique_ptr<Alarm> rows_;  // rung when poll() can find rows
  PeriodicTask sample_;
  PeriodicTask watch_;
  std::optional<HeldRows> held_;  // only when Work reads a log
  bool troubled_ = false;
};

}  // namespace drom::outbox
