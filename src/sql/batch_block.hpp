// The `transacted` block with `batch` whose steps are being built. Load time.
#pragma once

#include "spi/route_graph.hpp"

namespace drom::sql {

struct BatchBlock {
  static BatchBlock& of(BuildContext& context) {
    return context.shared<BatchBlock>(std::make_shared<BatchBlock>);
  }

  size_t size = 1;  // 1: there is no such block
};

}  // namespace drom::sql
