#include "spi/load/send_targets.hpp"

#include <algorithm>

#include "spi/capabilities.hpp"
#include "spi/trace/observed_producer.hpp"

namespace drom {
namespace {

const Producer& behind_place(const Producer& producer) {
  const auto* const observed = dynamic_cast<const ObservedProducer*>(&producer);
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): a producer is never a temporary
  return observed ? observed->wrapped() : producer;
}

// A stored message has passed its interceptors.
Producer& behind_interceptors(Producer& producer) {
  Producer* at = &producer;
  while (auto* const intercepted = dynamic_cast<InterceptedProducer*>(at))
    at = &intercepted->wrapped();
  return *at;
}

// What runs in the transactions that one route opens.
struct Transactions {
  std::set<std::string> writes, uses;  // data sources
  std::vector<size_t> calls;
};

Transactions transactions_of(const RouteGraph::Route& route, const RouteGraph& graph) {
  Transactions out;
  std::set<const RouteGraph::Route*> called;
  const auto enter = [&](const RouteGraph::Route& inner) {
    if (!inner.is_inline || !called.insert(&inner).second) return;
    out.writes.insert(inner.writes.begin(), inner.writes.end());
    // Its error handlers act outside of the transaction.
    for (size_t i = inner.body; i < inner.calls.end; ++i) out.calls.push_back(i);
  };
  for (size_t i = route.calls.begin; i < route.calls.end; ++i)
    if (graph.calls()[i].in_unit) out.calls.push_back(i);
  if (!out.calls.empty()) out.writes = route.writes;
  for (size_t next = 0; next < out.calls.size(); ++next) {
    const RouteGraph::Call& call = graph.calls()[out.calls[next]];
    if (call.producer) out.uses.insert(call.producer->data_source());
    if (call.tapped) continue;
    for (const RouteGraph::Route* const inner : graph.consumers(call.source)) enter(*inner);
    if (call.kind == RouteGraph::Call::Kind::listed && call.source.empty())
      for (const auto& [id, inner] : graph.routes()) enter(inner);
  }
  out.uses.insert(out.writes.begin(), out.writes.end());
  return out;
}

}  // namespace

SendTargets& SendTargets::of(BuildContext& context) {
  return context.shared<SendTargets>([] { return std::make_shared<SendTargets>(); });
}

void SendTargets::add(const std::string& name, Producer& producer, const Location& where) {
  places_.emplace(&producer, where);
  producers_.emplace(name, &behind_interceptors(producer));
}

void SendTargets::capture(RouteGraph::Call& call, Diagnostics& diagnostics) {
  if (std::exchange(call.captured, true)) return;
  Producer& own = behind_interceptors(*call.producer);
  Producer*& named = producers_[call.deferred];
  if (captured_.insert(call.deferred).second) named = &own;
  if (&behind_place(*named) == &behind_place(own)) return;
  diagnostics.error("E0508", places_[call.producer],
                    "transactions store their sends to '" + call.deferred +
                        "', and another step sends there with other options",
                    "a stored message knows the name of its endpoint only: give both the same "
                    "options, or send one through an outbox: of its own");
}

void SendTargets::plan(BuildContext& context) {
  if (offers_.empty()) return;
  RouteGraph& graph = RouteGraph::of(context);
  std::set<std::string> needed;
  for (const auto& [name, begin] : offers_)
    if (!begin) needed.insert(name);
  std::vector<Transactions> all;
  for (const auto& [id, route] : graph.routes()) {
    const Transactions& found = all.emplace_back(transactions_of(route, graph));
    for (const std::string& name : found.writes) {
      if (!keeps_sends(name)) continue;
      for (const size_t index : found.calls) {
        const RouteGraph::Call& call = graph.calls()[index];
        if (call.kind == RouteGraph::Call::Kind::computed)
          computing_.emplace(call.caller->id, call.step);
        if (!call.deferred.empty() && !call.producer->traits().stands_in) needed.insert(name);
      }
    }
  }
  // Once a data source has an outbox, its transactions that only read store their sends too.
  for (const Transactions& found : all) {
    if (std::ranges::none_of(found.uses,
                             [&](const std::string& name) { return needed.contains(name); }))
      continue;
    for (const size_t index : found.calls)
      if (!graph.calls()[index].deferred.empty())
        capture(graph.calls()[index], context.diagnostics());
  }
  for (const auto& [name, begin] : offers_)
    if (begin && needed.contains(name)) begin();
}

bool SendTargets::needs_named_target(const Scope& scope) const {
  return computing_.contains({std::string(scope.route), std::string(scope.step)});
}

Producer* SendTargets::find(std::string_view name) const {
  const auto at = producers_.find(name);
  return at == producers_.end() ? nullptr : at->second;
}

void SendTargets::note_expressions(const std::string& name, const std::string& uri,
                                   const std::vector<OptionText>& parameters,
                                   BuildContext& context) {
  std::string& all = expressions_[name];
  const ComponentInfo* const component = context.registry().component_of(uri);
  if (component && component->queues) all.insert(0, kReadsAll);
  if (uri.contains('{')) all += uri;
  for (const OptionText& option : parameters) {
    Diagnostics repeated;  // the validation of the endpoint has reported them
    const std::optional<std::string> text = resolve_placeholders(
        option.text + option.expression.text, context.properties(), option.where, repeated);
    if (text && (option.is_expression || text->contains('{'))) all += " " + *text;
  }
}

std::string_view SendTargets::expressions(std::string_view name) const {
  const auto at = expressions_.find(name);
  return at == expressions_.end() ? std::string_view() : at->second;
}

}  // namespace drom
