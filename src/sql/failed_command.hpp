// Which of several commands of one call has failed, and so which of the messages that share the call.
// Pure.
#pragma once

#include <span>

#include "drom/model/exchange.hpp"

namespace drom::sql {

// Error::command of a call that has failed because an earlier one has ended its transaction.
inline constexpr uint16_t kEarlierCall = UINT16_MAX;

// For drivers. `index` counts from 0.
void name_command(Error& error, size_t index, size_t count);
// The index, if it is known. The error then reads as if the command had run alone.
std::optional<size_t> take_failed_command(Error& error, size_t count);

// The call had one command for each member, in a transaction that is now lost. The member at fault
// gets the error that it would have got alone, and the others stop. If it is unknown, all fail.
void fail_shared_call(std::span<Exchange* const> members, Error error);

// The first exchange that has failed for a reason of its own, else the first that has failed, else
// the size of the batch.
size_t first_at_fault(const Batch& batch);

}  // namespace drom::sql
