// What steps tell each other about the exchanges of a batch. Event loop thread only.
#pragma once

#include <optional>

#include "model/attachment.hpp"

namespace drom {

// On the first of several parts that a split gives to a `transacted` block. If their transaction
// rolls back, the block returns them as they came, but stopped. The split then repeats them, so that
// the error handler of one part has ended before the next part begins.
struct PartsOfSplit {
  std::optional<size_t> suspect;  // set after such a rollback
};

// The position of a message among those that share a transaction, for its deferred sends.
struct BatchMember {
  size_t index = 0;
};

// On the first exchange of a send whose order counts also against other endpoints of its connection.
struct InCallOrder {};

}  // namespace drom
