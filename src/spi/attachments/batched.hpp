// What steps tell each other about the exchanges of a batch. Event loop thread only.
#pragma once

#include "model/attachment.hpp"

namespace drom {

// The position of a message among those that share a transaction. Its parts and deferred sends have it too.
struct BatchMember {
  size_t index = 0;
  bool plain_tables =
      false;  // no trigger, view or function can tell how the engine's rows are written
};

// On the first exchange of a send whose order counts also against other endpoints of its connection.
struct InCallOrder {};

}  // namespace drom
