#include "spi/route_graph.hpp"

#include <algorithm>
#include <utility>

#include "spi/capabilities.hpp"

namespace drom {
namespace {

struct RouteOrigin {
  std::string name;
  bool has_subscriber = false;
  bool is_internal = false;  // routes of this process can send to it
};

RouteOrigin origin_of(const RouteGraph::Route& route) {
  if (const EndpointTraits traits = route.endpoint->traits(); !traits.stable_name.empty())
    return {traits.stable_name, traits.has_subscriber};
  const bool in_process = route.component && route.component->in_process != InProcess::no;
  return {.name = route.uri, .is_internal = route.is_inline || in_process};
}

// The outside sources that lead to `route`, those with a subscriber first. With `computed`, every
// route that computes a target counts as a caller.
std::vector<RouteOrigin> outside_sources(const RouteGraph& graph, const RouteGraph::Route& route,
                                         bool computed) {
  std::vector<const RouteGraph::Route*> found = {&route};
  std::set<const RouteGraph::Route*> seen = {&route};
  const auto add = [&](const RouteGraph::Route* caller) {
    if (caller->endpoint && seen.insert(caller).second) found.push_back(caller);
  };
  std::vector<RouteOrigin> out;
  for (size_t i = 0; i < found.size(); ++i) {  // NOLINT(modernize-loop-convert): it grows
    if (RouteOrigin origin = origin_of(*found[i]); !origin.is_internal) {
      if (i > 0) out.push_back(std::move(origin));
      continue;
    }
    for (const size_t call : graph.calls_to(found[i]->source))
      if (graph.calls()[call].is_fixed()) add(graph.calls()[call].caller);
    if (std::exchange(computed, false)) std::ranges::for_each(graph.computing(), add);
  }
  std::ranges::sort(out, {}, [](const RouteOrigin& one) {
    return std::pair(!one.has_subscriber, std::string_view(one.name));
  });
  return out;
}

}  // namespace

RouteGraph& RouteGraph::of(BuildContext& context) {
  return context.shared<RouteGraph>(std::make_shared<RouteGraph>);
}

RouteGraph::Route& RouteGraph::current(BuildContext& context) {
  const std::string id(context.route_id());
  const auto [entry, is_new] = of(context).routes_.try_emplace(id);
  if (is_new) entry->second.id = id;
  return entry->second;
}

void RouteGraph::add_call(BuildContext& context, Call call) {
  RouteGraph& graph = of(context);
  Route& route = current(context);
  if (call.is_fixed()) graph.named_.insert(call.source);
  if (call.kind == Call::Kind::computed) route.computes_targets = true;
  // Endpoints that are made for single messages would let the list grow without a limit.
  if (context.route_id().empty()) return;
  call.caller = &route;
  call.position = route.position;
  call.step = route.step;
  call.in_unit = context.in_unit();
  call.stores_keys = route.upstream.stores_keys;
  graph.calls_.push_back(std::move(call));
  route.calls.end = graph.next_call();
}

RouteGraph::Call* RouteGraph::last_call(BuildContext& context) {
  const Range own = current(context).calls;
  return own.begin < own.end ? &of(context).calls_[own.end - 1] : nullptr;
}

RouteGraph::Route& RouteGraph::add_route(Route route) {
  route.calls = {next_call(), next_call()};
  Route& out = routes_[route.id];
  out = std::move(route);
  if (!out.endpoint) return out;
  out.source = out.endpoint->source();
  out.uri = out.endpoint->uri();
  consumers_[out.source].push_back(&out);
  return out;
}

void RouteGraph::begin_body(Route& route) const {
  route.body = next_call();
  route.downstream = {};
}

void RouteGraph::finish() {
  for (size_t i = 0; i < calls_.size(); ++i) calls_to_[calls_[i].source].push_back(i);
  for (const auto& [id, route] : routes_) {
    if (route.computes_targets) computing_.push_back(&route);
    if (route.is_inline) inline_.push_back(&route);
  }
  const Bits facts = pass_to_callers(
      [](const Route& route) {
        return (route.downstream.opens_unit ? 1U : 0U) |
               (route.downstream.splits_stream ? 2U : 0U) |
               (route.downstream.shares_unit ? 4U : 0U);
      },
      [this](size_t i, const Route& called) {
        const Call& call = calls_[i];
        return called.is_inline && i >= call.caller->body &&
               (call.kind == Call::Kind::written || call.kind == Call::Kind::computed);
      });
  for (auto& [id, route] : routes_)
    route.downstream = {(facts.at(&route) & 1U) != 0, (facts.at(&route) & 2U) != 0,
                        (facts.at(&route) & 4U) != 0};
}

RouteGraph::Bits RouteGraph::pass_to_callers(
    const std::function<unsigned(const Route&)>& own,
    const std::function<bool(size_t call, const Route& called)>& pass) const {
  Bits out;
  std::vector<const Route*> open;
  for (const auto& [id, route] : routes_) {
    out[&route] = own(route);
    if (route.endpoint) open.push_back(&route);
  }
  // The calls to a source are visited once for each new bit, however many routes consume it.
  std::map<std::string_view, unsigned> passed;
  while (!open.empty()) {
    const Route& called = *open.back();
    open.pop_back();
    const unsigned bits = out[&called] & ~passed[called.source];
    if (bits == 0) continue;
    passed[called.source] |= bits;
    for (const size_t call : calls_to(called.source)) {
      const Route* const caller = calls_[call].caller;
      if ((bits & ~out[caller]) == 0 || !pass(call, called)) continue;
      out[caller] |= bits;
      if (caller->endpoint) open.push_back(caller);
    }
  }
  return out;
}

std::span<const RouteGraph::Route* const> RouteGraph::consumers(std::string_view source) const {
  const auto found = consumers_.find(source);
  if (found == consumers_.end()) return {};
  return found->second;
}

std::span<const size_t> RouteGraph::calls_to(std::string_view source) const {
  const auto found = calls_to_.find(source);
  if (found == calls_to_.end()) return {};
  return found->second;
}

std::map<std::string, Upstream> RouteGraph::reach(const std::string& route, bool computed) const {
  return reach(route, computed, inline_, true);
}

std::map<std::string, Upstream> RouteGraph::reach(const std::string& route, bool computed,
                                                  std::span<const Route* const> candidates,
                                                  bool taps) const {
  std::map<std::string, Upstream> out = {{route, {}}};
  if (!routes_.contains(route)) return out;
  std::vector<std::string> open = {route};
  bool guessed = false;  // all computed calls reach the same routes
  while (!open.empty()) {
    const Route& caller = routes_.at(open.back());
    const Upstream upstream = out[open.back()] | caller.upstream;
    open.pop_back();
    std::map<std::string_view, bool> ids;  // with Call::stores_keys
    for (size_t i = caller.calls.begin; i < caller.calls.end; ++i)
      for (const Route* const called : consumers(calls_[i].source))
        if (called->is_inline && calls_[i].is_fixed() && (taps || !calls_[i].tapped))
          ids[called->id] |= calls_[i].stores_keys;
    if (caller.computes_targets && !std::exchange(guessed, true))
      for (const Route* const called : candidates)
        if (computed || !named_.contains(called->source)) ids[called->id];
    for (const auto& [id, stores_keys] : ids)
      if (out.emplace(id, upstream | Upstream{.stores_keys = stores_keys}).second)
        open.emplace_back(id);
  }
  return out;
}

std::vector<std::string> RouteGraph::origin_names(const std::string& route) const {
  const Route& own = routes_.at(route);
  const std::string own_name = origin_of(own).name;
  std::vector<std::string> out;
  std::set<std::string> seen;
  for (const bool computed : {false, true}) {
    for (const RouteOrigin& source : outside_sources(*this, own, computed)) {
      std::string name = source.name + ">" + own_name;
      if (seen.insert(name).second) out.push_back(std::move(name));
    }
  }
  out.push_back(own_name);
  return out;
}

}  // namespace drom
