#include "engine/run/block_handler.hpp"

#include <algorithm>
#include <set>

#include "model/error_place.hpp"
#include "spi/trace/probe.hpp"

namespace drom {
namespace {

class BlockHandler final : public AsyncProcessor {
 public:
  BlockHandler(Step block, std::unique_ptr<RoutePolicy> policy)
      : block_(std::move(block)), policy_(std::move(policy)) {}

  bool takes_batches() const override { return block_.waiting->takes_batches(); }
  size_t batch_wanted() const override { return block_.waiting->batch_wanted(); }
  // The dead letter needs the whole body after the block has read it.
  bool takes_streams() const override { return !policy_->dead_letter && block_.takes_streams(); }

  async<> run(Batch& batch, Scope& scope) override {
    if (batch.size() == 1 || takes_batches()) co_return co_await run_together(batch, scope);
    // The next message must not overtake one that is repeated.
    for (Exchange& exchange : batch) co_await run_one(*this, exchange, scope);
  }

 private:
  // A block with `batch` asks for the recovery of a message before it goes on with the next.
  struct EarlyRecovery final : ErrorPolicy {
    EarlyRecovery(BlockHandler& own, Scope& of_route) : handler(own), outer(of_route) {}
    bool redelivers() const override { return true; }
    async<> handle(Exchange& exchange, const Exchange* before, Step&, Scope&) override {
      done.insert(&exchange);
      Exchange copy = before->copy();
      co_await handler.recover(exchange, copy, outer);
    }

    BlockHandler& handler;
    Scope& outer;
    std::set<const Exchange*> done;
  };

  async<> run_together(Batch& batch, Scope& scope) {
    if (std::ranges::any_of(batch, [](const Exchange& one) { return one.unit != nullptr; })) {
      if (!std::exchange(warned_, true))
        scope.log.warn(scope.route, "the redeliveryPolicy and deadLetterUri of " + block_.id +
                                        " do not act inside the transaction of its caller, which "
                                        "gets the errors");
      co_return co_await run_observed(block_, batch, scope);
    }
    Batch before;
    for (const Exchange& exchange : batch) before.push_back(exchange.copy());
    EarlyRecovery early(*this, scope);
    Scope inner = scope;
    if (batch.size() > 1) inner.errors = &early;
    co_await run_observed(block_, batch, inner);
    for (size_t i = 0; i < batch.size(); ++i)
      if (batch[i].failed() && !early.done.contains(&batch[i]) && !batch[i].error_exhausted)
        co_await recover(batch[i], before[i], scope);
  }

  async<> recover(Exchange& exchange, Exchange& before, Scope& scope) {
    place_error(exchange, scope.route, block_.id, ErrorAuthor::engine);
    Scope inner = scope;
    inner.errors = nullptr;
    const RoutePolicy::Tried tried = co_await policy_->redeliver(exchange, &before, block_, inner);
    if (!tried.in_vain) co_return;
    if (policy_->dead_letter) {
      // What the steps have made of the message belongs to the transaction that is undone.
      exchange.message = std::move(before.message);
      co_await policy_->give_up(exchange, nullptr, tried.attempts, inner);
    } else if (scope.errors) {
      co_await scope.errors->handle(exchange, nullptr, block_, scope);
    }
  }

  Step block_;
  std::unique_ptr<RoutePolicy> policy_;
  bool warned_ = false;
};

}  // namespace

Step with_error_handler(Step block, std::unique_ptr<RoutePolicy> policy) {
  Step out;
  out.id = block.id;
  out.where = block.where;
  out.waiting = std::make_unique<BlockHandler>(std::move(block), std::move(policy));
  return out;
}

}  // namespace drom
