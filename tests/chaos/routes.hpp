// The route file that the engines of a campaign run: a writer with a unit of work and a deferred
// send, a relay to the sink, and a consumer behind an inbox.
#pragma once

#include <string>

#include "chaos/broker.hpp"
#include "chaos/place.hpp"

namespace drom::chaos {

// With a broker, the relay delivers to it and the consumer takes from it.
std::string route_file(const Place& place, const Broker* broker, bool planted);

}  // namespace drom::chaos
