// Builds the http producer's request from an exchange and updates it for redirects. Pure; event
// loop thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "connectors/http/producer_config.hpp"
#include "drom/model/exchange.hpp"
#include "drom/spi/scope.hpp"
#include "spi/call_id.hpp"

namespace drom::http {

// Why a request has no body, though no option says so.
enum class LostBody : uint8_t { no, query, bridged_method, empty_answer, redirect };

struct Outgoing {
  const ClientOptions* client = nullptr;     // the endpoint's, or `elsewhere`
  std::unique_ptr<ClientOptions> elsewhere;  // after a redirect
  std::string path;
  std::string method;
  std::string host;                    // the header; empty: the target's
  Value body;                          // null, text or bytes; may be a view of the message's
  std::shared_ptr<BodyStream> source;  // in place of `body`
  BodySink* sink = nullptr;            // for the response; not owned
  bool takes_body = false;
  bool traced = false;  // the trace headers are the engine's, and not the message's
  LostBody lost_body = LostBody::no;
  std::string content_type;          // of `body`, when the message has none
  bool own_type = false;             // content_type overrides the message's (multipart)
  std::string idempotency_key;       // empty: none
  bool own_key = false;              // it comes from the option
  std::string passed_key, event_id;  // replace the values of these headers; empty: they stay
  bool credentials = true;           // false after a redirect to another host
};

// The text of a warning, to follow the endpoint's URI.
std::string_view explain(LostBody why);
// `exchange` must keep its message while the request is in flight. Errors: data, from the
// expressions of the options.
Result<Outgoing> begin_request(const ProducerOptions& options, const Exchange& exchange,
                               Scope& scope);
// Gives a request that is about to be sent the ids of its call.
void name_call(const Exchange& exchange, const Scope& scope, const Receiver& to, Outgoing& out);
// As Receiver::preview().
Result<SendPreview> preview_request(const ProducerOptions& options, const Exchange& exchange,
                                    Scope& scope, const Receiver& to);
// As RemoteCall::repeatable().
bool can_repeat(const ProducerOptions& options, const Outgoing& out, const Headers& headers);
// `out` outlives the request. `authorization` is the value of the header; empty: none. Headers that
// cannot be sent are logged.
WireRequest write_request(const ProducerOptions& options, const Outgoing& out,
                          const Message& message, std::string_view authorization, Scope& scope);

// The name of a caller's key that a bridge does not pass on by default; empty if there is none.
std::string_view withheld_credential(const ProducerOptions& options, const Headers& headers);

enum class Redirected : uint8_t {
  no,       // not a redirect
  yes,      // `out` points to the new location
  refused,  // from https to http, or to an invalid URL
};
// Methods follow RFC 9110, 15.4: 303 becomes GET, 301 and 302 turn POST into GET, 307 and 308 keep
// method and body. Credentials, the client's certificate among them, stay with the first origin.
Redirected redirect(const Response& response, Outgoing& out);

// Repeats a constant that a step has given CamelHttpMethod. The name is stored with messages.
inline constexpr const char* kWrittenMethod = "drom.writtenMethod";

// Notes what steps have set of Camel's control headers, so that a send from an outbox obeys or
// refuses them as a direct one does.
void keep_steering(Headers& headers);

}  // namespace drom::http
