#include "connectors/platform_http/request_spans.hpp"

#include "connectors/platform_http/exchange_mapping.hpp"
#include "model/attachment.hpp"
#include "net/http/server/peer.hpp"

namespace drom::http {

std::shared_ptr<ServedRequest> ServedRequest::begin(Exchange& exchange, const Request& request,
                                                    bool tls, const SpanExport& spans) {
  if (!spans.on) return nullptr;
  auto out = std::make_shared<ServedRequest>();
  out->method = request.method;
  out->path = request.path;
  if (request.peer) out->client = request.peer->address;
  out->tls = tls;
  attach(exchange, out);
  return out;
}

SpanFacts RequestSpans::fixed_facts(SpanLevel) const {
  SpanFacts out{"HTTP " + path_, SpanKind::server};
  out.attributes.set("http.route", path_);
  return out;
}

void RequestSpans::note(SpanLevel, const Exchange& exchange, SpanNotes& notes) const {
  const std::shared_ptr<ServedRequest> served = attached<ServedRequest>(exchange);
  if (!served) return;
  const std::string_view method = to_string(served->method);
  notes.span_name.append(method).append(" ").append(path_);
  notes.text("http.request.method", method);
  notes.text("url.path", served->path);
  notes.text("url.scheme", served->tls ? "https" : "http");
  notes.text("client.address", served->client);
  if (notes.cut_short || (exchange.failed() && !exchange.error)) return;
  if (const int status = served->timed_out ? 503 : answer_status(exchange); status != 0)
    notes.http_status(status, SpanKind::server);
}

}  // namespace drom::http
