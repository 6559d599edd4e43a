// The totals of the routes during the last minutes, so that the charts of a console are filled when
// it is opened. Event loop thread only.
#pragma once

#include <deque>

#include "drom/engine/engine.hpp"
#include "rt/periodic_task.hpp"

namespace drom::admin {

class Readings {
 public:
  explicit Readings(Engine& engine);
  Value to_value() const;

  PeriodicTask task;  // takes them

 private:
  struct Totals {
    uint64_t count = 0, errors = 0;
    double seconds = 0;
  };
  async<Result<milliseconds>> take();

  Engine& engine_;
  std::vector<std::string> routes_;
  std::deque<std::pair<WallTime, std::vector<Totals>>> taken_;  // by the index in routes_
};

}  // namespace drom::admin
