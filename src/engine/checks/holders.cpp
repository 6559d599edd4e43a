#include "engine/checks/checks.hpp"
#include "engine/run/held_messages.hpp"
#include "spi/delivery_semantics.hpp"

namespace drom {
namespace {

constexpr const char* kTimeLimit = "add `completionTimeout: 1m`";

// What a crash would lose of the messages that a source keeps, and the cure.
std::optional<Error> crash_risk(const HolderFacts& step, const BuiltRoute& route) {
  if (std::optional<Error> obstacle = HeldMessages::obstacle(step, *route.consumer)) {
    obstacle->what = route.uri + " " + obstacle->what;
    return obstacle;
  }
  if (step.upstream.stores_keys)
    return Error(ErrorKind::config,
                 "the inbox around it would skip their messages when they come again",
                 "move idempotentConsumer into the steps of the group");
  const size_t window = route.consumer->traits().unsettled_max;
  if (step.timed || (step.one_group && step.size > 0 && step.size <= window)) return std::nullopt;
  return Error(ErrorKind::config,
               route.uri + " can wait for at most " + std::to_string(window) +
                   " messages, and the groups do not end by time",
               kTimeLimit);
}

// The messages of a timer or a query can be made again, and those of a sender cannot.
bool has_senders(const RouteGraph::Route& route) {
  const std::optional<DeliverySemantics> semantics = route.endpoint->traits().semantics;
  return semantics && semantics->source != DeliverySemantics::Source::redelivers;
}

bool stores_open_groups(const RouteGraph::Route& route) {
  // The planner makes no other policy.
  const auto* const policy = static_cast<const RoutePolicy*>(route.errors);
  return policy && policy->stores(incomplete_group_error());
}

}  // namespace

void check_holders(std::span<const BuiltRoute> routes, BuildContext& context, Diagnostics& out) {
  const RouteGraph& graph = RouteGraph::of(context);
  for (const BuiltRoute& route : routes) {
    if (!route.consumer) continue;
    const RouteGraph::Route& node = graph.routes().at(route.runner->id());
    for (const HolderFacts& step : Holders::of(context).held_for(node.id, false).steps) {
      const std::string cure = step.cure.empty() ? "" : std::string(step.cure) + ", or ";
      if (has_senders(node) && step.drops_at_stop &&
          !stores_open_groups(graph.routes().at(step.route)))
        out.error(
            "E0515", step.where,
            "each stop would lose the open groups, because they do not end by time",
            std::string(kTimeLimit) + ", " + cure +
                "give the route a dead letter channel; `forceCompletionOnStop: false` accepts the loss");
      if (!node.keeps_messages || step.may_acknowledge) continue;
      if (const std::optional<Error> risk = crash_risk(step, route))
        out.error(
            "E0514", step.where,
            "a crash would lose the messages that wait in this " + step.name + ", because " +
                risk->what,
            (risk->hint.empty() ? "" : risk->hint + ", ") + cure +
                "read the messages from a broker; `whenSourceIsFull: acknowledge` accepts the loss");
    }
  }
}

}  // namespace drom
