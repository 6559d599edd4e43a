// Base64 (RFC 4648, with padding). Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "drom/base/error.hpp"

namespace drom {

std::string encode_base64(std::string_view bytes);
std::optional<std::string> decode_base64(std::string_view text);
// Both alphabets, with or without padding and white space. Errors are of kind data.
Result<std::string> read_base64(std::string_view text);
// For a secret: padding inside of it counts as zeros, as in OpenSSL, so that it means the same key.
std::optional<std::string> decode_base64_key(std::string_view text);

}  // namespace drom
