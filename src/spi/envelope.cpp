#include "spi/envelope.hpp"

#include <algorithm>
#include <bit>
#include <ranges>

#include "base/charset.hpp"
#include "base/hex.hpp"
#include "base/utf8.hpp"
#include "expr/guess.hpp"
#include "generated/header_names.hpp"
#include "model/record_headers.hpp"
#include "model/spare_headers.hpp"
#include "spi/grouped_messages.hpp"

namespace drom::envelope {
namespace {

// The name and the form are stored: a sample of the body, a space, and the encoding.
constexpr std::string_view kEncodingHeader = "drom.contentEncoding";

// In the order of the bits.
constexpr std::string_view kPartNames[] = {"its key",
                                           "its empty key",
                                           "the bytes of its key",
                                           "the mark of a tombstone",
                                           "the earlier values of a repeated header",
                                           "an empty header",
                                           "its content encoding",
                                           "its correlation id",
                                           "its type",
                                           "its priority",
                                           "its expiration",
                                           "its application id"};

// Those without a part belong to one send, so they are kept on request but never missed.
constexpr std::pair<std::string_view, Parts> kKnownProperties[] = {
    {"correlationId", kCorrelationId},
    {"type", kType},
    {"priority", kPriority},
    {"expiration", kExpiration},
    {"appId", kAppId},
    {"messageId", 0},
    {"timestamp", 0},
    {"replyTo", 0},
    {"persistent", 0},
    {"timeToLive", 0}};

// "priority" for the metadata of a broker that has this name behind its prefix; else empty.
std::string_view property_name(std::string_view header) {
  for (const auto& [camel, ours] : kCamelPrefixes)
    if (header.starts_with(ours) && ours.ends_with('.')) return header.substr(ours.size());
  return {};
}

const Parts* part_of(std::string_view header) {
  const std::string_view name = header.substr(header.rfind('.') + 1);
  for (const auto& [known, part] : kKnownProperties)
    if (name == known) return property_name(header) == name ? &part : nullptr;
  return nullptr;
}

// The ends of compressed data hold its format and its checksum.
std::string sample_of(std::string_view body) {
  constexpr size_t kEnd = 8;
  return std::to_string(body.size()) + ":" + to_hex(body.substr(0, kEnd)) +
         to_hex(body.substr(body.size() - std::min(body.size(), kEnd)));
}

bool travels(const Headers::Entry& entry) {
  return !stays_behind(entry) && !is_trace_header(entry.first, entry.second);
}

// A route that has copied a value into a header has kept it.
bool is_copied(const Headers& headers, const Value& value) {
  const std::string text = value.to_text();
  return !text.empty() && std::ranges::any_of(headers, [&](const Headers::Entry& entry) {
    return entry.second.to_text() == text && travels(entry);
  });
}

Parts parts_of_key(const Headers::Entry& entry, const Value& body) {
  const Value& key = entry.second;
  if (!key.is_text() && !key.is_bytes()) return 0;
  const Parts tombstone = body.is_null() ? kTombstone : 0;
  if (key.raw().empty()) return tombstone | kEmptyKey;
  // The key of an event orders its table, and need not leave with it.
  if (entry.first == kStoredEventKey) return tombstone;
  return tombstone | (find_invalid_utf8(key.raw()) == std::string_view::npos ? kKey : kBinaryKey);
}

// Those of `asked` that the message has, if its body is still what a source has received.
Parts received_parts(const Exchange& exchange, Parts asked) {
  const Value& body = exchange.message.body;
  const Headers& headers = exchange.message.headers;
  const bool received = body.is_bytes()  ? body.as_bytes()->is_received() || body.raw().empty()
                        : body.is_text() ? headers.find(kStoredEventId) != nullptr
                                         : body.is_null();
  if (!received || exchange.message.answer || exchange.pattern == ExchangePattern::in_out) return 0;
  Parts out = 0;
  for (const Headers::Entry& entry : headers) {
    const auto& [name, value] = entry;
    Parts own = 0;
    if (is_key_header(name)) {
      if (asked & (kKey | kEmptyKey | kBinaryKey | kTombstone)) own = parts_of_key(entry, body);
    } else if (const Parts* const part = part_of(name)) {
      if (*part != kPriority || value.to_int() != 0) own = *part;
    } else if (name == kEncodingHeader) {
      // The bytes show a charset, or the content type names it.
      const std::string_view encoding = encoding_of(headers, body.raw());
      if (!encoding.empty() && !is_known_charset(encoding)) out |= kEncoding;
    } else {
      if (asked & kEmptyHeader && value.is_text() && value.raw().empty() && travels(entry))
        out |= kEmptyHeader;
      if (asked & ~out & kRepeatedHeader && is_repeated_later(headers, entry) && travels(entry))
        out |= kRepeatedHeader;
    }
    if (own & asked) out |= is_copied(headers, value) ? own & kTombstone : own;
  }
  return out & asked;
}

Result<void> check_members(const Exchange& exchange, const Target& target, const EvalScope& scope) {
  using enum GroupedMessages::Form;
  const auto grouped = attached<GroupedMessages>(exchange);
  if (!grouped) return {};
  const Value& body = exchange.message.body;
  const bool other_list = (grouped->form == bodies || grouped->form == records) && body.is_list() &&
                          target.items != Target::Items::no && !grouped->is_list_of(body) &&
                          (grouped->headers_differ || grouped->keys_differ());
  if ((other_list || grouped->form == stray) && (grouped->headers_differ || !target.names_key))
    return guessed(scope, Guess::dropped_property,
                   "the list of a batch or group was changed, so a record can "
                   "leave with the key and headers of another",
                   "split ${body} first, and change each part");
  if (target.items != Target::Items::with_one_envelope || !grouped->headers_differ ||
      !grouped->is_list_of(body))
    return {};
  return guessed(scope, Guess::dropped_property,
                 "a record of a batch or group leaves without its own headers and properties",
                 "send its items in a `split`");
}

}  // namespace

OptionSpec keep_option(std::string doc) {
  return {.name = "keepEnvelope",
          .type = OptionType::boolean,
          .doc = std::move(doc),
          .fallback = "true"};
}

Result<void> check(const Exchange& exchange, const Target& target, const EvalScope& scope) {
  if (!target.keep) return {};
  if (Result<void> own = check_members(exchange, target, scope); !own) return own;
  const Parts lost = received_parts(exchange, ~target.holds);
  if (!lost) return {};
  const int first = std::countr_zero(lost);
  // Without its key a record loses its order, and without that mark it deletes nothing.
  if (lost & (kKey | kTombstone))
    return guessed(
        scope, {Guess::dropped_property, "key-or-tombstone", Certainty::certain},
        "a record would be passed on without " +
            std::string(
                kPartNames[std::countr_zero(static_cast<unsigned>(lost & (kKey | kTombstone)))]),
        "this target cannot hold it, so carry it in a header or in the body, and write keepEnvelope=false");
  return guessed(scope, Guess::dropped_property,
                 "a record is passed on without " + std::string(kPartNames[first]),
                 "this target cannot hold it, so carry it in a header or in the body");
}

const Value* property(const Headers& headers, std::string_view name) {
  for (const auto& [header, value] : headers)
    if (header.ends_with(name) && property_name(header) == name && !value.is_null()) return &value;
  return nullptr;
}

std::optional<WallTime> sent_time(const Headers& headers) {
  const Value* const time = property(headers, "timestamp");
  if (time && time->as_time()) return *time->as_time();
  constexpr int64_t kLatestMs = WallTime::max().time_since_epoch() / milliseconds(1);
  const int64_t ms = time ? time->to_int().value_or(0) : 0;
  return ms > 0 && ms < kLatestMs ? std::optional(WallTime(milliseconds(ms))) : std::nullopt;
}

bool is_property_header(std::string_view name) { return name == kEncodingHeader || part_of(name); }

void note_encoding(Message& message, std::string_view encoding) {
  if (encoding.empty() || find_invalid_utf8(encoding) != std::string_view::npos) return;
  message.headers.set(kEncodingHeader, sample_of(message.body.raw()).append(" ").append(encoding));
}

std::string_view encoding_of(const Headers& headers, std::string_view sent_body) {
  const std::string_view note = headers.text(kEncodingHeader);
  const size_t space = note.find(' ');
  if (space == std::string_view::npos || note.substr(0, space) != sample_of(sent_body)) return {};
  return note.substr(space + 1);
}

bool is_record(const Exchange& exchange) {
  const Value& body = exchange.message.body;
  const bool whole = body.is_bytes() && body.as_bytes()->is_received() &&
                     !exchange.properties.find("CamelSplitIndex");
  return whole || !exchange.key.empty() ||
         std::ranges::any_of(exchange.message.headers, [](const Headers::Entry& entry) {
           return !property_name(entry.first).empty();
         });
}

bool is_alike(const Headers& one, const Headers& other) {
  const auto counts = std::views::filter([](const Headers::Entry& entry) {
    const Parts* const part = part_of(entry.first);
    return part ? *part != 0 : entry.first == kEncodingHeader || travels(entry);
  });
  return std::ranges::equal(one | counts, other | counts);
}

}  // namespace drom::envelope
