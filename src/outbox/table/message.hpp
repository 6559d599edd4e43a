// Converts messages to outbox rows and back. Text and byte bodies are stored unchanged, other
// values as JSON text. A null body is a null payload (a tombstone), which differs from an empty
// text. Headers are a JSON object, without engine metadata, credentials and hop-by-hop headers.
// Pure.
#pragma once

#include <string>
#include <vector>

#include "drom/base/error.hpp"
#include "drom/spi/endpoint.hpp"
#include "outbox/machine/outbox_relay.hpp"

namespace drom {
struct OwnTenant;
}

namespace drom::outbox {

// A property of a failed event whose key only orders the sends to one endpoint. One bad mail must not
// stop that endpoint.
inline constexpr std::string_view kHoldsNoKey = "drom.holdsNoKey";

// A header of a message whose row has headers of an HTTP caller, but no envelope.
inline constexpr std::string_view kWithoutEnvelope = "drom.withoutEnvelope";

// Selects the headers to store: names, `prefix*`, or `*` for all that can be forwarded.
class HeaderFilter {
 public:
  explicit HeaderFilter(std::vector<std::string> patterns, bool keeps_envelope = false)
      : patterns_(std::move(patterns)), keeps_envelope_(keeps_envelope) {}
  bool keeps_envelope() const { return keeps_envelope_; }
  bool passes(std::string_view name) const;
  bool names(std::string_view name) const;  // not by a prefix or `*`

 private:
  std::vector<std::string> patterns_;
  bool keeps_envelope_;
};

struct StoredBody {
  Value text;         // null when there are bytes or nothing
  Value bytes;        // only for a body that is not clean UTF-8
  bool json = false;  // made from a value: content type application/json
};

StoredBody store_body(const Value& body);
// Returns a text unchanged, or null if it is empty. A key that a text column rejects (NUL or
// invalid UTF-8: Kafka keys are often binary numbers) becomes {"$bytes": "base64"}, as in headers.
// restore() reverses this.
Value store_key(const Value& key);
// The JSON text of the headers to keep, of their origins and of the caught error; null when there
// is nothing.
Value store_headers(const Headers& headers, const HeaderFilter& filter, bool json_body,
                    const Error* caught = nullptr, const OwnTenant* tenant = nullptr);

// The column `headers` with the number of a further replay.
Value with_next_replay(const Value& stored);

// Leaves only the first value of a repeated header in the parsed column `headers`.
void drop_repeats(Object& members, std::string_view name);

// Whoever can write to the table of one tenant must not name another.
enum class StoredTenant : uint8_t { attached, ignored };

// The exchange of a row. An error of kind data when its headers are no JSON object.
Result<Exchange> restore(RelayRow row, StoredTenant tenant = StoredTenant::attached);

// Converts the engine's receipt to an event for the machines. `dice` is any random number.
relay::Settled settled_row(int64_t id, const Receipt& receipt, uint64_t dice);

// Readable by the route, not sent on: outbox.id, outbox.eventId, outbox.key, outbox.type,
// outbox.attempts, outbox.createdAt. Sent on, so that receivers can recognise a duplicate:
inline constexpr std::string_view kEventIdHeader = "eventId";
inline constexpr std::string_view kEventTypeHeader = "eventType";

}  // namespace drom::outbox
