#include "outbox/table/message.hpp"

#include <algorithm>

#include "base/base64.hpp"
#include "base/utf8.hpp"
#include "drom/base/json.hpp"
#include "outbox/table/sql.hpp"

namespace drom::outbox {
namespace {

// A header or key that is no JSON value: {"$bytes": "base64"}.
constexpr std::string_view kBytesMark = "$bytes";

bool starts_with_ignoring_case(std::string_view text, std::string_view prefix) {
  return text.size() >= prefix.size() && iequals(text.substr(0, prefix.size()), prefix);
}

// UTF-8 without NUL, which text columns of every database accept.
bool is_clean_text(std::string_view text) {
  return text.find('\0') == std::string_view::npos &&
         find_invalid_utf8(text) == std::string_view::npos;
}

// Other programs write rows too, so any amount of padding is accepted, and a last digit that
// completes no byte is ignored.
std::optional<std::string> from_base64(std::string text) {
  constexpr std::string_view kDigits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  while (text.ends_with('=')) text.pop_back();
  if (text.find_first_not_of(kDigits) != std::string::npos) return std::nullopt;
  if (text.size() % 4 == 1) text.pop_back();
  if (text.empty()) return text;
  text.resize((text.size() + 3) / 4 * 4, '=');
  return decode_base64(text);
}

Value to_json_value(const Value& value) {
  const std::string* text = value.as_text();
  if (value.is_bytes() ? value.is_readable() : !text || is_clean_text(*text)) return value;
  Object marked;
  marked.append(std::string(kBytesMark), text ? Value(Bytes(*text)) : value);
  return marked;
}

Value from_json_value(Value value) {
  const Object* object = value.as_object();
  if (!object || object->size() != 1) return value;
  const Value* bytes = object->find(kBytesMark);
  if (!bytes || !bytes->is_text()) return value;
  std::optional<std::string> decoded = from_base64(*bytes->as_text());
  return decoded ? Value(Bytes(std::move(*decoded))) : value;
}

Value restored_key(Value stored) {
  const std::string* text = stored.as_text();
  if (!text || !text->starts_with("{\"" + std::string(kBytesMark))) return stored;
  Result<Value> parsed = parse_json(*text);
  return parsed ? from_json_value(std::move(*parsed)) : stored;
}

// Writers can put texts into payload_bytes. A byte order mark is not part of the text, but is
// forwarded with it.
Value received(Value payload) {
  if (const Bytes* const bytes = payload.as_bytes()) return Value(Bytes::received(*bytes));
  if (!payload.raw().starts_with(kByteOrderMark)) return payload;
  return Value(Bytes::received(Bytes(std::string(payload.raw()))));
}

Result<void> restore_headers(const Value& stored, Headers& headers) {
  const std::string_view text = stored.raw();
  if (text.empty()) return {};
  Result<Value> parsed = parse_json(text);
  if (!parsed || !parsed->is_object())
    return Error(ErrorKind::data, "the column headers holds no JSON object",
                 "write it like {\"content-type\": \"application/json\"}, or leave it null");
  for (auto& [name, value] : parsed->object())
    if (!is_engine_header(name)) headers.set(name, from_json_value(std::move(value)));
  return {};
}

// External writers seldom specify a content type.
bool looks_like_json(const Value& body) {
  constexpr std::string_view kBlank = " \t\r\n";
  if (!body.is_text()) return false;
  const std::string_view text = body.raw();
  const size_t first = text.find_first_not_of(kBlank);
  if (first == std::string_view::npos) return false;
  const char last = text[text.find_last_not_of(kBlank)];
  return (text[first] == '{' && last == '}') || (text[first] == '[' && last == ']');
}

}  // namespace

bool HeaderFilter::passes(std::string_view name) const {
  if (is_engine_header(name)) return false;
  // These headers describe the incoming event, not the outgoing one.
  if (iequals(name, kEventIdHeader) || iequals(name, kEventTypeHeader)) return false;
  if (iequals(name, "content-type") || iequals(name, "traceparent") || iequals(name, "tracestate"))
    return true;
  if (names(name)) return true;
  if (is_private_header(name)) return false;
  return std::ranges::any_of(patterns_, [&](const std::string& pattern) {
    return pattern.ends_with('*') &&
           starts_with_ignoring_case(name, std::string_view(pattern).substr(0, pattern.size() - 1));
  });
}

bool HeaderFilter::names(std::string_view name) const {
  return std::ranges::any_of(patterns_,
                             [&](const std::string& pattern) { return iequals(pattern, name); });
}

std::string storable_error(std::string text) {
  constexpr size_t kMax = 2000;
  text.resize(std::min(text.size(), 2 * kMax));
  std::erase(text, '\0');
  for (size_t at = find_invalid_utf8(text); at != std::string::npos; at = find_invalid_utf8(text))
    text[at] = '?';
  if (text.size() <= kMax) return text;
  size_t end = kMax;
  while (end > 0 && is_utf8_tail(text[end])) --end;
  text.resize(end);
  return text;
}

StoredBody store_body(const Value& body) {
  StoredBody out;
  switch (body.kind()) {
    case Value::Kind::null: return out;
    case Value::Kind::text:
    case Value::Kind::bytes: {
      const std::string_view text = body.is_bytes() ? body.as_bytes()->in_utf8() : body.raw();
      if (is_clean_text(text)) {
        out.text = body.is_text() ? body : Value(text);
      } else {
        out.bytes = body.is_bytes() ? body : Value(Bytes(std::string(text)));
      }
      return out;
    }
    default:
      out.text = to_json(body);
      out.json = true;
      return out;
  }
}

Value store_key(const Value& key) {
  std::string text = key.to_text();
  if (text.empty()) return Value();
  if (is_clean_text(text)) return Value(std::move(text));
  return Value(to_json(to_json_value(Value(std::move(text)))));
}

Value store_headers(const Headers& headers, const HeaderFilter& filter, bool json_body) {
  Object kept;
  for (const Headers::Entry& entry : headers)
    if (!is_local_header(entry) && filter.passes(entry.first) &&
        (!stays_behind(entry) || filter.names(entry.first)))
      kept.append(entry.first, to_json_value(entry.second));
  if (json_body && !headers.find("content-type")) kept.append("content-type", "application/json");
  return kept.empty() ? Value() : Value(to_json(Value(std::move(kept))));
}

Result<Exchange> restore(RelayRow row) {
  List& columns = row.columns;
  Exchange exchange;
  exchange.delivery = static_cast<uint64_t>(row.id);
  Headers& headers = exchange.message.headers;
  headers.reserve(10);
  Result<void> restored = restore_headers(columns[kColHeaders], headers);
  if (!restored) return std::move(restored.error());
  headers.set(kEventIdHeader, columns[kColEventId]);
  if (!columns[kColType].is_null()) headers.set(kEventTypeHeader, columns[kColType]);
  exchange.key = columns[kColKey].to_text();
  headers.append("outbox.id", row.id);
  headers.append("outbox.eventId", std::move(columns[kColEventId]));
  headers.append("outbox.key", restored_key(std::move(columns[kColKey])));
  headers.append("outbox.type", std::move(columns[kColType]));
  headers.append("outbox.attempts", row.attempts);
  headers.append("outbox.createdAt", std::move(columns[kColCreatedAt]));
  const bool has_bytes = columns[kColPayload].is_null();
  exchange.message.body = received(std::move(columns[has_bytes ? kColPayloadBytes : kColPayload]));
  if (!headers.find("content-type") && looks_like_json(exchange.message.body))
    headers.append("content-type", "application/json");
  return exchange;
}

relay::Settled settled_row(int64_t id, const Receipt& receipt, uint64_t dice) {
  relay::Settled out;
  if (receipt.outcome == Outcome::failed && receipt.exchange.error)
    out = relay::Settled::failure(id, *receipt.exchange.error);
  out.id = id;
  out.event = receipt.exchange.message.headers.text("outbox.eventId");
  out.dice = dice;
  if (receipt.outcome == Outcome::failed) out.fate = relay::Fate::failed;
  if (receipt.outcome == Outcome::done) out.fate = relay::Fate::done;
  return out;
}

}  // namespace drom::outbox
