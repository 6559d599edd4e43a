// Writes spans in OTLP's wire format. What is equal for all spans of a place is encoded once.
// Event loop thread only.
#pragma once

#include "engine/engine_properties.hpp"
#include "otel/settings.hpp"
#include "spi/span_names.hpp"

namespace drom::otel {

// Routes, sends, and steps that wait or enclose others. With `all_steps`, every place.
bool is_exported(const StepPlace& place, bool all_steps);

// An error's text without what it quotes, which can be part of a body or a value of a statement.
std::string without_quotations(std::string_view text);

class SpanEncoder {
 public:
  // `properties` knows the secrets, and outlives the encoder.
  SpanEncoder(const EngineProperties& properties, SpanLimits limits)
      : properties_(properties), limits_(limits) {}

  // Appends an item for Envelope::wrap().
  void encode(const StepPlace& place, const Exchange& exchange, const Span& span, std::string& out);

 private:
  class Attributes;
  struct Shape {
    std::string name;
    SpanKind kind = SpanKind::internal;
    std::string attributes;  // encoded
    size_t count = 0;        // of those, with the dropped ones
    const EndpointSpans* endpoint = nullptr;
    bool has_secret = false;  // then notes can have it too
    std::string error_type;   // if the describer says that the span has failed
  };

  const Shape& shape_of(const StepPlace& place);
  std::optional<Shape> described(const StepPlace& place, const Exchange& exchange) const;
  Shape make_shape(const StepPlace& place, SpanFacts facts) const;
  std::string masked(std::string_view text) const;
  void write_links(const Span& span, SpanKind kind, WireWriter& out) const;
  void write_status(const Span& span, Attributes& attributes, WireWriter& out) const;

  const EngineProperties& properties_;
  SpanLimits limits_;
  std::vector<std::optional<Shape>> shapes_;  // by the index of the place
};

}  // namespace drom::otel
