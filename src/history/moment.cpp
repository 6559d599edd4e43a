#include "history/moment.hpp"

#include "base/answer.hpp"
#include "base/hex.hpp"
#include "base/utf8.hpp"
#include "config/secrets.hpp"
#include "spi/call_id.hpp"
#include "spi/operate/shown_message.hpp"

namespace drom::history {
namespace {

constexpr size_t kBodyMax = size_t{64} * 1024;
constexpr size_t kHeaderMax = 4096, kHeadersMax = 100, kErrorMax = 2000;
constexpr size_t kMargin =
    1024;  // masked with the rest, so that a cut does not hide a secret's sign

std::string cut_text(const Value& value, size_t most) {
  if (value.is_text() || value.is_bytes()) return std::string(utf8_prefix(value.letters(), most));
  return std::string(utf8_prefix(value.to_text(), most));
}

}  // namespace

work::StoredMessage shown_copy(const Message& message) {
  work::StoredMessage out{.body = cut_text(message.body, kBodyMax + kMargin)};
  for (const auto& [name, value] : message.headers) {
    if (out.headers.size() == kHeadersMax) break;
    if (out.headers.find(name)) continue;
    const bool has_size = value.is_list() || value.is_object() || value.raw().size() > kHeaderMax;
    const bool is_long = has_size && value.to_text().size() > kHeaderMax;
    out.headers.append(name, is_long ? Value(cut_text(value, kHeaderMax)) : value);
  }
  out = work::masked(std::move(out));
  out.body.resize(utf8_prefix(out.body, kBodyMax).size());
  return out;
}

std::string shown_error(std::string_view text) {
  return std::string(utf8_prefix(mask_secrets(utf8_prefix(text, kErrorMax + kMargin)), kErrorMax));
}

std::string_view group_key_of(const Exchange& exchange) {
  const Value* const group = exchange.properties.find("CamelAggregatedCorrelationKey");
  return group ? group->raw() : std::string_view();
}

std::string_view event_id_of(const Exchange& exchange) {
  const Value* const id = exchange.message.headers.find(kEventId);
  return id ? id->raw() : std::string_view();
}

std::string_view what_of(const StepPlace& place, const Span& span) {
  if (!span.endpoint.empty()) return span.endpoint;
  return place.endpoint.empty() || place.level == SpanLevel::step ? place.name : place.endpoint;
}

std::string span_text(uint64_t id) { return id == 0 ? "" : hex_number(id); }

Moment moment_of(const StepPlace& place, const Exchange& exchange, const Span& span,
                 bool with_message) {
  using std::chrono::microseconds;
  Moment out;
  out.at = std::chrono::duration_cast<microseconds>(span.began.time_since_epoch());
  out.took = std::chrono::duration_cast<microseconds>(span.took);
  out.route = place.route;
  out.step = place.id;
  out.level = place.level;
  out.what = what_of(place, span);
  out.outcome = span.outcome;
  out.attempt = span.attempt;
  if (span.error) out.error = shown_error(with_answer(*span.error));
  out.key = exchange.key.empty() ? group_key_of(exchange) : exchange.key;
  out.event_id = event_id_of(exchange);
  if (span.context.trace != TraceId{}) out.trace_id = to_hex(span.context.trace);
  out.span_id = span_text(span.context.id);
  out.parent_id = span_text(span.parent);
  if (with_message) out.message = shown_copy(exchange.message);
  return out;
}

}  // namespace drom::history
