// Classifies HTTP fields by name, to decide where a header can be forwarded. All connectors share
// this list. Pure functions; any thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "drom/model/headers.hpp"

namespace drom {

enum class HeaderNature : uint8_t {
  plain,       // always forwarded with the message
  credential,  // for one server only: Authorization, Set-Cookie, keys and tokens
  hop,         // per connection: Host, Content-Length
  client,      // describes the client: User-Agent, Accept
  question,    // per request: Range, If-None-Match, Origin, Cache-Control
  caching,     // per response: Vary, Age, Expires
  document,    // per body: ETag, Content-Disposition, Digest
};

HeaderNature nature_of(std::string_view name);

// True for a field received in an HTTP request or response and not set by a step.
inline bool came_by_http(const Headers::Entry& entry) {
  return entry.origin == HeaderOrigin::request || entry.origin == HeaderOrigin::answer;
}

// Call after sending a request with these headers. Credentials set by steps were meant for that
// server and must not reach the route's caller. Set-Cookie is exempt: it is meant for the caller.
void keep_from_callers(Headers& headers);

}  // namespace drom
