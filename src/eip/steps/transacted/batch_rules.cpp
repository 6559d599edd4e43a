#include "eip/steps/transacted/batch_rules.hpp"

#include <unordered_set>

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
  std::unordered_set<std::string_view> keys;
  size_t out = 0;
  for (; out < std::min(most, next.size()); ++out) {
    const Exchange& one = next[out];
    // A stream could not be read again after a rollback.
    if (one.message.stream || failed_keys.contains(one.ordered_by())) break;
    if (distinct_keys && !one.key.empty() && !keys.insert(one.key).second) break;
  }
  return std::max<size_t>(out, 1);
}

}  // namespace drom
