// An exchange as bytes for a table: body, headers with their origins, properties, variables, claim
// checks, the caught error, the order key and the tenant. Every value keeps its kind. Credentials that
// came with the message are left out (spi/storable.hpp). Pure; any thread.
#pragma once

#include "drom/model/exchange.hpp"

namespace drom::durable {

// Below the default max_allowed_packet of MariaDB.
inline constexpr size_t kStoredBytesMax = 15 * 1024 * 1024;

// A stream must have been read in. Fails with `data` if the message is too large or too deep.
Result<std::string> store_message(const Exchange& exchange);
// Fails with `data` for damaged bytes and for the format of a later version.
Result<Exchange> restore_message(std::string_view bytes);

}  // namespace drom::durable
