#include "otel/span_encoder.hpp"

#include <algorithm>
#include <cctype>

#include "base/text.hpp"
#include "config/secrets.hpp"
#include "generated/header_names.hpp"
#include "spi/call_id.hpp"
#include "spi/trace_context.hpp"

namespace drom::otel {
namespace {

// The fields of opentelemetry.proto.trace.v1.Span. A Link has the first two as well.
constexpr int kTraceField = 1;
constexpr int kIdField = 2;
constexpr int kStateField = 3;
constexpr int kParentField = 4;
constexpr int kNameField = 5;
constexpr int kKindField = 6;
constexpr int kStartField = 7;
constexpr int kEndField = 8;
constexpr int kAttributeField = 9;
constexpr int kDroppedAttributesField = 10;
constexpr int kLinkField = 13;
constexpr int kDroppedLinksField = 14;
constexpr int kStatusField = 15;
constexpr int kFlagsField = 16;

constexpr size_t kNameMax = 256;
constexpr size_t kMessageMax = 1024;

void write_span_id(WireWriter& out, int field, uint64_t id) {
  char bytes[8];
  for (size_t i = 0; i < sizeof bytes; ++i) bytes[i] = static_cast<char>(id >> (56 - 8 * i));
  out.bytes(field, {bytes, sizeof bytes});
}

void write_context(WireWriter& out, const TraceId& trace, uint64_t id) {
  out.bytes(kTraceField, {reinterpret_cast<const char*>(trace.data()), trace.size()});
  write_span_id(out, kIdField, id);
}

// What follows can be a statement, an expression or a query, with values in it.
std::string_view address_in(std::string_view endpoint) {
  return endpoint.substr(0, endpoint.find_first_of("? \t\r\n"));
}

SpanFacts generic_facts(const StepPlace& place) {
  if (place.level == SpanLevel::step)
    return {place.apart && !place.id.empty() ? place.name + " " + place.id : place.name};
  const std::string address(address_in(place.endpoint));
  SpanFacts out{place.level == SpanLevel::route ? place.route : "to " + address};
  if (!address.empty()) out.attributes.set("drom.endpoint", address);
  return out;
}

std::string_view name_of(SpanEnd outcome) {
  switch (outcome) {
    case SpanEnd::stopped: return "stopped";
    case SpanEnd::rolled_back: return "rolled_back";
    case SpanEnd::cancelled: return "cancelled";
    default: return "";
  }
}

void note_message(const Exchange& exchange, SpanNotes& notes) {
  const Headers& headers = exchange.message.headers;
  if (exchange.key.empty())
    notes.header("drom.key", exchange, kStoredEventKey);
  else
    notes.text("drom.key", exchange.key);
  const std::string_view event = headers.text(kStoredEventId);
  notes.text("drom.event_id", event.empty() ? headers.text(kEventId) : event);
}

bool is_letter_at(std::string_view text, size_t at) {
  return at < text.size() && is_letter_or_digit(text[at]);
}

}  // namespace

bool is_exported(const StepPlace& place, bool all_steps) {
  if (all_steps || place.level == SpanLevel::route) return true;
  // The span of the route that it calls would repeat that of a direct call.
  if (place.level == SpanLevel::send) return !place.calls_route;
  return place.traits.has_span;
}

// From the first quotation mark to the last one, because a quoted value can contain marks itself.
std::string without_quotations(std::string_view text) {
  constexpr std::string_view kMarks = "'\"";
  size_t first = text.find_first_of(kMarks);
  while (first != std::string_view::npos && first > 0 && is_letter_at(text, first - 1) &&
         text.substr(first).starts_with("'s "))
    first = text.find_first_of(kMarks, first + 1);
  if (first == std::string_view::npos) return std::string(text);
  std::string out = std::string(text.substr(0, first)) + "?";
  const size_t last = text.find_last_of(kMarks);
  const auto is_paired = [&](char mark) {
    return std::ranges::count(text.substr(first), mark) % 2 == 0;
  };
  if (std::ranges::all_of(kMarks, is_paired)) out.append(text.substr(last + 1));
  return out;
}

class SpanEncoder::Attributes final : public SpanNotes {
 public:
  Attributes(const SpanEncoder& encoder, std::string& out, size_t count, bool masks)
      : encoder_(encoder), out_(out), count_(count), masks_(masks) {}

  void text(std::string_view name, std::string_view value) override {
    if (value.empty() || !admit()) return;
    out_.attribute(kAttributeField, name, shown(value, encoder_.limits_.value_characters));
  }
  void number(std::string_view name, int64_t value) override {
    if (admit()) out_.attribute(kAttributeField, name, value);
  }
  void add(const Object& attributes) {
    for (const auto& [name, value] : attributes) {
      if (value.is_int())
        number(name, *value.as_int());
      else
        text(name, value.to_text());
    }
  }
  // Valid until the next call.
  std::string_view shown(std::string_view value, size_t characters_max) {
    if (masks_) value = masked_ = encoder_.masked(value);
    return valid_text(value, characters_max, valid_);
  }
  size_t count() const { return count_; }

 private:
  bool admit() { return ++count_ <= encoder_.limits_.attributes; }

