// The target of a producer: an absolute http or https URL without credentials. Pure; load time, and
// redirects.
#pragma once

#include <string>
#include <string_view>

#include "drom/base/error.hpp"
#include "net/stream/target.hpp"

namespace drom::http {

struct Url {
  Target target;
  std::string path;  // with the leading slash and, if there is one, the query; fit for the wire
};

// "https://host:8443/a b" or "https:host/a b". Errors of kind config name what is wrong, and never
// a password.
Result<Url> parse_url(std::string_view text);

// A reference as in Location, relative to `base` (RFC 3986, 5).
Result<Url> resolve_url(const Url& base, std::string_view reference);

// Appends a request's path and query to those of `base`. Errors: rejected, if "." or ".." (even
// escaped) would leave `base`.
Result<std::string> extend_path(const std::string& base, std::string_view path,
                                std::string_view query);

}  // namespace drom::http
