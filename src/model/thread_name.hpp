// Attached by `threads` for ${threadName}. Event loop thread only.
#pragma once

#include "model/attachment.hpp"

namespace drom {

struct ThreadName {
  std::string text;
};

}  // namespace drom
