// Reads the Idempotency-Key of a request, and what tells its caller and content from others. Pure.
#pragma once

#include <string>

#include "drom/model/exchange.hpp"

namespace drom::http {

inline constexpr std::string_view kKeyHeader = "Idempotency-Key";

// The key, sent bare or as a quoted string; "" if there is none. Errors: data.
Result<std::string> request_key(const Headers& headers);
// Who has logged in, or else the client certificate and the credential fields. Cookies count only
// without these, because they often change between two attempts.
Value credentials_of(const Headers& headers);
// SHA-256 in hex. Texts and bytes with the same content are equal.
std::string digest_of(const List& parts);

}  // namespace drom::http
