#include "spi/trace_context.hpp"

#include <algorithm>

#include "base/byte_order.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "model/attachment.hpp"

namespace drom {
namespace {

constexpr size_t kTraceparentSize = 55, kTraceIdAt = 3, kSpanIdAt = 36, kTraceFlagsAt = 53;
constexpr size_t kStateMembersMax = 32, kStatePartMax = 256;
constexpr size_t kStateBytesMax = 512, kLongStateMember = 128;
constexpr std::string_view kLowerHex = "0123456789abcdef";

// lint: allow(global) Log::write() has no other way to its exchange
constinit thread_local const SpanContext* logged_span = nullptr;

std::optional<uint64_t> lower_hex_number(std::string_view digits) {
  if (digits.find_first_not_of(kLowerHex) != kNone) return std::nullopt;
  return from_hex(digits).transform(big_endian);
}

bool is_state_member(std::string_view member) {
  const size_t equals = member.find('=');
  if (equals == std::string_view::npos) return false;
  const std::string_view key = member.substr(0, equals), value = member.substr(equals + 1);
  const auto begins_key = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  const auto in_key = [&](char c) {
    return begins_key(c) || std::string_view("_-*/@").contains(c);
  };
  const auto in_value = [](char c) { return c >= ' ' && c <= '~' && c != '='; };
  return !key.empty() && key.size() <= kStatePartMax && begins_key(key.front()) &&
         std::ranges::all_of(key, in_key) && !value.empty() && value.size() <= kStatePartMax &&
         std::ranges::all_of(value, in_value);
}

const Headers::Entry* wire_header(const Headers& headers, std::string_view name) {
  for (const Headers::Entry& entry : headers)
    if (entry.origin != HeaderOrigin::parameter && iequals(entry.first, name)) return &entry;
  return nullptr;
}

// HTTP may split the list over several fields.
std::string state_in(const Headers& headers) {
  const Headers::Entry* const entry = wire_header(headers, kTracestate);
  if (!entry) return {};
  if (!entry->second.as_list()) return std::string(entry->second.raw());
  std::string joined;
  for (const Value& field : *entry->second.as_list()) joined.append(field.raw()).append(",");
  return joined;
}

SpanContext carried_context(const Trace& trace) {
  return {trace.context.trace, trace.carried, trace.context.sampled};
}

bool names_own_context(const Headers& headers, const Trace& trace) {
  const Headers::Entry* const entry = wire_header(headers, kTraceparent);
  if (!entry || entry->origin != HeaderOrigin::route) return false;
  const std::optional<SpanContext> named = parse_traceparent(entry->second.raw());
  return named && named->trace != trace.context.trace && named->trace != trace.in_header;
}

}  // namespace

std::optional<SpanContext> parse_traceparent(std::string_view text) {
  text = trim(text);
  if (text.size() < kTraceparentSize || text.starts_with("ff")) return std::nullopt;
  for (const size_t field : {kTraceIdAt, kSpanIdAt, kTraceFlagsAt})
    if (text[field - 1] != '-') return std::nullopt;
  // Only a later version can have further fields.
  if (text.size() > kTraceparentSize && (text.starts_with("00") || text[kTraceparentSize] != '-'))
    return std::nullopt;
  const std::optional<uint64_t> id = lower_hex_number(text.substr(kSpanIdAt, 16));
  const std::optional<uint64_t> flags = lower_hex_number(text.substr(kTraceFlagsAt, 2));
  if (!lower_hex_number(text.substr(0, 2)) || !id || *id == 0 || !flags) return std::nullopt;
  SpanContext out{.id = *id, .sampled = (*flags & 1U) != 0};
  for (size_t i = 0; i < out.trace.size(); ++i) {
    const std::optional<uint64_t> byte = lower_hex_number(text.substr(kTraceIdAt + 2 * i, 2));
    if (!byte) return std::nullopt;
    out.trace[i] = static_cast<uint8_t>(*byte);
  }
  if (out.trace == TraceId{}) return std::nullopt;
  return out;
}

std::string to_traceparent(const SpanContext& context) {
  std::string out(kTraceparentSize, '0');
  for (const size_t field : {kTraceIdAt, kSpanIdAt, kTraceFlagsAt}) out[field - 1] = '-';
  for (size_t i = 0; i < context.trace.size(); ++i) {
    out[kTraceIdAt + 2 * i] = kLowerHex[context.trace[i] >> 4U];
    out[kTraceIdAt + 2 * i + 1] = kLowerHex[context.trace[i] & 15U];
    out[kSpanIdAt + i] = kLowerHex[context.id >> (60 - 4 * i) & 15U];
  }
  if (context.sampled) out.back() = '1';
  return out;
}

std::string checked_tracestate(std::string_view text) {
  std::vector<std::string_view> members;
  size_t bytes = 0;  // with a comma behind each member
  while (!text.empty()) {
    const std::string_view field = take_field(text, ',');
    const std::string_view member = trim(field);
    if (member.empty()) continue;
    if (members.size() == kStateMembersMax || !is_state_member(member)) return {};
    members.push_back(member);
    bytes += member.size() + 1;
  }
  // As W3C advises: first the long members go, then the last ones.
  for (const size_t longer_than : {kLongStateMember, size_t{0}}) {
    for (size_t i = members.size(); i-- > 0 && bytes > kStateBytesMax + 1;)
      if (members[i].size() > longer_than) bytes -= std::exchange(members[i], {}).size() + 1;
  }
  std::string out;
  for (const std::string_view member : members)
    if (!member.empty()) out.append(out.empty() ? "" : ",").append(member);
  return out;
}

std::optional<SpanContext> context_in(const Headers& headers) {
  const Headers::Entry* const entry = wire_header(headers, kTraceparent);
  return entry ? parse_traceparent(entry->second.raw()) : std::nullopt;
}

TracePtr trace_of(const Exchange& exchange) { return attached<Trace>(exchange); }

void set_trace(Exchange& exchange, TracePtr trace) {
  if (trace_of(exchange)) detach<Trace>(exchange);
  if (trace)
    attach_lasting(exchange, typeid(Trace), std::const_pointer_cast<Trace>(std::move(trace)));
}

TracePtr remote_trace(const SpanContext& parent, std::string_view state) {
  Trace out{.context = parent, .carried = parent.id, .remote = parent.id};
  out.nearest.fill(parent.id);
  if (std::string checked = checked_tracestate(state); !checked.empty())
    out.state = std::make_shared<const std::string>(std::move(checked));
  return std::make_shared<const Trace>(std::move(out));
}

TracePtr trace_in(const Headers& headers) {
  const std::optional<SpanContext> parent = context_in(headers);
  return parent ? remote_trace(*parent, state_in(headers)) : nullptr;
}

TracePtr note_attempt(Exchange& exchange, int attempt) {
  TracePtr outer = trace_of(exchange);
  if (!outer) return outer;
  const auto again = std::make_shared<Trace>(*outer);
  again->attempt = attempt;
  set_trace(exchange, again);
  return outer;
}

std::string stored_trace(const Exchange& exchange) {
  const TracePtr trace = trace_of(exchange);
  if (!trace) return {};
  return to_traceparent(carried_context(*trace)) + (trace->state ? *trace->state : "");
}

TracePtr restored_trace(std::string_view stored) {
  const std::optional<SpanContext> parent = parse_traceparent(stored.substr(0, kTraceparentSize));
  return parent ? remote_trace(*parent, stored.substr(kTraceparentSize)) : nullptr;
}

bool carries_trace(const Exchange& exchange) {
  const TracePtr trace = trace_of(exchange);
  return trace && trace->place &&
         exchange.message.headers.text(kTraceparent) == to_traceparent(carried_context(*trace));
}

void GroupLinks::add(const Exchange& member) {
  if (!member.attachments || members.size() >= kMax) return;
  if (const TracePtr trace = trace_of(member)) members.push_back(carried_context(*trace));
}

void GroupLinks::put_on(Exchange& merged) {
  if (members.empty()) return;
  if (!trace_of(merged)) set_trace(merged, remote_trace(members.front(), {}));
  attach(merged, std::make_shared<GroupLinks>(std::move(*this)));
}

std::vector<SpanContext> GroupLinks::take_from(Exchange& merged) {
  const std::shared_ptr<GroupLinks> links = attached<GroupLinks>(merged);
  if (!links) return {};
  detach<GroupLinks>(merged);
  std::vector<SpanContext> out = std::move(links->members);
  // The parts of one split name the same span.
  out.erase(std::ranges::unique(out, {}, &SpanContext::id).begin(), out.end());
  return out;
}

void CarriedTrace::Change::make(Headers& headers, std::string_view name, std::string text) {
  for (const Headers::Entry& entry : headers)
    if (iequals(entry.first, name)) before.push_back(entry);
  value = std::move(text);
  made = !value.empty() || !before.empty();
  if (!value.empty()) return headers.set(name, value);
  if (made) headers.erase(name);
}

void CarriedTrace::Change::undo(Headers& headers, std::string_view name) {
  if (!made || headers.text(name) != value) return;
  if (before.empty()) headers.erase(name);
  for (size_t i = before.size(); i-- > 0;) {
    Headers::Entry& entry = before[i];
    if (i + 1 == before.size()) {
      headers.set(entry.first, std::move(entry.second), entry.origin);
    } else {
      headers.set_before(entry.first, std::move(entry.second), entry.origin);
    }
  }
}

CarriedTrace::CarriedTrace(Exchange& exchange) {
  const TracePtr trace = trace_of(exchange);
  Headers& headers = exchange.message.headers;
  if (!trace || names_own_context(headers, *trace)) return;
  parent_.make(headers, kTraceparent, to_traceparent(carried_context(*trace)));
  state_.make(headers, kTracestate, trace->state ? *trace->state : std::string());
}

void CarriedTrace::restore(Exchange& exchange) {
  Headers& headers = exchange.message.headers;
  if (!parent_.made || headers.text(kTraceparent) != parent_.value) return;
  parent_.undo(headers, kTraceparent);
  state_.undo(headers, kTracestate);
}

const SpanContext* TracedLog::current() { return logged_span; }

void TracedLog::enter(TracePtr trace) {
  trace_ = std::move(trace);
  if (trace_) outer_ = std::exchange(logged_span, &trace_->context);
}

void TracedLog::leave() { logged_span = outer_; }

}  // namespace drom
