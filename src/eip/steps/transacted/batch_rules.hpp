// Which messages may share the transaction of a block. Event loop thread only.
#pragma once

#include "spi/route_graph.hpp"

namespace drom {

struct BatchRules {
  // Call it right after the steps were built. `first_call` is RouteGraph::next_call() from before.
  static BatchRules of(size_t size, size_t first_call, BuildContext& context);

  // How many of the next messages can share a transaction: at least one, and at most `most`.
  size_t count(std::span<const Exchange> next, size_t most,
               const std::set<std::string>& failed_keys) const;

  size_t size = 1;
  bool sends = false;          // some wait for the commit
  bool distinct_keys = false;  // the next message of a key goes into the next transaction
};

}  // namespace drom
