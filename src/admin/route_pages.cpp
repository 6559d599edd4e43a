#include "admin/route_pages.hpp"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <set>

#include "base/utf8.hpp"
#include "config/guesses.hpp"
#include "observe/all_shards.hpp"
#include "rt/limit_board.hpp"
#include "spi/operate/route_control.hpp"
#include "spi/route_graph.hpp"

namespace drom::admin {
namespace {

List called_routes(const RouteGraph& graph, const std::string& id) {
  const auto route = graph.routes().find(id);
  if (route == graph.routes().end()) return {};
  std::set<std::string> called;
  for (size_t i = route->second.calls.begin; i < route->second.calls.end; ++i)
    if (const std::string& source = graph.calls()[i].source; !source.empty())
      for (const RouteGraph::Route* const other : graph.consumers(source)) called.insert(other->id);
  return {called.begin(), called.end()};
}

List steps_of(const std::deque<StepPlace>& places, const std::string& route,
              std::map<size_t, StepFigures> figures, const Presenter& show) {
  List out;
  for (const StepPlace& place : places) {
    if (place.level != SpanLevel::step || place.route != route) continue;
    const bool nested = place.parent && place.parent->level == SpanLevel::step;
    const StepFigures& step = figures[place.index];
    out.push_back(json({{"place", std::to_string(place.index)},
                        {"id", place.id},
                        {"name", place.name},
                        {"label", show.text(place.label)},
                        {"parent", nested ? std::to_string(place.parent->index) : ""},
                        {"branch", show.text(place.branch)},
                        {"location", place.where.file ? valid_utf8(place.where.text()) : ""},
                        {"count", step.count},
                        {"errors", step.errors},
                        {"seconds", step.seconds}}));
  }
  return out;
}

Value route_json(Engine& engine, const StepPlace& place, RouteStatus status,
                 const RouteCounters& counters, const Presenter& show) {
  static constexpr std::array kStates{"starting", "started",   "stopping",
                                      "stopped",  "suspended", "failed"};
  List aside;
  for (const std::string& name : counters.set_aside) aside.emplace_back(show.text(name));
  return json({{"id", place.route},
               {"place", std::to_string(place.index)},
               {"state", kStates.at(static_cast<size_t>(status))},
               {"from", show.text(place.endpoint)},
               {"trouble", show.text(counters.trouble)},
               {"setAside", std::move(aside)},
               {"count", json_count(counters.completed + counters.failed)},
               {"errors", json_count(counters.failed)},
               {"seconds", counters.took.seconds()},
               {"redelivered", json_count(counters.redelivered)},
               {"calls", called_routes(RouteGraph::of(engine.context()), place.route)}});
}

// Each shard has an equal share of a limit, so the first one speaks for all.
List limits_json(Engine& engine, const Presenter& show) {
  const std::vector<ReachedLimit> reached = LimitBoard::of(engine.context().io()).reached();
  List out;
  for (const bool pools : {true, false})
    for (const ReachedLimit& one : reached)
      if (one.is_pool == pools)
        out.push_back(json({{"subject", show.text(one.subject)},
                            {"option", one.option},
                            {"size", json_count(one.size)},
                            {"advice", valid_utf8(one.advice)},
                            {"lines", one.lines}}));
  return out;
}

List guesses_json(Engine& engine, const std::string& only, const Presenter& show) {
  List out;
  for (const Guesses::Occurrence& one : Guesses::of(engine.context().env()).occurred())
    if (only.empty() || one.route == only)
      out.push_back(json({{"code", one.rule.code},
                          {"rule", one.rule.name},
                          {"route", one.route},
                          {"location", valid_utf8(one.where)},
                          {"what", show.text(one.what)},
                          {"hint", valid_utf8(one.cure)},
                          {"count", json_count(one.count)},
                          {"refused", one.refused}}));
  return out;
}

List stalls_json(const Samples& samples, const std::string& only, const Presenter& show) {
  List out;
  for (const Stall& one : samples.stalls)
    if (only.empty() || one.route == only)
      out.push_back(json({{"route", one.route},
                          {"store", one.store},
                          {"seconds", one.waited.count() / 1000},
                          {"what", show.text(one.what)},
                          {"error", show.text(one.last_error)}}));
  return out;
}

}  // namespace

Result<void> find_route(Engine& engine, const std::string& id) {
  const Result<RouteStatus> status = RouteControl::of(engine.context()).status(id);
  if (status) return {};
  return problem(404, "not_found", status.error().what, status.error().hint);
}

async<Result<Value>> read_routes(Engine& engine, Watches& watches, const Presenter& show,
                                 std::string only) {
  if (!only.empty())
    if (const Result<void> found = find_route(engine, only); !found) co_return found.error();
  const std::shared_ptr<const AllShards> all = co_await read_all_shards(engine.context());
  const std::deque<StepPlace>& places = ObserverBoard::of(engine.context()).places();
  List routes;
  for (const StepPlace& place : places) {
    if (place.level != SpanLevel::route || (!only.empty() && place.route != only)) continue;
    const auto counters = all->counters.routes().find(place.route);
    if (counters == all->counters.routes().end()) continue;
    const Result<RouteStatus> status = RouteControl::of(engine.context()).status(place.route);
    if (!status) continue;
    routes.push_back(route_json(engine, place, *status, counters->second, show));
    if (!only.empty())
      routes.back().object().set("steps", steps_of(places, only, watches.figures(only), show));
  }
  co_return json({{"now", json_time(engine.clock().wall())},
                  {"routes", routes},
                  {"limits", limits_json(engine, show)},
                  {"guesses", guesses_json(engine, only, show)},
                  {"stalls", stalls_json(all->board.read(), only, show)},
                  {"loopSeconds", thread_cpu_seconds()}});
}

}  // namespace drom::admin
