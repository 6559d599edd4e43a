#include "spi/holders.hpp"

#include <algorithm>

namespace drom {
namespace {

constexpr milliseconds kCloseLimit{1000};

}  // namespace

Holders& Holders::of(BuildContext& context) {
  const RouteGraph& graph = RouteGraph::of(context);
  return context.shared<Holders>([&] { return std::make_shared<Holders>(context.shard(), graph); });
}

std::vector<HolderFacts> Holders::behind(const std::string& route, bool computed) const {
  std::vector<HolderFacts> out;
  if (steps.empty()) return out;
  const std::map<std::string, Upstream> reached = graph_.reach(route, computed);
  for (const Holder* const step : steps) {
    const auto at = reached.find(step->facts().route);
    if (at == reached.end() || step->facts().durable) continue;
    out.push_back(step->facts());
    out.back().upstream = out.back().upstream | at->second;
  }
  return out;
}

bool Holders::any_behind(RouteGraph::Range calls) const {
  return std::ranges::any_of(graph_.routes(), [&](const auto& one) {
    const auto& [id, route] = one;
    return route.is_inline && graph_.sends_to(calls, route) && !behind(id, false).empty();
  });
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
  while (std::ranges::any_of(ordered, working)) {
    if (clock_.steady() >= deadline) co_return false;
    const auto left = std::chrono::ceil<milliseconds>(deadline - clock_.steady());
    const milliseconds wait = deadline == SteadyTime::max() ? milliseconds::max() : left;
    co_await changed.wait(clock_, wait);
  }
  co_return true;
}

void Holders::route_stopped(std::string_view route) {
  for (Holder* const step : steps)
    if (step->facts().route == route) step->flush(nullptr);
}

async<> Holders::close() {
  for (Holder* const step : steps) step->close();
  co_await timers.wait(kCloseLimit);
}

}  // namespace drom
