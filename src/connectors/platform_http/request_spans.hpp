// The server span of a request. Event loop thread only.
#pragma once

#include "net/http/wire/message_reader.hpp"
#include "spi/span_names.hpp"

namespace drom::http {

// Kept beside the message, because steps remove and replace its headers.
struct ServedRequest {
  // Attaches one. Null while no spans are exported.
  static std::shared_ptr<ServedRequest> begin(Exchange& exchange, const Request& request, bool tls,
                                              const SpanExport& spans);
  Method method = Method::unknown;
  std::string path;
  std::string client;
  bool tls = false;
  bool timed_out = false;  // the client was told 503 before the route ended
};

class RequestSpans : public EndpointSpans {
 public:
  explicit RequestSpans(std::string path) : path_(std::move(path)) {}
  SpanFacts fixed_facts(SpanLevel level) const override;
  void note(SpanLevel level, const Exchange& exchange, SpanNotes& notes) const override;

 private:
  std::string path_;
};

}  // namespace drom::http