  const SpanEncoder& encoder_;
  WireWriter out_;
  size_t count_;
  bool masks_;
  std::string masked_;
  std::string valid_;
};

// The colon makes it a URI, in which the values of properties such as `token` are masked too.
std::string SpanEncoder::masked(std::string_view text) const {
  return properties_.masked_label(":" + std::string(text)).substr(1);
}

SpanEncoder::Shape SpanEncoder::make_shape(const StepPlace& place, SpanFacts facts) const {
  if (facts.name.empty()) facts = generic_facts(place);
  Shape out;
  Attributes attributes(*this, out.attributes, 0, true);
  attributes.add(facts.attributes);
  attributes.text("drom.route", place.route);
  attributes.text("drom.step", place.id);
  out.name = attributes.shown(facts.name, kNameMax);
  out.kind = facts.kind;
  out.count = attributes.count();
  out.has_secret = (masked(place.endpoint) + out.name).contains("****");
  return out;
}

const SpanEncoder::Shape& SpanEncoder::shape_of(const StepPlace& place) {
  if (place.index >= shapes_.size()) shapes_.resize(place.index + 1);
  std::optional<Shape>& known = shapes_[place.index];
  if (known) return *known;
  const auto* const endpoint = dynamic_cast<const EndpointSpans*>(place.describer);
  known = make_shape(place, endpoint ? endpoint->fixed_facts(place.level) : SpanFacts());
  known->endpoint = endpoint;
  return *known;
}

// For a computed target, of which nothing is known beforehand.
std::optional<SpanEncoder::Shape> SpanEncoder::described(const StepPlace& place,
                                                         const Exchange& exchange) const {
  SpanFacts facts;
  place.describer->describe(place.level, exchange, facts);
  if (facts.name.empty()) return std::nullopt;
  const Value* const type = facts.attributes.find("error.type");
  std::string error_type = type ? type->to_text() : "";
  facts.attributes.erase("error.type");
  Shape out = make_shape(place, std::move(facts));
  out.error_type = std::move(error_type);
  return out;
}

void SpanEncoder::encode(const StepPlace& place, const Exchange& exchange, const Span& span,
                         std::string& out) {
  const Shape& fixed = shape_of(place);
  const std::optional<Shape> own =
      place.describer && !fixed.endpoint ? described(place, exchange) : std::nullopt;
  const Shape& shape = own ? *own : fixed;
  WireWriter wire(out);
  const size_t begin = wire.open(Envelope::kItemField);
  write_context(wire, span.context.trace, span.context.id);
  if (const TracePtr trace = trace_of(exchange);
      trace && trace->state && trace->context.trace == span.context.trace)
    wire.bytes(kStateField, *trace->state);
  if (span.parent != 0) write_span_id(wire, kParentField, span.parent);
  wire.fixed32(kFlagsField, span.remote_parent ? 0x301 : 0x101);  // sampled; remote or not
  wire.integer(kKindField, static_cast<uint64_t>(shape.kind));
  const nanoseconds began = span.began.time_since_epoch();
  wire.fixed64(kStartField, static_cast<uint64_t>(began.count()));
  wire.fixed64(kEndField, static_cast<uint64_t>((began + span.took).count()));

  out += shape.attributes;
  Attributes attributes(*this, out, shape.count,
                        shape.has_secret || properties_.has_vault_secrets());
  attributes.cut_short = span.outcome == SpanEnd::cancelled && !span.error;
  if (shape.endpoint) shape.endpoint->note(place.level, exchange, attributes);
  if (!shape.error_type.empty()) attributes.failed = true;
  if (!shape.error_type.empty()) attributes.error_type = shape.error_type;
  if (!own && !shape.endpoint) attributes.text("drom.target", address_in(span.endpoint));
  note_message(exchange, attributes);
  if (span.attempt > 1) attributes.number("drom.attempt", span.attempt);
  if (span.batch > 1) attributes.number("drom.batch", static_cast<int64_t>(span.batch));
  attributes.text("drom.outcome", name_of(span.outcome));
  write_status(span, attributes, wire);
  if (attributes.count() > limits_.attributes)
    wire.integer(kDroppedAttributesField, attributes.count() - limits_.attributes);
  wire.bytes(kNameField, attributes.span_name.empty()
                             ? shape.name
                             : attributes.shown(attributes.span_name, kNameMax));
  write_links(span, shape.kind, wire);
  wire.close(begin);
}

// A consumer links to the context in its message, also where that is its parent.
void SpanEncoder::write_links(const Span& span, SpanKind kind, WireWriter& out) const {
  size_t count = 0;
  const auto link = [&](const TraceId& trace, uint64_t id) {
    if (++count > limits_.links) return;
    const size_t begin = out.open(kLinkField);
    write_context(out, trace, id);
    out.close(begin);
  };
  if (kind == SpanKind::consumer && span.remote_parent && span.links.empty())
    link(span.context.trace, span.parent);
  for (const SpanContext& member : span.links) link(member.trace, member.id);
  if (count > limits_.links) out.integer(kDroppedLinksField, count - limits_.links);
}

// The hint of an error is left out: it has the excerpts of bodies.
void SpanEncoder::write_status(const Span& span, Attributes& attributes, WireWriter& out) const {
  const bool failed = span.outcome == SpanEnd::failed || span.outcome == SpanEnd::cancelled ||
                      (span.outcome == SpanEnd::rolled_back && span.error);
  const Error* const error = failed ? span.error : nullptr;
  if (error) attributes.text("drom.failed_at", error->where);
  if (!attributes.failed.value_or(failed)) return;
  std::string_view type = attributes.error_type;
  if (type.empty() && error) type = error->type.empty() ? to_string(error->kind) : error->type;
  if (type.empty()) type = span.outcome == SpanEnd::cancelled ? "cancelled" : "_OTHER";
  attributes.text("error.type", type);
  const size_t begin = out.open(kStatusField);
  if (error) {
    const std::string said =
        without_quotations(mask_secrets(properties_.masked(masked(error->what))));
    out.bytes(2, attributes.shown(said, kMessageMax));
  }
  out.integer(3, 2);  // the code: error
  out.close(begin);
}

}  // namespace drom::otel
