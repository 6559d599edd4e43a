#include "eip/steps/transacted/batch_rules.hpp"

#include <algorithm>

#include "eip/statement_order.hpp"
#include "spi/load/send_targets.hpp"

namespace drom {

BatchRules BatchRules::of(size_t size, size_t first_call, BuildContext& context) {
  bool defers = false, computes = false, stores = false;
  for (const RouteGraph::Call& call : RouteGraph::of(context).calls().subspan(first_call)) {
    defers |= !call.deferred.empty();
    computes |= call.kind == RouteGraph::Call::Kind::computed;
    stores |= call.producer && !call.producer->data_source().empty();
  }
  // A send after the commit can fail, and the next message of its key must not have committed then.
  const bool sends_later =
      computes || (defers && !(stores && SendTargets::of(context).keeps_sends()));
  return {.size = size, .sends = defers || computes, .distinct_keys = sends_later};
}

size_t BatchRules::count(std::span<const Exchange> next, size_t most,
                         const std::set<std::string>& failed_keys) const {
  next = next.first(std::min(most, next.size()));
  if (distinct_keys) next = next.first(count_distinct_keys(next, Keyless::meets_none));
  // A stream could not be read again after a rollback.
  const auto alone = std::ranges::find_if(next, [&](const Exchange& one) {
    return one.message.stream || failed_keys.contains(one.ordered_by());
  });
  return std::max<size_t>(static_cast<size_t>(alone - next.begin()), 1);
}

}  // namespace drom
