#include "net/http/client/sent_request.hpp"

#include "model/attachment.hpp"

namespace drom::http {

std::shared_ptr<SentRequest> SentRequest::begin(Exchange& exchange, const SpanExport& spans) {
  if (!spans.on) return nullptr;
  if (attached<SentRequest>(exchange)) detach<SentRequest>(exchange);
  auto out = std::make_shared<SentRequest>();
  attach(exchange, out);
  return out;
}

void SentRequest::aim(std::string_view verb, const Target& target, std::string_view path) {
  method = verb;
  url = target.tls ? "https://" : "http://";
  url.append(target.authority()).append(path.substr(0, path.find('?')));
}

void SentRequest::note(const Exchange& exchange, SpanNotes& notes) {
  const std::shared_ptr<SentRequest> sent = attached<SentRequest>(exchange);
  if (!sent) return;
  notes.span_name = sent->method;
  notes.text("http.request.method", sent->method);
  notes.text("url.full", sent->url);
  if (sent->resends > 0) notes.number("http.request.resend_count", sent->resends);
  if (sent->status != 0) notes.http_status(sent->status, SpanKind::client);
}

SpanFacts client_facts(const Target& target) {
  SpanFacts out{"HTTP", SpanKind::client};
  add_server(out, target.host, target.port);
  return out;
}

}  // namespace drom::http
