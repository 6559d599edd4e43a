// One attempt to take copies of several messages through some steps, in one transaction. It commits only
// if all reach the end. No error handler acts meanwhile: a message that would need one becomes the
// suspect, and nothing of the attempt stays. Event loop thread only.
#pragma once

#include "drom/rt/unit_of_work.hpp"
#include "eip/batch/batch_plan.hpp"
#include "rt/route_units.hpp"

namespace drom {

// An attachment: a failure that the error handlers are to see when it is the turn of its message.
struct WaitingFailure {
  // For the block. False unless the exchange now has the outcome `of_block`.
  static bool restore(Exchange& exchange);

  Step* step = nullptr;  // that has failed; null for a block
  std::optional<Exchange> before = {};
  // How the block has ended, if the commit can stand. The message takes its steps again alone, so that
  // the handlers around the block act as usual, and the block takes this in place of running.
  std::optional<Exchange> of_block = {};
};

class SharedAttempt final : public ErrorPolicy {
 public:
  struct Transaction {
    RouteUnits& units;
    Isolation isolation = Isolation::server_default;
    bool only_sql = true;
    Probe* probe = nullptr;  // of the block
  };

  explicit SharedAttempt(const BatchPlan& plan) : plan_(plan) {}

  // Afterwards either suspect() is set, or the copies count.
  async<> run(Batch& copies, const Scope& scope);
  std::optional<size_t> suspect() const { return suspect_; }
  bool met_deadlock() const { return met_deadlock_; }
  bool committed() const { return unit_.committed(); }  // for certain
  bool refused() const { return refused_; }             // by the database, for all messages
  // Null unless this member has failed although the commit can stand.
  std::shared_ptr<WaitingFailure> outcome_of(size_t member) const {
    return outcomes_.empty() ? nullptr : outcomes_[member];
  }

  // For the block, which can be entered several times.
  void refuse() {
    refused_ = true;
    suspect_ = 0;
  }
  async<> run_in_transaction(AsyncProcessor& steps, Batch& batch, const Scope& scope,
                             const Transaction& transaction);

  // True where a step must not show anything yet, because the commit has not happened.
  bool holds_output() const { return entry_ || !plan_.block; }
  // Runs `action` when the attempt counts for this exchange.
  void on_success(const Exchange& exchange, std::function<void()> action);

  bool redelivers() const override { return false; }
  async<> handle(Exchange& exchange, const Exchange* before, Step& step, Scope& scope) override;

 private:
  void blame(size_t member) { suspect_ = std::min(suspect_.value_or(member), member); }
  void blame_failure(const Batch& batch);
  async<> run_stores(Batch& copies, Scope& scope);
  async<> end(Batch& members);

  const BatchPlan& plan_;
  UnitPlan unit_plan_;
  UnitOfWork unit_;
  std::optional<RouteUnits::Entry> entry_;  // set when the transaction is entered
  Probe* probe_ = nullptr;
  Batch at_block_end_;  // by member, if steps follow; stopped where it has not passed the block
  std::vector<std::shared_ptr<WaitingFailure>> outcomes_;
  std::vector<std::pair<size_t, std::function<void()>>> on_success_;
  std::optional<size_t> suspect_;
  bool refused_ = false;
  bool met_deadlock_ = false;
  bool ended_ = false;
};

}  // namespace drom
