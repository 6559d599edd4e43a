// Bounds a transformation in the engine's process. libxslt counts its operations, but not the work
// on strings; that shows in its allocations. One thread.
#pragma once

#include <libxslt/xsltInternals.h>

#include "drom/base/time.hpp"

namespace drom::xslt {

class Budget {
 public:
  // The input and the parameters together. Beside a larger one, the trip to a child is cheap.
  static constexpr size_t kInputBytesMax = 8 * 1024;

  // Once, before the library runs in this process.
  static void watch_allocations();

  // While it lives, it stops `run` when that needs too much.
  explicit Budget(xsltTransformContext& run);
  Budget(const Budget&) = delete;
  ~Budget();

 private:
  static void spend(size_t bytes);

  xsltTransformContext& run_;
  milliseconds deadline_;
  size_t bytes_ = 0;
  size_t allocations_ = 0;
};

}  // namespace drom::xslt
