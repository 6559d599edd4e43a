// The `transacted` block with `batch` whose steps are being built. Load time.
#pragma once

#include "spi/route_graph.hpp"

namespace drom::sql {

// Whether the statements of a block reach only the tables that they name. The block reads that from the
// catalog when its steps would gain by it.
struct Unlinked {
  bool wanted = false;
  SteadyTime until = SteadyTime::min();
};

struct BatchBlock {
  static BatchBlock& of(BuildContext& context) {
    return context.shared<BatchBlock>(std::make_shared<BatchBlock>);
  }

  size_t size = 1;  // 1: there is no such block
  std::shared_ptr<Unlinked> unlinked = {};
};

}  // namespace drom::sql
