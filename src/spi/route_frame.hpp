// A second interface of an Endpoint whose source acts before and after the steps of its route.
// Load time.
#pragma once

#include <functional>
#include <memory>

#include "drom/spi/processor.hpp"

namespace drom {

class RouteFrame {
 public:
  using BuildSteps = std::function<std::unique_ptr<Pipeline>()>;

  virtual ~RouteFrame() = default;
  // Calls `build` once and returns the pipeline of the route.
  virtual std::unique_ptr<Pipeline> frame(const BuildSteps& build) = 0;
};

}  // namespace drom
