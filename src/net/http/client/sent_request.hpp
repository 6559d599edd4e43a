// The spans of endpoints that call an HTTP server. Event loop thread only.
#pragma once

#include "net/http/wire/url.hpp"
#include "spi/span_names.hpp"

namespace drom::http {

// The latest call of an exchange. Its answer replaces the message that has decided the method.
struct SentRequest {
  // Attaches a new one, in place of that of an earlier call. Null while no spans are exported.
  static std::shared_ptr<SentRequest> begin(Exchange& exchange, const Url& endpoint,
                                            const SpanExport& spans);
  static void note(const Exchange& exchange, const Url& endpoint, SpanNotes& notes);

  Url endpoint;
  std::string method;
  std::string path;  // empty: that of the endpoint
  int status = 0;    // 0: no answer
  int resends = 0;
};

SpanFacts client_facts(const Target& target);

}  // namespace drom::http
