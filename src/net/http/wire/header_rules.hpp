// Which headers of a message go into a request, and which into an answer. Secrets stay with the
// server or the caller that they are for, and what describes one body goes with no other, unless a
// step of the route has set them. Pure functions; any thread.
#pragma once

#include "drom/model/exchange.hpp"

namespace drom::http {

struct RequestPassage {
  bool own_body = false;    // the body is the one that came with the headers
  bool writes = false;      // neither GET nor HEAD
  bool bridged = false;     // the request goes on as it came
  bool forwarded = false;   // the caller's credentials go along
  bool credentials = true;  // of the route; not to a host that a redirect has named
};
bool goes_into_request(const Headers::Entry& entry, const RequestPassage& passage);

// `own_body` as above. Fields of the request that is answered are not for here.
bool goes_into_answer(const Headers::Entry& entry, bool own_body);

// Another answer follows: what described the body that goes is gone with it, and the credentials of
// its server are only there to be read.
void forget_answered(Headers& headers);

// Of a body that has been unpacked: what was true of its packed form.
void forget_coding(Headers& headers);

}  // namespace drom::http
