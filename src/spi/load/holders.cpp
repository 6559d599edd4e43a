#include "spi/load/holders.hpp"
#include "spi/traits.hpp"

#include <algorithm>

namespace drom {
namespace {

constexpr milliseconds kCloseLimit{1000};

}  // namespace

Holders& Holders::of(BuildContext& context) {
  const RouteGraph& graph = RouteGraph::of(context);
  return context.shared<Holders>([&] { return std::make_shared<Holders>(context.shard(), graph); });
}

void Holders::index() const {
  if (indexed_ == steps.size()) return;
  const size_t routes_before = by_route_.size();
  for (; indexed_ < steps.size(); ++indexed_)
    by_route_[steps[indexed_]->facts().route].push_back(indexed_);
  if (by_route_.size() == routes_before) return;
  const RouteGraph::Bits leads = graph_.pass_to_callers(
      [this](const RouteGraph::Route& route) { return by_route_.contains(route.id) ? 1U : 0U; },
      [this](size_t call, const RouteGraph::Route& called) {
        return called.is_inline && graph_.calls()[call].is_fixed();
      });
  leading_.clear();
  for (const auto& [route, bits] : leads)
    if (route->is_inline && bits != 0) leading_.push_back(route);
}

std::span<const size_t> Holders::steps_of(std::string_view route) const {
  index();
  const auto found = by_route_.find(route);
  if (found == by_route_.end()) return {};
  return found->second;
}

std::vector<HolderFacts> Holders::behind(const std::string& route, bool computed) const {
  std::vector<HolderFacts> out;
  if (steps.empty()) return out;
  index();
  std::map<size_t, Upstream> reached;
  for (const auto& [id, upstream] : graph_.reach(route, computed, leading_, false))
    for (const size_t step : steps_of(id)) reached[step] = upstream;
  for (const auto& [step, upstream] : reached) {
    if (steps[step]->facts().durable) continue;
    out.push_back(steps[step]->facts());
    out.back().upstream = out.back().upstream | upstream;
  }
  return out;
}

Holders::Reached Holders::held_for(const std::string& route, bool computed) const {
  if (queues.empty()) return {behind(route, computed)};
  Reached out;
  std::map<std::string, Upstream> seen{{route, {}}};
  const auto enter = [&](const RouteGraph::Call& call, Upstream upstream,
                         std::vector<std::string>& open) {
    if (!call.producer || !call.producer->traits().holds_source) return;
    out.has_queue = true;
    for (const RouteGraph::Route* const reader : graph_.consumers(call.source))
      if (seen.emplace(reader->id, upstream).second) open.push_back(reader->id);
  };
  for (std::vector<std::string> open{route}; !open.empty();) {
    const std::string first = std::move(open.back());
    open.pop_back();
    for (HolderFacts& step : behind(first, computed)) {
      step.upstream = step.upstream | seen[first];
      out.steps.push_back(std::move(step));
    }
    for (const auto& [id, upstream] : graph_.reach(first, computed)) {
      const RouteGraph::Route& one = graph_.routes().at(id);
      out.has_queue |= one.computes_targets;
      const RouteGraph::Range calls =
          one.relays_sends ? RouteGraph::Range{0, graph_.next_call()} : one.calls;
      for (size_t i = calls.begin; i < calls.end; ++i) {
        const RouteGraph::Call& call = graph_.calls()[i];
        if (call.captured == one.relays_sends && !call.tapped)
          enter(call, seen[first] | upstream | one.upstream, open);
      }
    }
  }
  return out;
}

bool Holders::any_behind(RouteGraph::Range calls) const {
  for (const RouteGraph::Call& call : graph_.calls().subspan(calls.begin, calls.end - calls.begin))
    for (const RouteGraph::Route* const route : graph_.consumers(call.source))
      if (call.is_fixed() && route->is_inline && !behind(route->id, false).empty()) return true;
  return false;
}

void Holders::return_stale() {
  for (bool again = true; again;) {
    again = false;
    for (HoldSource* const source : sources) source->keep_order();
    for (Holder* const step : steps) again = step->return_stale() || again;
  }
  changed.ring_all();
}

async<bool> Holders::finish(const HoldSource* source, SteadyTime deadline) {
  // A calling route reaches more routes than the called one.
  std::multimap<size_t, Holder*, std::greater<>> ordered;
  for (Holder* const step : steps)
    ordered.emplace(graph_.reach(step->facts().route, true).size(), step);
  const auto working = [source](const auto& entry) {
    return entry.second->flush(source) || entry.second->busy(source);
  };
  while (works_for(source) || std::ranges::any_of(ordered, working)) {
    if (clock_.steady() >= deadline) co_return false;
    const auto left = std::chrono::ceil<milliseconds>(deadline - clock_.steady());
    const milliseconds wait = deadline == SteadyTime::max() ? milliseconds::max() : left;
    co_await changed.wait(clock_, wait);
  }
  co_return true;
}

void Holders::route_stopped(std::string_view route) {
  for (const size_t step : steps_of(route)) steps[step]->flush(nullptr);
}

async<> Holders::close() {
  for (Holder* const step : steps) step->close();
  co_await timers.wait(kCloseLimit);
}

}  // namespace drom
