// `webhook`: delivers events to an address that somebody else has named, as Standard Webhooks
// (standardwebhooks.com) describes it: signed, with a stable id, and never into the own network.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "drom/base/error.hpp"

namespace drom::http {

// What a secret without "whsec_" is: base64, as the libraries of Standard Webhooks read it, or the
// key itself.
enum class SecretFormat : uint8_t { base64, raw };

// Keys of the option `secret`: "whsec_<base64>" or without that prefix, several separated by
// spaces. What is no base64 is the key itself in any case. Errors of kind config never show them.
Result<std::vector<std::string>> signing_keys(std::string_view secrets,
                                              SecretFormat format = SecretFormat::base64);

// The header webhook-signature: one "v1,<base64 of HMAC-SHA256>" per key, over id, time and body.
std::string signature(const std::vector<std::string>& keys, std::string_view id,
                      std::string_view timestamp, std::string_view body);

}  // namespace drom::http
