// Finds the addresses of a host. Event loop thread only.
#pragma once

#include "drom/base/error.hpp"
#include "drom/rt/async.hpp"
#include "drom/rt/clock.hpp"
#include "rt/names.hpp"

namespace drom::http {

struct Target;

// Errors: not_connected, denied (no public address, where only those are wanted).
async<Result<Endpoints>> find_addresses(boost::asio::io_context& io, Clock& clock, Target target,
                                        milliseconds timeout);

// Applies the public address check to an IP literal before anything is sent.
Result<void> check_written_address(const Target& target);

}  // namespace drom::http
