// The headers of a send that is kept in an outbox row. Pure.
#pragma once

#include "drom/model/exchange.hpp"

namespace drom {

// Storing a message drops its route-local headers, as sending does. The target's options can refer
// to them (`key=${header[kafka.key]}`), so they are stored under separate names, except lists and
// objects in a connector's metadata. So are the properties and variables that `options`, the text
// of those options, names. Errors: data.
Result<void> keep_local_headers(Exchange& exchange, std::string_view options);
// Errors: data.
Result<void> restore_local_headers(Exchange& exchange);

}  // namespace drom
