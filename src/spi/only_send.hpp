// What the computed send that ends a route has learned about its targets, which are all of one
// connector. Event loop thread only.
#pragma once

#include <map>

#include "drom/spi/build_context.hpp"

namespace drom {

struct OnlySend {
  static OnlySend& of(BuildContext& context, const std::string& route) {
    using ByRoute = std::map<std::string, OnlySend>;
    return context.shared<ByRoute>(std::make_shared<ByRoute>)[route];
  }

  bool takes_message_ids = true;
};

}  // namespace drom
