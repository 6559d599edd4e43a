// One span as the history and the live tap keep it. Plain data.
#pragma once

#include "spi/stored_work.hpp"
#include "spi/trace/observer.hpp"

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

inline bool is_failure(const Moment& moment) {
  return moment.outcome != SpanEnd::ok && moment.outcome != SpanEnd::stopped;
}

// By their beginning. A route and its first step can begin in the same microsecond.
inline auto order_of(const Moment& moment) {
  return std::tuple(moment.at, -moment.took, moment.level, std::string_view(moment.span_id),
                    moment.attempt);
}

// Leaves `service` empty. A body is cut at 64 kB. Message and error are masked, but for the secrets
// that only EngineProperties knows.
Moment moment_of(const StepPlace& place, const Exchange& exchange, const Span& span,
                 bool with_message);

// The parts of moment_of().
work::StoredMessage shown_copy(const Message& message);
std::string shown_error(std::string_view text);
std::string_view group_key_of(const Exchange& exchange);
std::string_view event_id_of(const Exchange& exchange);
std::string_view what_of(const StepPlace& place, const Span& span);
std::string span_text(uint64_t id);  // 16 hex digits; empty for 0

}  // namespace drom::history
