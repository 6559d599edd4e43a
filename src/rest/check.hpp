// Preprocesses a request for a `rest` operation: defaults of missing parameters,
// clientRequestValidation, and bindingMode.
#pragma once

#include "drom/spi/processor.hpp"
#include "rest/model.hpp"

namespace drom {

// Empty: there is nothing to do.
ProcessFunction make_rest_check(const RestOperation& operation);

// Answers the request with a JSON error and ends the route: bad requests bypass error handlers and
// dead letter channels.
void refuse_request(Exchange& exchange, int status, std::string_view message);

}  // namespace drom
