// The headers of a send that is kept in an outbox row. Pure.
#pragma once

#include "drom/model/headers.hpp"

namespace drom {

// A message that is kept leaves behind what only its route may see, as it does when it is sent.
// Options of the target may name it (`key=${header[kafka.key]}`), so it is kept under names of its
// own. Lists and objects are not.
void keep_local_headers(Headers& headers);
void restore_local_headers(Headers& headers);
// The headers of a row, as JSON text, for people: what only the target may know is hidden.
void hide_credentials(Value& row_headers);

}  // namespace drom
