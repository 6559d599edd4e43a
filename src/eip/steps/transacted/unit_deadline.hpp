// The time limit of a `transacted` block. At the deadline the running statement is cancelled and the
// transaction rolls back. The block ends at its next step border, so a redelivery never overlaps
// with the attempt before it. Event loop thread.
#pragma once

#include "drom/spi/processor.hpp"

namespace drom {

// The exchanges of a batch must share one unit of work. After the deadline they fail with `timeout`.
std::unique_ptr<AsyncProcessor> with_deadline(std::unique_ptr<Pipeline> steps, milliseconds limit);

}  // namespace drom
