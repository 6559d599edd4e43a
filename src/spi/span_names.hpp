// How an endpoint describes its spans, by OpenTelemetry's semantic conventions 1.44. Those for
// messaging are not stable, so their names are written here only. Event loop thread only.
#pragma once

#include <optional>

#include "spi/trace/observer.hpp"

namespace drom {

// Takes what differs from message to message.
class SpanNotes {
 public:
  virtual ~SpanNotes() = default;
  virtual void text(std::string_view name, std::string_view value) = 0;  // ignores an empty value
  virtual void number(std::string_view name, int64_t value) = 0;
  // Copies a header that is a text or an integer.
  void header(std::string_view name, const Exchange& exchange, std::string_view from);
  // An HTTP status. It decides whether the span has failed: a 4xx counts for the client only.
  void http_status(int status, SpanKind kind);

  bool cut_short = false;      // given: the work was cancelled, so the exchange tells no result
  std::string span_name;       // empty: the fixed one
  std::optional<bool> failed;  // replaces the outcome of the exchange
  std::string error_type;      // empty: that of the error
};

// A second base of an endpoint. An exporter asks for the fixed facts once, and for notes per span.
class EndpointSpans : public SpanDescriber {
 public:
  // Without a name, the span gets the generic one.
  virtual SpanFacts fixed_facts(SpanLevel level) const = 0;
  virtual void note(SpanLevel, const Exchange&, SpanNotes&) const {}
  void describe(SpanLevel level, const Exchange& exchange, SpanFacts& facts) const final;
};

// While `on`, connectors keep what their spans need and the message can lose, such as a request's
// method. Set before the start.
struct SpanExport {
  static SpanExport& of(Lifetime& engine) {
    return engine.shared<SpanExport>(std::make_shared<SpanExport>);
  }
  bool on = false;
};

void add_server(SpanFacts& facts, std::string_view host, int port);

namespace messaging {

inline constexpr std::string_view kDestination = "messaging.destination.name";
inline constexpr std::string_view kPartition = "messaging.destination.partition.id";
inline constexpr std::string_view kMessageId = "messaging.message.id";
inline constexpr std::string_view kBatchCount = "messaging.batch.message_count";
inline constexpr std::string_view kKafkaOffset = "messaging.kafka.offset";
inline constexpr std::string_view kKafkaKey = "messaging.kafka.message.key";
inline constexpr std::string_view kRoutingKey = "messaging.rabbitmq.destination.routing_key";

struct Destination {
  std::string_view system;
  std::string name;  // with ${...}: a template; empty: it varies
  std::string group{};
  std::string subscription{};
  bool stores = false;  // a send only writes the message down; a relay sends it
};

// "process NAME" for a route, "send NAME" or "create NAME" for a send.
SpanFacts facts(SpanLevel level, const Destination& destination);

}  // namespace messaging
}  // namespace drom
