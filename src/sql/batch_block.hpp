// The `transacted` block with `batch` whose steps are being built. Load time.
#pragma once

#include "spi/route_graph.hpp"

namespace drom::sql {

// Whether the statements of a block reach tables that they do not name. The block reads that from the
// catalog if the order of its statements depends on it.
struct Links {
  bool wanted = false;
  SteadyTime none_until = SteadyTime::min();
  bool reach_own_tables = false;
  mutable uint64_t uses = 0;  // how often several messages or parts have passed a step together
};

struct BatchBlock {
  static BatchBlock& of(BuildContext& context) {
    return context.shared<BatchBlock>(std::make_shared<BatchBlock>);
  }

  size_t size = 1;  // 1: there is no such block
  std::shared_ptr<Links> links = {};
};

}  // namespace drom::sql
