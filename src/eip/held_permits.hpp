// The attachment with the permits of concurrency throttles that an exchange holds. A throttle takes
// its permit back before it lets the exchange wait again, because the exchange would wait for itself.
#pragma once

#include <map>

#include "model/attachment.hpp"
#include "rt/gate.hpp"

namespace drom {

using HeldPermits = std::map<const void*, std::shared_ptr<Gate::Permit>>;  // by step

}  // namespace drom
