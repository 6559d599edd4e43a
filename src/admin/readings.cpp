#include "admin/readings.hpp"

#include "admin/api_json.hpp"
#include "observe/all_shards.hpp"

namespace drom::admin {
namespace {

constexpr milliseconds kReadingPeriod{5000};
constexpr size_t kReadingsKept = 60;

}  // namespace

Readings::Readings(Engine& engine)
    : task(engine.clock(), engine.log(), {[this] { return take(); }}), engine_(engine) {}

async<Result<milliseconds>> Readings::take() {
  const std::shared_ptr<const AllShards> all = co_await read_all_shards(engine_.context());
  if (all->counters.routes().size() != routes_.size()) taken_.clear();
  if (taken_.size() == kReadingsKept) taken_.pop_front();
  routes_.clear();
  taken_.emplace_back().first = engine_.clock().wall();
  for (const auto& [id, one] : all->counters.routes()) {
    routes_.push_back(id);
    taken_.back().second.push_back({one.completed + one.failed, one.failed, one.took.seconds()});
  }
  co_return kReadingPeriod;
}

Value Readings::to_value() const {
  List readings;
  for (const auto& [at, totals] : taken_) {
    List routes;
    for (size_t i = 0; i < totals.size(); ++i)
      routes.push_back(json({{"id", routes_[i]},
                             {"count", json_count(totals[i].count)},
                             {"errors", json_count(totals[i].errors)},
                             {"seconds", totals[i].seconds}}));
    readings.push_back(json({{"now", json_time(at)}, {"routes", routes}}));
  }
  return json({{"readings", readings}});
}

}  // namespace drom::admin
