#include "eip/batch/batch_run.hpp"

#include <algorithm>

#include "eip/batch/shared_attempt.hpp"
#include "spi/batch_cut.hpp"
#include "spi/unreadable.hpp"

namespace drom {
namespace {

bool was_held_back(const Exchange& exchange) {
  return exchange.failed() && exchange.error_exhausted &&
         exchange.error->kind == ErrorKind::cancelled && !attached<WaitingFailure>(exchange);
}

// Where a step has cut the batch; its size if it has not. Nothing from there on has had an effect.
size_t cut_of(const Batch& batch) {
  const auto held = std::ranges::find_if(batch, was_held_back);
  const bool clean =
      std::all_of(held, batch.end(), [](const Exchange& one) { return one.failed(); });
  return clean ? static_cast<size_t>(held - batch.begin()) : batch.size();
}

void run_again(Exchange& exchange) {
  if (attached<WaitingFailure>(exchange)) detach<WaitingFailure>(exchange);
  exchange.error = nullptr;
  exchange.error_exhausted = false;
  exchange.flow = Flow::running;
}

}  // namespace

async<> LaterHandling::handle(Exchange& exchange, const Exchange* before, Step& step, Scope&) {
  auto failure = std::make_shared<WaitingFailure>(&step);
  if (before) failure->before = before->copy();
  attach(exchange, std::move(failure));
  exchange.error_exhausted = true;  // so that no later step reports it again
  co_return;
}

bool is_unreadable(const Exchange& exchange, const Scope& scope) {
  return exchange.failed() && scope.errors && attached<Unreadable>(exchange);
}

async<> handle_unreadable(Exchange& exchange, Scope& scope) {
  Step none;  // without a copy from before, no step is repeated
  co_await scope.errors->handle(exchange, nullptr, none, scope);
}

BatchRun::BatchRun(const BatchPlan& plan, Of of, Scope& scope)
    : plan_(plan),
      scope_(scope),
      later_(scope),
      order_({.size_max = plan.block ? plan.block->block.size : SIZE_MAX / 8,
              .keyed = of == Of::messages,
              .distinct_keys = plan.distinct_keys}) {
  DROM_ASSERT(plan.shares());
}

async<> BatchRun::run_ahead(Batch& batch) {
  if (!plan_.several_functions)
    co_return co_await run_some_steps(plan_.ahead(), batch, later_.scope);
  Batch one(1);
  for (Exchange& exchange : batch) {
    if (!exchange.running()) continue;
    one.front() = std::move(exchange);
    co_await run_some_steps(plan_.ahead(), one, later_.scope);
    exchange = std::move(one.front());
  }
}

async<> BatchRun::finish(Batch& batch) {
  for (std::span<Exchange> rest(batch); !rest.empty();) {
    const size_t ended = co_await next(rest);
    rest = rest.subspan(ended);
  }
}

async<size_t> BatchRun::next(std::span<Exchange> rest) {
  // A stream could not be read again after a rollback.
  const bool copies = !plan_.attempted().empty();
  if (plan_.block) {
    BatchPace& pace = plan_.block->block.pace;
    pace.review(scope_.clock.steady());
    rest = rest.first(std::min(rest.size(), pace.limit()));
  }
  const BatchOrder::Turn turn = order_.next(rest, [copies](const Exchange& one) {
    return one.failed() || (copies && one.message.stream);
  });
  if (turn.kind == BatchOrder::Turn::Kind::together)
    co_return co_await run_together(rest.first(turn.count));
  Exchange& exchange = rest.front();
  if (turn.kind == BatchOrder::Turn::Kind::released) {
    hold_back(exchange);
  } else if (!exchange.failed()) {
    if (exchange.running()) co_await run_alone(exchange, plan_.attempt_begin);
    order_.ended(1, !exchange.failed() && !exchange.handled);
    if (exchange.failed()) order_.stays_failed(exchange.sequence);
  } else {
    co_await end(exchange);
  }
  co_return 1;
}

async<> BatchRun::run_alone(Exchange& exchange, size_t first_step) {
  Batch one;
  one.push_back(std::move(exchange));
  co_await run_some_steps(plan_.steps.subspan(first_step), one, scope_);
  exchange = std::move(one.front());
}

// For an exchange that has failed, when all before it have ended.
async<> BatchRun::end(Exchange& exchange) {
  auto failure = attached<WaitingFailure>(exchange);
  if (failure && !failure->step)
    failure = nullptr;  // a redelivery of the block has brought it back
  const auto at = static_cast<size_t>(failure ? failure->step - plan_.steps.data() : 0);
  if (failure && at <= plan_.effect && order_.is_behind_failure(exchange.sequence))
    co_return hold_back(exchange);
  if (failure) {
    detach<WaitingFailure>(exchange);
    exchange.error_exhausted = false;
    scope_.step = failure->step->id;
    co_await scope_.errors->handle(exchange, failure->before ? &*failure->before : nullptr,
                                   *failure->step, scope_);
    co_await run_alone(exchange, at + 1);
  } else if (is_unreadable(exchange, scope_)) {
    co_await handle_unreadable(exchange, scope_);
    co_await run_alone(exchange, 0);
  }
  if (exchange.failed()) order_.stays_failed(exchange.sequence);
}

async<size_t> BatchRun::run_together(std::span<Exchange> some) {
  if (plan_.attempt_begin == plan_.steps.size()) co_return some.size();
  const bool copies = !plan_.attempted().empty();
  Batch work;
  std::vector<size_t> positions;  // of `work` in `some`
  work.reserve(some.size());
  positions.reserve(some.size() + 1);
  for (size_t i = 0; i < some.size(); ++i) {
    if (!some[i].running()) continue;
    positions.push_back(i);
    work.push_back(copies ? some[i].copy() : std::move(some[i]));
  }
  positions.push_back(some.size());
  SharedAttempt attempt(plan_);
  const SteadyTime began = scope_.clock.steady();
  if (copies && !work.empty()) co_await attempt.run(work, scope_);
  if (plan_.block && attempt.met_deadlock()) {
    const SteadyTime now = scope_.clock.steady();
    plan_.block->block.pace.deadlocked(some.size(), now - began, now);
  }
  if (attempt.suspect()) {
    attempt.refused() ? order_.cannot_share() : order_.rolled_back(positions[*attempt.suspect()]);
    co_return 0;
  }
  for (size_t i = 0; i < work.size(); ++i)
    if (attempt.outcome_of(i)) work[i].stop();
  if (!plan_.behind().empty()) co_await run_some_steps(plan_.behind(), work, later_.scope);
  const size_t cut = cut_of(work);
  for (size_t i = cut; !copies && i < work.size(); ++i)
    run_again(some[positions[i]] = std::move(work[i]));
  for (size_t i = 0; i < cut; ++i) {
    Exchange& exchange = some[positions[i]];
    std::shared_ptr<WaitingFailure> outcome = attempt.outcome_of(i);
    if (!outcome) {
      exchange = std::move(work[i]);
    } else if (!attempt.committed() && order_.is_behind_failure(exchange.sequence)) {
      hold_back(exchange);
    } else {
      attach(exchange, std::move(outcome));
      co_await run_alone(exchange, plan_.attempt_begin);
    }
    if (exchange.failed()) co_await end(exchange);
  }
  order_.ended(positions[cut], cut == work.size());
  co_return positions[cut];
}

}  // namespace drom
