// The property that switches the fast paths off (docs/guide/execution.md). Load time.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

struct FastPaths {
  static constexpr std::string_view kProperty = "drom.fastPaths";
  static const FastPaths& of(BuildContext& context);

  bool on = true;
};

}  // namespace drom
