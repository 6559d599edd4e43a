#include "connectors/http/request_checks.hpp"

#include "expr/guess.hpp"
#include "model/header_nature.hpp"
#include "spi/attachments/call_headers.hpp"

namespace drom::http {
namespace {

constexpr Hazard kUnsentBody{Guess::lossy_conversion, "unsent-body", Certainty::certain};

// Routes often mean one GET or POST for all their calls, so only the other methods count.
bool uses_call_header(const ProducerOptions& options, const Outgoing& out, std::string_view name) {
  if (iequals(name, "CamelHttpMethod"))
    return options.method.empty() &&
           (out.method == "PUT" || out.method == "PATCH" || out.method == "DELETE");
  const bool logs_in = !options.authorization.empty() || options.login.changes();
  return !options.skip_request_headers && !is_transport_header(name) &&
         (!logs_in || !iequals(name, "Authorization"));
}

}  // namespace

RequestChecks::RequestChecks(const ProducerOptions& options, BuildContext& context)
    : type_(context, options.uri.substr(0, options.uri.find('?'))),
      place_(options.client.target.place()),
      deliveries_(Deliveries::of(context)) {}

// The send itself reports a request that cannot be made.
Result<void> RequestChecks::check_headers(Exchange& exchange, Scope& scope) const {
  Result<Outgoing> out = checked_request(exchange, scope);
  if (out || !begin_request(request_options(), exchange, scope)) return {};
  return std::move(out.error());
}

Result<Outgoing> RequestChecks::checked_request(Exchange& exchange, Scope& scope) const {
  Result<Outgoing> out = begin_request(request_options(), exchange, scope);
  if (!out) return out;
  Result<void> allowed = check_body(exchange, scope, *out);
  if (allowed && out->lost_body != LostBody::no && !deliveries_.asks_by_query(scope))
    allowed = guessed(scope.eval(), kUnsentBody, "the URL" + std::string(explain(out->lost_body)),
                      "httpMethod=POST sends a body, and httpMethod=GET says that none is needed");
  if (allowed)
    allowed = check_call_headers(exchange, scope.eval(), place_, [&](const Headers::Entry& entry) {
      return uses_call_header(request_options(), *out, entry.first);
    });
  if (!allowed) return std::move(allowed.error());
  report_withheld(exchange.message.headers, scope);
  return out;
}

Result<void> RequestChecks::check_body(const Exchange& exchange, const Scope& scope,
                                       Outgoing& out) const {
  const ProducerOptions& options = request_options();
  const Message& message = exchange.message;
  if (out.body.is_null() || options.multipart || options.skip_request_headers ||
      message.has_its_own_body())
    return {};
  if (type_.becomes_json(exchange)) {
    out.body = to_wire_body(message.body).body;  // not in the charset of the earlier type
    out.content_type = kTypeOfJson;
    out.own_type = true;
  }
  const Headers::Entry* const coding = sent_header(message.headers, "Content-Encoding");
  if (coding && !exchange.caught && came_by_http(*coding) &&
      !iequals(coding->second.raw(), "identity") &&
      (!message.body.is_bytes() || message.body.is_readable()))
    return guessed(
        scope.eval(), Guess::stale_header,
        "the body is not compressed, but is sent with the Content-Encoding of an earlier body",
        "write `removeHeader: Content-Encoding` before this step");
  return type_.check(exchange, scope.eval());
}

void RequestChecks::report_withheld(const Headers& headers, const Scope& scope) const {
  const ProducerOptions& options = request_options();
  const std::string_view name = told_of_credential_ ? "" : withheld_credential(options, headers);
  if (name.empty()) return;
  told_of_credential_ = true;
  scope.log.warn(scope.route,
                 "the caller's header '" + std::string(name) +
                     "' is a credential and is not sent to " + options.uri +
                     ": write forwardCredentials=true to send it, or false to end this warning");
}

}  // namespace drom::http
