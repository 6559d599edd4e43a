#include "engine/around/hook.hpp"

#include "base/answer.hpp"
#include "spi/attachments/recall.hpp"
#include "spi/trace_context.hpp"

namespace drom {

bool Hook::holds(Exchange& exchange, const Scope& scope) const {
  if (!when) return true;
  Result<bool> matched = when->matches(exchange, scope.eval());
  if (matched) return *matched;
  if (!exchange.failed()) {
    exchange.fail(std::move(matched.error()));
    exchange.error->where = route + "/onWhen";
  }
  return false;
}

async<> Hook::run(Batch& batch, Scope& scope) {
  Scope inner = scope;
  for (Exchange& exchange : batch) exchange.properties.set(mark, true);
  co_await steps->run(batch, inner);
  for (Exchange& exchange : batch) exchange.properties.erase(mark);
}

async<> Hook::run_regardless(Exchange& exchange, Scope& scope) {
  const Flow flow = std::exchange(exchange.flow, Flow::running);
  const bool handled = std::exchange(exchange.handled, false);
  const bool exhausted = std::exchange(exchange.error_exhausted, false);
  std::unique_ptr<Error> error = std::move(exchange.error);
  if (error) exchange.caught = std::make_unique<Error>(*error);
  co_await Recall::run_despite(*this, exchange, scope);
  if (flow == Flow::running || (exchange.failed() && !error)) co_return;
  if (exchange.failed() && !exchange.error_exhausted)
    log_about(exchange, scope.log)
        ->warn(route,
               "also failed at " + exchange.error->where + ": " + with_answer(*exchange.error));
  exchange.error = std::move(error);
  exchange.flow = flow;
  exchange.handled = handled;
  exchange.error_exhausted = exhausted;
}

}  // namespace drom
