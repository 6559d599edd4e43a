#include "net/http/client/sent_request.hpp"

#include "model/attachment.hpp"

namespace drom::http {

std::shared_ptr<SentRequest> SentRequest::begin(Exchange& exchange, const Url& endpoint,
                                                const SpanExport& spans) {
  if (!spans.on) return nullptr;
  if (attached<SentRequest>(exchange)) detach<SentRequest>(exchange);
  auto out = std::make_shared<SentRequest>();
  out->endpoint = endpoint;
  attach(exchange, out);
  return out;
}

// An open breaker fails a send that makes no request. The attached one is then an earlier call's.
void SentRequest::note(const Exchange& exchange, const Url& endpoint, SpanNotes& notes) {
  std::shared_ptr<SentRequest> sent = attached<SentRequest>(exchange);
  if (sent && (sent->endpoint.path != endpoint.path || sent->endpoint.target != endpoint.target))
    sent = nullptr;
  const std::string& path = sent && !sent->path.empty() ? sent->path : endpoint.path;
  notes.text("url.full", (endpoint.target.tls ? "https://" : "http://") +
                             endpoint.target.authority() + path.substr(0, path.find('?')));
  if (sent) notes.span_name = sent->method;
  notes.text("http.request.method", notes.span_name.empty() ? "_OTHER" : notes.span_name);
  if (!sent) return;
  if (sent->resends > 0) notes.number("http.request.resend_count", sent->resends);
  if (sent->status != 0 && (!exchange.error || exchange.error->status == sent->status))
    notes.http_status(sent->status, SpanKind::client);
}

SpanFacts client_facts(const Target& target) {
  SpanFacts out{"HTTP", SpanKind::client};
  add_server(out, target.host, target.port);
  return out;
}

}  // namespace drom::http
