// The routes that have the option `history`, for the layer that records. Load time.
#pragma once

#include <map>

#include "drom/spi/build_context.hpp"

namespace drom {

struct HistoryChoices {
  static HistoryChoices& of(Lifetime& engine) {
    return engine.shared<HistoryChoices>(std::make_shared<HistoryChoices>);
  }
  std::map<std::string, bool> routes;
};

}  // namespace drom
