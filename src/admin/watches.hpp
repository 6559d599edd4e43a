// Observers that an operator switches on for a short time: the figures of a route's steps, and taps.
// Each ends by itself. Home thread only.
#pragma once

#include <deque>

#include "admin/api_json.hpp"
#include "admin/api_spec.hpp"
#include "rt/task_group.hpp"

namespace drom::admin {

struct StepFigures {
  int64_t count = 0;
  int64_t errors = 0;
  double seconds = 0;
};

class Watches {
 public:
  Watches(Engine& engine, const Presenter& show);

  // By StepPlace::index, for the time that the route has been watched. Watches it for a minute.
  std::map<size_t, StepFigures> figures(const std::string& route);

  // Returns when it is in place on all shards.
  async<Result<Value>> add_tap(Arguments given);
  Result<Value> read_tap(const Arguments& given, bool stop);
  async<> stop();

 private:
  class Watch;
  class StepTimer;
  class Tap;

  async<> on_all_shards(std::shared_ptr<Watch> watch, bool add);
  async<> keep(std::shared_ptr<Watch> watch);
  Value to_value(Tap& tap) const;

  Engine& engine_;
  const Presenter& show_;
  TaskGroup tasks_;
  bool stopping_ = false;
  std::map<std::string, std::shared_ptr<StepTimer>> timers_;  // by route
  std::deque<std::shared_ptr<Tap>> taps_;
};

}  // namespace drom::admin
