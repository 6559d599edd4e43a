// `claimCheck` with a store: exchanges the body for a ticket and back. Event loop thread.
#pragma once

#include "drom/spi/build_context.hpp"
#include "spi/claim_store.hpp"

namespace drom {

Step make_check_in(ClaimStore& store);

enum class AfterCheckOut : uint8_t { keep, remove };
// `ticket` is null if the body is the ticket.
Step make_check_out(ClaimStore& store, ExpressionPtr ticket, AfterCheckOut after,
                    BuildContext& context);

}  // namespace drom
