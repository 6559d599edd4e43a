// One span as the history and the live tap keep it. Plain data.
#pragma once

#include "spi/observer.hpp"
#include "spi/stored_work.hpp"

namespace drom::history {

struct Moment {
  std::chrono::microseconds at{0};  // since 1970
  std::chrono::microseconds took{0};
  std::string service, route, step;
  SpanLevel level = SpanLevel::step;
  std::string what;  // the kind of step, or the endpoint
  SpanEnd outcome = SpanEnd::ok;
  int attempt = 1;
  std::string error, key, event_id, trace_id, span_id, parent_id;
  std::optional<work::StoredMessage> message;
};

// Leaves `service` empty. A body is cut at 64 kB.
Moment moment_of(const StepPlace& place, const Exchange& exchange, const Span& span,
                 bool with_message);

}  // namespace drom::history
