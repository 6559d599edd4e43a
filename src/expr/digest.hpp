// Hashes by the names of Java's MessageDigest. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "drom/base/error.hpp"

namespace drom::expr {

// The bytes of a plain hash, or with a key those of an HMAC.
Result<std::string> digest_of(const std::string& name, std::string_view data,
                              std::string_view key = {});

}  // namespace drom::expr
