// Records where an exchange was sent and where it failed, in the properties CamelToEndpoint,
// CamelFailureEndpoint, CamelFailureRouteId and CamelExceptionCaught. Event loop thread.
#pragma once

#include <string>
#include <string_view>

#include "drom/model/exchange.hpp"

namespace drom {

// The URI of an endpoint as Camel writes it: "direct://orders" for "direct:orders".
std::string camel_uri(std::string_view uri);

// For a send whose URI was made while the route runs. `to` sets Exchange::sent_to.
void note_target(Exchange& exchange, std::string_view uri);

// Records the failure for the handlers of `route`, which caught the error.
void note_failure(Exchange& exchange, std::string_view route);
// Clears the failure properties after a doTry, except the caught exception.
void forget_failure(Exchange& exchange);

}  // namespace drom
