#include "eip/batch/shared_attempt.hpp"

#include <algorithm>
#include <boost/asio/this_coro.hpp>

#include "eip/send/deferred_send.hpp"
#include "eip/statement_order.hpp"
#include "spi/attachments/batched.hpp"
#include "spi/batch_cut.hpp"
#include "spi/trace/probe.hpp"
#include "sql/failed_command.hpp"

namespace drom {
namespace {

// Puts a unit of work on all exchanges and takes it off again, also when the coroutine is cancelled.
class InUnit {
 public:
  InUnit(Batch& batch, UnitOfWork& unit) : batch_(batch) {
    for (Exchange& exchange : batch_) exchange.unit = &unit;
  }
  ~InUnit() {
    for (Exchange& exchange : batch_) exchange.unit = nullptr;
  }
  InUnit(const InUnit&) = delete;
  InUnit& operator=(const InUnit&) = delete;

 private:
  Batch& batch_;
};

size_t member_of(const Exchange& exchange, size_t otherwise = 0) {
  const auto member = attached<BatchMember>(exchange);
  return member ? member->index : otherwise;
}

}  // namespace

bool WaitingFailure::restore(Exchange& exchange) {
  const auto outcome = attached<WaitingFailure>(exchange);
  if (!outcome || !outcome->of_block) return false;
  Exchange failed = *std::exchange(outcome->of_block, std::nullopt);
  detach<WaitingFailure>(exchange);
  exchange.message = std::move(failed.message);
  exchange.properties = std::move(failed.properties);
  exchange.variables = std::move(failed.variables);
  exchange.sent_to = failed.sent_to;
  exchange.fail(std::move(*failed.error));
  return true;
}

async<> SharedAttempt::run(Batch& copies, const Scope& scope) {
  for (size_t i = 0; i < copies.size(); ++i)
    attach(copies[i], std::make_shared<BatchMember>(BatchMember{i}));
  if (plan_.block && !plan_.block_alone) {
    at_block_end_.resize(copies.size());
    std::ranges::for_each(at_block_end_, &Exchange::stop);
  }
  Scope inner = scope;
  inner.attempt = this;
  if (scope.errors) inner.errors = this;
  if (plan_.stores > 0) {
    co_await run_stores(copies, inner);
  } else {
    co_await run_some_steps(plan_.attempted(), copies, inner);
  }
  if (!ended_) {
    blame_failure(copies);
    co_await end(at_block_end_);
    if (suspect_ && entry_) {  // the spans of the block have ended, so the rollback gets its own
      OpenSpans spans(probe_, copies, scope.clock);
      for (Exchange& exchange : copies) note_rollback(probe_, exchange);
      spans.end();
    }
  }
  if (suspect_) co_return;
  std::ranges::for_each(copies, detach<BatchMember>);
  for (const auto& [member, action] : on_success_)
    if (!outcome_of(member)) action();
}

async<> SharedAttempt::run_stores(Batch& copies, Scope& scope) {
  const auto loop = co_await boost::asio::this_coro::executor;
  const InUnit guard(copies, unit_);
  unit_plan_.only_sql = plan_.only_sql;
  entry_.emplace(RouteUnits::of(boost::asio::query(loop, boost::asio::execution::context)),
                 copies.front(), unit_plan_);
  if (plan_.stores == 1) co_return co_await run_some_steps(plan_.attempted(), copies, scope);
  const Turns turns{.queues = plan_.queues_stores};
  co_await run_in_turns(plan_.attempted(), turns, copies, scope);
}

async<> SharedAttempt::run_in_transaction(AsyncProcessor& steps, Batch& batch, const Scope& scope,
                                          const Transaction& transaction) {
  if (suspect_) {
    std::ranges::for_each(batch, &Exchange::stop);
    co_return;
  }
  const InUnit guard(batch, unit_);
  if (!entry_) {
    probe_ = transaction.probe;
    unit_plan_.only_sql = transaction.only_sql && plan_.only_sql;
    unit_.isolation = transaction.isolation;
    unit_.batch_max = plan_.block->block.size;
    entry_.emplace(transaction.units, batch.front(), unit_plan_);
  }
  Scope inner = scope;
  inner.errors = nullptr;
  inner.attempt = nullptr;
  co_await steps.run(batch, inner);
  blame_failure(batch);
  if (plan_.block_alone) {
    co_await end(batch);
    for (size_t i = 0; suspect_ && i < batch.size(); ++i) note_rollback(probe_, batch[i]);
  } else if (!suspect_) {
    for (const Exchange& exchange : batch) at_block_end_[member_of(exchange)] = exchange.copy();
  } else {
    std::ranges::for_each(batch, &Exchange::stop);
  }
}

void SharedAttempt::blame_failure(const Batch& batch) {
  if (const size_t bad = sql::first_at_fault(batch); bad < batch.size()) {
    blame(member_of(batch[bad], bad));
    // The SQLSTATE class 40 is "transaction rollback".
    const Error* const error = batch[bad].error.get();
    met_deadlock_ |= error && error->retryable() && error->type.starts_with("40");
  }
  // A rollback that one exchange has asked for must not discard the others.
  if (!suspect_ && unit_.rollback_only()) blame(member_of(batch.front()));
}

async<> SharedAttempt::end(Batch& members) {
  ended_ = true;
  if (suspect_) co_return co_await unit_.rollback();
  const Result<void> committed = co_await unit_.commit();
  if (unit_.committed()) co_await send_deferred(unit_, members);
  // Without a block, each message just runs again, as it does when its own insert gets no answer.
  if (!committed && !(plan_.block && can_be_committed(unit_, committed.error())))
    co_return blame(0);
  for (size_t i = 0; i < members.size(); ++i) {
    Exchange& member = members[i];
    if (!committed && (plan_.block_alone || member.flow != Flow::stopped))
      member.fail(committed.error());
    if (!member.failed()) continue;
    outcomes_.resize(members.size());
    outcomes_[i] = std::make_shared<WaitingFailure>();
    outcomes_[i]->of_block.emplace(member.copy()).fail(*member.error);
  }
}

void SharedAttempt::on_success(const Exchange& exchange, std::function<void()> action) {
  on_success_.emplace_back(member_of(exchange), std::move(action));
}

async<> SharedAttempt::handle(Exchange& exchange, const Exchange*, Step&, Scope&) {
  exchange.error_exhausted = true;
  if (!ended_) blame(member_of(exchange));
  co_return;
}

}  // namespace drom
