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
  if (const NamedSource* const named = interface_of<NamedSource>(*route.endpoint))
    return {named->stable_name(), named->has_subscriber()};
  const bool in_process = route.component && route.component->in_process != InProcess::no;
  return {.name = route.uri, .is_internal = route.is_inline || in_process};
}

// The outside sources that lead to `route`, those with a subscriber first. With `computed`, every
// route that computes a target counts as a caller.
std::vector<RouteOrigin> outside_sources(const RouteGraph& graph, const RouteGraph::Route& route,
                                         bool computed) {
  std::vector<const RouteGraph::Route*> found = {&route};
  std::vector<RouteOrigin> out;
  for (size_t i = 0; i < found.size(); ++i) {
    if (RouteOrigin origin = origin_of(*found[i]); !origin.is_internal) {
      if (i > 0) out.push_back(std::move(origin));
      continue;
    }
    for (const auto& [id, caller] : graph.routes()) {
      if (!caller.endpoint || std::ranges::count(found, &caller) > 0) continue;
      if (graph.sends_to(caller.calls, *found[i]) || (computed && caller.computes_targets))
        found.push_back(&caller);
    }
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
  call.in_unit = context.in_unit();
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
  for (bool changed = true; std::exchange(changed, false);) {
    for (auto& [id, route] : routes_) {
      const Downstream before = route.downstream;
      for (size_t i = route.body; i < route.calls.end; ++i) {
        const Call& call = calls_[i];
        if (call.kind != Call::Kind::written && call.kind != Call::Kind::computed) continue;
        for (const Route* const called : consumers(call.source))
          if (called->is_inline) route.downstream = route.downstream | called->downstream;
      }
      changed = changed || route.downstream != before;
    }
  }
}

std::span<const RouteGraph::Route* const> RouteGraph::consumers(std::string_view source) const {
  const auto found = consumers_.find(source);
  if (found == consumers_.end()) return {};
  return found->second;
}

bool RouteGraph::sends_to(Range range, const Route& target) const {
  return std::ranges::any_of(
      calls().subspan(range.begin, range.end - range.begin),
      [&](const Call& call) { return call.is_fixed() && call.source == target.source; });
}

std::map<std::string, Upstream> RouteGraph::reach(const std::string& route, bool computed) const {
  std::map<std::string, Upstream> out = {{route, {}}};
  if (!routes_.contains(route)) return out;
  std::vector<std::string> open = {route};
  while (!open.empty()) {
    const Route& caller = routes_.at(open.back());
    const Upstream upstream = out[open.back()] | caller.upstream;
    open.pop_back();
    for (const auto& [id, called] : routes_) {
      if (!called.is_inline) continue;
      const bool may = caller.computes_targets && (computed || !named_.contains(called.source));
      if ((may || sends_to(caller.calls, called)) && out.emplace(id, upstream).second)
        open.push_back(id);
    }
  }
  return out;
}

std::vector<std::string> RouteGraph::origin_names(const std::string& route) const {
  const Route& own = routes_.at(route);
  const std::string own_name = origin_of(own).name;
  std::vector<std::string> out;
  for (const bool computed : {false, true}) {
    for (const RouteOrigin& source : outside_sources(*this, own, computed)) {
      std::string name = source.name + ">" + own_name;
      if (std::ranges::count(out, name) == 0) out.push_back(std::move(name));
    }
  }
  out.push_back(own_name);
  return out;
}

}  // namespace drom
