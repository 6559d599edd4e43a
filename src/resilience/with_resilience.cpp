#include "drom/resilience/with_resilience.hpp"

#include "drom/rt/body_stream.hpp"
#include "resilience/guarded.hpp"
#include "resilience/policies.hpp"

namespace drom {
namespace {

struct GuardedFunction {
  BuildContext& context;
  std::string policy;
  std::shared_ptr<Pipeline> steps;
  std::unique_ptr<Guarded> guarded;
};

async<> call(std::shared_ptr<GuardedFunction> function, Exchange& exchange) {
  BuildContext& context = function->context;
  if (!function->guarded) {
    Policies& policies = Policies::of(context);
    Result<std::shared_ptr<Policy>> policy = policies.named(function->policy);
    if (!policy) co_return exchange.fail(std::move(policy.error()));
    Guarded::Target target{function->steps, policies.next_id(), "the function"};
    function->guarded = std::make_unique<Guarded>(**policy, std::move(target));
  }
  Result<void> read = co_await read_in(exchange.message);
  if (!read) co_return exchange.fail(std::move(read.error()));
  Scope scope{context.clock(), context.log(), context.rng(),
              context.env(),   "resilience",  "function"};
  co_await function->guarded->call(exchange, scope);
}

}  // namespace

ProcessCoroutine with_resilience(BuildContext& context, std::string policy,
                                 ProcessFunction function) {
  std::vector<Step> steps;
  steps.push_back(make_process_step(std::move(function)));
  steps.back().id = policy;
  const auto state = std::make_shared<GuardedFunction>(GuardedFunction{
      context, std::move(policy), std::make_shared<Pipeline>(std::move(steps)), nullptr});
  return [state](Exchange& exchange) { return call(state, exchange); };
}

}  // namespace drom
