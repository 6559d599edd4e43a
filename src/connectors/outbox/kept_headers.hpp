// The headers of a send that is kept in an outbox row. Pure.
#pragma once

#include "drom/model/headers.hpp"

namespace drom {

// Storing a message drops its route-local headers, as sending does. The target's options can refer
// to them (`key=${header[kafka.key]}`), so they are stored under separate names, except lists and
// objects in a connector's metadata.
void keep_local_headers(Headers& headers);
void restore_local_headers(Headers& headers);
// Masks credentials in a row's headers (JSON text) for display.
void hide_credentials(Value& row_headers);

}  // namespace drom
