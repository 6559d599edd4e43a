#include "outbox/table/message.hpp"

#include <algorithm>

#include "base/base64.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "drom/base/json.hpp"
#include "model/common_fields.hpp"
#include "model/record_headers.hpp"
#include "outbox/table/sql.hpp"
#include "spi/attachments/expiry.hpp"
#include "spi/attachments/tenant.hpp"
#include "spi/envelope.hpp"
#include "spi/header_types.hpp"
#include "spi/storable.hpp"
#include "sql/storable_error.hpp"

namespace drom::outbox {
namespace {

// A header or key that is no JSON value: {"$bytes": "base64"}.
constexpr std::string_view kBytesMark = "$bytes";
// Members of the column `headers` that are no headers. Every release skips names with this prefix.
constexpr std::string_view kReceived = "drom.received";  // the names that came from the wire
constexpr std::string_view kLocal = "drom.local";        // headers that are read, but not sent on
constexpr std::string_view kCaught = "drom.caught";
constexpr std::string_view kOwnTenant = "drom.tenant";
constexpr std::string_view kRepeats = "drom.repeats";    // the later values of names: [name, value]
constexpr std::string_view kEnvelope = "drom.envelope";  // the properties of a broker's record

// UTF-8 without NUL, which text columns of every database accept.
bool is_clean_text(std::string_view text) {
  return !text.contains('\0') && find_invalid_utf8(text) == std::string_view::npos;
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

// `sql:` does not bind a `request` field by its name. After a row, that holds only for fields that
// browsers add: a relay can rely on the others.
void mark_received(const List& names, Headers& headers) {
  for (const Value& name : names) {
    const Value* const value = headers.find(name.raw());
    if (!value) continue;
    headers.set(name.raw(), *value,
                is_of_every_request(name.raw()) ? HeaderOrigin::request : HeaderOrigin::answer);
  }
}

bool is_of_envelope(std::string_view name) {
  return name == kHeaderTypes || envelope::is_property_header(name);
}

Result<Value> parse_headers(const Value& stored) {
  // Release 0.4 writes a repeated header as two members of one name, of which the last counts.
  Result<Value> parsed = stored.is_object() ? Result<Value>(stored) : read_json(stored.raw());
  // A json column holds the text of a log's row as a string.
  if (parsed && parsed->is_text()) return read_json(std::string(parsed->raw()));
  return parsed;
}

// Returns whether the row has the envelope of a record.
Result<bool> restore_headers(const Value& stored, StoredTenant tenant, Exchange& exchange) {
  Headers& headers = exchange.message.headers;
  if (stored.raw().empty() && !stored.is_object()) return false;
  Result<Value> parsed = parse_headers(stored);
  if (!parsed || !parsed->is_object())
    return Error(ErrorKind::data, "the column headers holds no JSON object",
                 "write it like {\"content-type\": \"application/json\"}, or leave it null");
  for (auto& [name, value] : parsed->object())
    if (!is_engine_header(name)) headers.set(name, from_json_value(std::move(value)));
  const Object& members = *parsed->as_object();
  if (const Value* const names = members.find(kReceived); names && names->is_list())
    mark_received(*names->as_list(), headers);
  if (const Value* const repeats = members.find(kRepeats); repeats && repeats->is_list())
    for (const Value& one : *repeats->as_list())
      if (const List* const pair = one.as_list();
          pair && pair->size() == 2 && headers.find(pair->front().raw()))
        headers.append(pair->front().to_text(), from_json_value(pair->back()));
  if (const Value* const kept = members.find(kEnvelope); kept && kept->is_object())
    for (const auto& [name, value] : *kept->as_object())
      if (is_of_envelope(name)) headers.set(name, from_json_value(value));
  if (const Value* const local = members.find(kLocal); local && local->is_object())
    for (const auto& [name, value] : *local->as_object())
      if (!is_engine_header(name))
        headers.set_before(name, from_json_value(value), HeaderOrigin::parameter);
  if (const Value* const replay = members.find(kReplayHeader)) headers.set(kReplayHeader, *replay);
  if (const Value* const caught = members.find(kCaught)) exchange.caught = restore_error(*caught);
  if (const Value* const own = members.find(kOwnTenant); own && tenant == StoredTenant::attached)
    set_tenant(exchange, restored_tenant(*own));
  const bool has_envelope = members.find(kEnvelope) != nullptr;
  if (!has_envelope && members.find(kReceived)) headers.set(kWithoutEnvelope, true);
  return has_envelope;
}

// True for what append_latest() has put before the values of a name.
bool shadows_repeats(const Headers& headers, const Headers::Entry& shadow) {
  return std::ranges::any_of(headers, [&](const Headers::Entry& entry) {
    return entry.origin == HeaderOrigin::route && iequals(entry.first, shadow.first) &&
           is_repeated_later(headers, entry);
  });
}

// External writers seldom specify a content type.
bool looks_like_json(const Value& body) {
  constexpr std::string_view kBlank = " \t\r\n";
  if (!body.is_text()) return body.is_object() || body.is_list();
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
  return std::ranges::any_of(patterns_, [&](const std::string& pattern) {
    return pattern.ends_with('*') &&
           has_prefix_ignoring_case(name, std::string_view(pattern).substr(0, pattern.size() - 1));
  });
}

bool HeaderFilter::names(std::string_view name) const {
  return std::ranges::any_of(patterns_,
                             [&](const std::string& pattern) { return iequals(pattern, name); });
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

Value store_headers(const Headers& headers, const HeaderFilter& filter, bool json_body,
                    const Error* caught, const OwnTenant* tenant) {
  Object kept, local, properties;
  List received, repeats;
  kept.ignore_case();
  const auto keep = [&](const std::string& name, const Value& value) {
    if (kept.find(name))
      repeats.emplace_back(List{name, to_json_value(value)});
    else
      kept.append(name, to_json_value(value));
  };
  for (const Headers::Entry& entry : headers) {
    const auto& [name, value] = entry;
    if (filter.keeps_envelope() && is_of_envelope(name))
      properties.set(name, value.as_time()
                               ? Value(value.as_time()->time_since_epoch() / milliseconds(1))
                               : to_json_value(value));
    if (!filter.passes(name)) continue;
    const bool named = filter.names(name);
    const bool resembles = nature_of(name) == HeaderNature::credential && !is_credential(entry);
    if (entry.origin == HeaderOrigin::parameter) {
      if (named || shadows_repeats(headers, entry)) local.set(name, to_json_value(value));
    } else if (!stays_behind(entry)) {
      keep(name, value);
      if (came_by_http(entry)) received.emplace_back(name);
    } else if (named || resembles) {
      // To name such a header in the option is to ask that it is sent on.
      if (named || !came_by_http(entry))
        keep(name, value);
      else if (!local.find(name))
        local.append(name, to_json_value(value));
    }
  }
  if (json_body && !headers.find("content-type")) kept.append("content-type", "application/json");
  if (!received.empty()) kept.append(std::string(kReceived), std::move(received));
  if (!repeats.empty()) kept.append(std::string(kRepeats), std::move(repeats));
  if (filter.keeps_envelope()) kept.append(std::string(kEnvelope), std::move(properties));
  if (!local.empty()) kept.append(std::string(kLocal), std::move(local));
  if (tenant) kept.append(std::string(kOwnTenant), stored_tenant(*tenant));
  if (caught) {
    Error clean = *caught;
    for (std::string* const text : {&clean.what, &clean.where, &clean.hint, &clean.type})
      *text = sql::storable_error(std::move(*text));
    kept.append(std::string(kCaught), store_error(clean));
  }
  return kept.empty() ? Value() : Value(to_json(Value(std::move(kept))));
}

Value with_next_replay(const Value& stored) {
  Result<Value> parsed =
      stored.raw().empty() && !stored.is_object() ? Value(Object()) : parse_headers(stored);
  if (!parsed || !parsed->is_object()) return stored;
  const Value* const last = parsed->as_object()->find(kReplayHeader);
  parsed->object().set(kReplayHeader, (last ? last->to_int().value_or(0) : 0) + 1);
  return to_json(*parsed);
}

void drop_repeats(Object& members, std::string_view name) {
  Value* const repeats = members.find(kRepeats);
  const auto is_of_name = [&](const Value& one) {
    return one.is_list() && !one.as_list()->empty() && iequals(one.as_list()->front().raw(), name);
  };
  if (!repeats || !repeats->is_list() || std::erase_if(repeats->list(), is_of_name) == 0) return;
  if (Value* const local = members.find(kLocal); local && local->is_object())
    local->object().erase(name);
}

Result<Exchange> restore(RelayRow row, StoredTenant tenant) {
  List& columns = row.columns;
  Exchange exchange;
  exchange.delivery = static_cast<uint64_t>(row.id);
  if (row.expires_at != SteadyTime::max())
    attach_lasting(exchange, typeid(EventExpiry),
                   std::make_shared<EventExpiry>(EventExpiry{row.expires_at}));
  Headers& headers = exchange.message.headers;
  headers.reserve(10);
  Result<bool> is_record = restore_headers(columns[kColHeaders], tenant, exchange);
  if (!is_record) return std::move(is_record.error());
  headers.set(kEventIdHeader, columns[kColEventId]);
  if (!columns[kColType].is_null()) headers.set(kEventTypeHeader, columns[kColType]);
  Value key = restored_key(std::move(columns[kColKey]));
  exchange.key = key.is_bytes() ? std::string(key.raw()) : key.to_text();
  headers.append("outbox.id", row.id);
  headers.append("outbox.eventId", std::move(columns[kColEventId]));
  headers.append("outbox.key", std::move(key));
  headers.append("outbox.type", std::move(columns[kColType]));
  headers.append("outbox.attempts", row.attempts);
  headers.append("outbox.createdAt", std::move(columns[kColCreatedAt]));
  const bool has_bytes = columns[kColPayload].is_null();
  exchange.message.body = received(std::move(columns[has_bytes ? kColPayloadBytes : kColPayload]));
  if (Value& body = exchange.message.body; *is_record && body.is_text())
    body = Bytes::received(Bytes(std::string(body.raw())));
  if (!*is_record && !headers.find("content-type") && looks_like_json(exchange.message.body))
    headers.append("content-type", "application/json");
  return exchange;
}

relay::Settled settled_row(int64_t id, const Receipt& receipt, uint64_t dice) {
  relay::Settled out;
  if (receipt.outcome == Outcome::failed && receipt.exchange.error)
    out = relay::Settled::failure(id, *receipt.exchange.error);
  out.id = id;
  if (receipt.outcome != Outcome::done)
    out.event = receipt.exchange.message.headers.text("outbox.eventId");
  out.dice = dice;
  out.holds_key =
      receipt.outcome != Outcome::failed || !receipt.exchange.properties.find(kHoldsNoKey);
  if (receipt.outcome == Outcome::failed) out.fate = relay::Fate::failed;
  if (receipt.outcome == Outcome::done) out.fate = relay::Fate::done;
  return out;
}

}  // namespace drom::outbox
