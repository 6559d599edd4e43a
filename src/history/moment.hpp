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

// Leaves `service` empty. A body is cut at 64 kB. Message and error are masked, but for the secrets
// that only EngineProperties knows.
Moment moment_of(const StepPlace& place, const Exchange& exchange, const Span& span,
                 bool with_message);

// The parts of moment_of().
work::StoredMessage shown_copy(const Message& message);
std::string shown_error(const Error& error);
std::string_view key_of(const Exchange& exchange);
std::string_view event_id_of(const Exchange& exchange);
std::string_view what_of(const StepPlace& place, const Span& span);
std::string span_text(uint64_t id);  // 16 hex digits; empty for 0

}  // namespace drom::history
