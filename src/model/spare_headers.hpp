// Headers that tracing and proxies add on the way. They describe the trip and not the message, so
// they yield where a target limits the number or size of headers. Pure functions; any thread.
#pragma once

#include <algorithm>
#include <functional>
#include <string_view>

#include "drom/base/value.hpp"

namespace drom {

// Those with a higher rank yield first. 0: the header belongs to the message.
inline int spare_rank(std::string_view name) {
  // The last is the most useful one. A name that ends with a hyphen is a prefix.
  constexpr std::string_view kSpare[] = {"X-Forwarded-",
                                         "X-Original-Forwarded-For",
                                         "X-Original-URI",
                                         "X-Original-URL",
                                         "X-Original-Host",
                                         "Forwarded",
                                         "Via",
                                         "X-Real-IP",
                                         "X-Client-IP",
                                         "True-Client-IP",
                                         "X-Scheme",
                                         "X-Envoy-",
                                         "CloudFront-",
                                         "X-Amz-Cf-Id",
                                         "CF-",
                                         "CDN-Loop",
                                         "Fastly-",
                                         "X-Azure-",
                                         "X-ARR-",
                                         "X-AppGW-",
                                         "X-Request-Start",
                                         "X-Amzn-Trace-Id",
                                         "X-Cloud-Trace-Context",
                                         "X-B3-",
                                         "b3",
                                         "X-Datadog-",
                                         "sentry-trace",
                                         "X-Request-ID",
                                         "baggage",
                                         "tracestate",
                                         "traceparent"};
  const auto* const found = std::ranges::find_if(kSpare, [&](std::string_view spare) {
    return iequals(spare.ends_with('-') ? name.substr(0, spare.size()) : name, spare);
  });
  return static_cast<int>(std::end(kSpare) - found);
}

// True for what tracing can have added: at most two headers of 512 bytes.
inline bool is_trace_header(std::string_view name, const Value& value) {
  return (name == "traceparent" || name == "tracestate") && value.is_text() &&
         value.raw().size() <= 512;
}

// Removes spare ones from `fields` until `fits()`. `name_of` gives the name of a field.
template <class Fields, class NameOf, class Fits>
void shed_spare_headers(Fields& fields, NameOf name_of, Fits fits) {
  const auto rank = [&](const auto& field) { return spare_rank(std::invoke(name_of, field)); };
  while (!fits()) {
    const auto first = std::ranges::max_element(fields, {}, rank);
    if (first == fields.end() || rank(*first) == 0) return;
    fields.erase(first);
  }
}

}  // namespace drom
