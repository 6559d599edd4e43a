// Selects the message headers for a request or response. Unless a step set them, credentials go
// only to their intended server or caller, and headers that describe a body go only with that body.
// Pure functions; any thread.
#pragma once

#include "drom/model/exchange.hpp"
#include "spi/passed_headers.hpp"

namespace drom::http {

struct RequestPassage {
  bool own_body = false;    // the body is the one that came with the headers
  bool writes = false;      // neither GET nor HEAD
  bool bridged = false;     // the incoming request is proxied
  bool forwarded = false;   // the caller's credentials are forwarded
  bool credentials = true;  // send the route's; false after a redirect to another host
};
bool goes_into_request(const Headers::Entry& entry, const RequestPassage& passage,
                       const PassedHeaders& passed);

// `own_body` as above. Not for fields of the incoming request.
bool goes_into_answer(const Headers::Entry& entry, bool own_body);

// The status that the route has for its caller. Null if there is none, or only that of a call which
// does not return it. The unchanged body of a failed call always has its status.
const Value* chosen_status(const Message& message);

// Prepares for a new response: drops headers that describe the old body, and keeps the previous
// server's credentials from being forwarded.
void forget_answered(Headers& headers);

// Drops the headers that described a body before it was decompressed.
void forget_coding(Headers& headers);

}  // namespace drom::http
