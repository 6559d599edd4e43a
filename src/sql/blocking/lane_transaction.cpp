#include "sql/blocking/lane_core.hpp"

namespace drom::sql {
namespace {

// Takes a session at its first statement. Destroyed unfinished, or cancelled in a statement, it
// leaves the rollback to the lane.
class LaneTransaction final : public DriverTransaction {
 public:
  LaneTransaction(std::shared_ptr<LaneCore> core, Caller caller, Isolation level)
      : DriverTransaction(*core->real_clock),
        core_(std::move(core)),
        caller_(std::move(caller)),
        isolation_(level) {}
  ~LaneTransaction() override {
    // The lane runs jobs in order, so the worker can be lent at once. A closed pool closes the
    // session, which is faster.
    if (lease_ && core_->opened) lease_->lane.push([&worker = *lease_] { make_idle(worker); });
  }

 private:
  async<Result<std::vector<Rows>>> send(std::vector<Command> commands,
                                        Cancellation* cancellation) override {
    const std::shared_ptr<LaneCore> core = core_;
    const bool begin = !lease_;
    if (begin) {
      Result<LaneLease> lease =
          co_await acquire(core, caller_, Pool::Use::transaction, cancellation);
      if (!lease) co_return lease.error();
      lease_ = std::move(*lease);
    }
    LaneTrip trip(std::move(commands), begin, false);
    trip.isolation = isolation_;
    Result<std::vector<Rows>> rows =
        co_await perform(*core, *lease_, std::move(trip), cancellation);
    if (!rows) end_rollback();  // run_trip() has already rolled back
    co_return rows;
  }

  async<Result<void>> send_commit() override {
    const std::shared_ptr<LaneCore> core = core_;
    if (!lease_) co_return Result<void>();
    const LaneTrip trip({}, false, true);
    LaneWorker& worker = *lease_;
    const auto work = [&worker, &trip] { return run_trip(worker, trip); };
    const ServerFinder::Waiting watched(core->servers);
    const Result<std::vector<Rows>> done = co_await worker.lane.call(work);
    lease_.give_back();
    if (!done) co_return done.error();
    co_return Result<void>();
  }

  async<> send_rollback() override {
    const std::shared_ptr<LaneCore> core = core_;
    if (!lease_) co_return;
    LaneWorker& worker = *lease_;
    const auto work = [&worker] { make_idle(worker); };
    const ServerFinder::Waiting watched(core->servers);
    co_await worker.lane.call(work);
    end_rollback();
  }

  void end_rollback() {
    const LaneWorker& worker = *lease_;
    constexpr const char* kLeftRows =
        "a rollback has left rows in a table without transactions, such as one of MyISAM, so a "
        "redelivery or a batch writes them again (use InnoDB, or remove `batch`)";
    if (worker.connection && std::exchange(worker.connection->has_left_rows, false) &&
        core_->remarks.insert(kLeftRows).second)
      core_->warn(kLeftRows);
    lease_.give_back();
  }

  std::shared_ptr<LaneCore> core_;
  Caller caller_;
  Isolation isolation_;
  LaneLease lease_;
};

}  // namespace

std::unique_ptr<Transaction> make_lane_transaction(std::shared_ptr<LaneCore> core, Caller caller,
                                                   Isolation level) {
  return std::make_unique<LaneTransaction>(std::move(core), std::move(caller), level);
}

}  // namespace drom::sql
