// Between HTTP and exchanges, on the serving side: a request becomes headers and a body, and what
// the route leaves behind becomes the answer. Names are Camel's. Pure; shard thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "drom/model/exchange.hpp"
#include "drom/rt/log.hpp"
#include "net/http/server/router.hpp"
#include "net/http/wire/message_reader.hpp"

namespace drom::http {

struct RequestRules {
  std::vector<std::string> query;  // parameters that replace a field of the request
  bool form = true;                // a form becomes its fields
};

// Fields of the request, {parameters} of the path, those of the query and the texts of a form
// become headers. Who may choose a name: the path before all others, then declared parameters of
// the query, then the fields of the request, which a proxy may have set, then the rest of the
// query, then a form. Takes headers and body out of `request`. Errors: data.
Result<void> fill_message(Message& message, Request& request, Router::Parameters& parameters,
                          std::string_view scheme, const RequestRules& rules);

struct AnswerRules {
  bool return_request_headers = false;
  bool mute_exception = false;  // no message of the error in the answer
  bool cors = false;            // the server says what other origins may do
  std::string_view produces;    // the media type when the route has set none
};

struct Answer {
  int status = 200;
  std::string lines;                   // headers, each ended by CR LF
  Value body;                          // null, text or bytes
  std::shared_ptr<BodyStream> stream;  // in place of `body`
};

// The answer of a route that ended well: CamelHttpResponseCode or 200, 204 without a body. Headers
// of the request do not go back. Dropped headers are logged.
void write_answer(Answer& out, Message message, const AnswerRules& rules, Log& log);
// The answer of a route that failed. `id` is the exchange's, for the operator who looks into the
// log.
void write_failure(Answer& out, const Exchange& failed, std::string_view id,
                   const AnswerRules& rules);
// The answer to a request that is no message for any route.
void write_refusal(Answer& out, const Error& error);
// The answer to a request that was given back: try again.
void write_unavailable(Answer& out);

}  // namespace drom::http
