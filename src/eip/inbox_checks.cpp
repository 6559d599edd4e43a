#include "eip/inbox_checks.hpp"

#include <algorithm>

namespace drom {

InboxChecks& InboxChecks::of(BuildContext& context) {
  return context.shared<InboxChecks>([] { return std::make_shared<InboxChecks>(); });
}

void InboxChecks::add(Inbox inbox, size_t first_call, BuildContext& context) {
  inbox.in_unit = context.in_unit();
  inbox.calls = {first_call, RouteGraph::of(context).next_call()};
  inboxes_[&RouteGraph::current(context)].push_back(std::move(inbox));
}

void InboxChecks::report(BuildContext& context) {
  if (inboxes_.empty()) return;
  const RouteGraph& graph = RouteGraph::of(context);
  std::set<std::string> named;
  for (const RouteGraph::Call& call : graph.calls())
    if (call.joins) named.insert(call.source);
  std::vector<Visit> visits;
  std::vector<const RouteGraph::Route*> unnamed;  // what a computed URI may lead to
  for (const auto& [id, route] : graph.routes()) {
    // Only a caller tells whether a called route has a transaction.
    if (route.endpoint) visits.push_back({&route, false, nullptr, !route.is_inline});
    if (route.is_inline && !named.contains(route.source)) unnamed.push_back(&route);
  }
  std::set<Visit> seen(visits.begin(), visits.end());
  for (size_t i = 0; i < visits.size(); ++i) {
    const Visit visit = visits[i];
    const std::list<Inbox>& inboxes = inboxes_[visit.route];
    if (visit.has_source && !visit.in_unit) warn_of_eager_keys(visit, context.diagnostics());
    for (size_t at = visit.route->calls.begin; at < visit.route->calls.end; ++at) {
      const RouteGraph::Call& call = graph.calls()[at];
      if (!call.joins) continue;
      const bool in_unit = visit.in_unit || call.in_unit;
      const auto own =
          std::ranges::find_if(inboxes, [at](const Inbox& one) { return one.calls.contains(at); });
      const Inbox* inbox = visit.inbox;
      if (own != inboxes.end() && (visit.in_unit || own->in_unit)) inbox = &*own;
      if (inbox && in_unit && !call.deferred.empty())
        warn_of_send(*inbox, call.deferred, context.diagnostics());
      for (const auto* const called :
           call.source.empty() ? unnamed : graph.consumers(call.source)) {
        const Visit next{called, in_unit, in_unit ? inbox : nullptr, visit.has_source};
        if (called->is_inline && seen.insert(next).second) visits.push_back(next);
      }
    }
  }
}

void InboxChecks::warn_of_eager_keys(const Visit& visit, Diagnostics& diagnostics) {
  for (const Inbox& inbox : inboxes_[visit.route]) {
    if (inbox.in_unit || !inbox.eager_by_default) continue;
    if (!reported_.insert(&inbox).second) continue;
    diagnostics.warning(
        "E0512", inbox.where,
        "outside a transaction the key is stored before the steps run: if the process dies in "
        "between, the redelivery is skipped and the message is lost",
        "put the step inside `transacted`; or write `eager: false` to repeat the steps after a "
        "crash, or `eager: true` to accept the loss");
  }
}

void InboxChecks::warn_of_send(const Inbox& inbox, const std::string& uri,
                               Diagnostics& diagnostics) {
  if (inbox.captures_sends || !reported_.insert(&inbox).second) return;
  diagnostics.warning(
      "E0513", inbox.where,
      "the send to '" + uri +
          "' happens after the key has committed: if it fails or the process dies, the redelivery "
          "is skipped and the send is lost",
      "give data source '" + inbox.data_source +
          "' the option `outbox: sends`, which stores the send in the same transaction");
}

}  // namespace drom
