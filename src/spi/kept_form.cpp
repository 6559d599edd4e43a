#include "spi/kept_form.hpp"

#include "base/value_wire.hpp"
#include "spi/call_id.hpp"

namespace drom {
namespace {

// These names and values are stored.
constexpr std::string_view kLentHeader = "drom.keyless";
constexpr std::string_view kFormHeader = "drom.bodyForm";
constexpr std::string_view kPlain = "plain";
constexpr std::string_view kReceived = "received";  // UTF-8, which stays legible in its row
constexpr std::string_view kExact = "exact";
constexpr std::string_view kRestored = "restored";  // so that a second call changes nothing

}  // namespace

void preserve_body(Message& message) {
  Value& body = message.body;
  std::string_view form = kPlain;
  std::string exact(1, '\0');  // so that the table does not take it for text
  if (body.is_bytes() && body.is_readable() && body.as_bytes()->in_utf8() == body.raw()) {
    form = kReceived;
  } else if (!body.is_text() && !body.is_null() && append_exact(exact, body)) {
    form = kExact;
    body = Bytes(std::move(exact));
  }
  message.headers.set(kFormHeader, form);
}

Result<void> restore_body(Message& message) {
  const std::string_view form = message.headers.text(kFormHeader);
  const std::string_view stored = message.body.raw();
  // A relay hands over the text of a row as bytes.
  if (form == kPlain && message.body.is_bytes()) message.body = std::string(stored);
  if (form != kReceived && form != kExact) return {};
  std::optional<Value> body;
  if (form == kReceived)
    body = Bytes::received(Bytes(std::string(stored)));
  else if (stored.starts_with('\0'))
    body = read_wire(stored.substr(1));
  if (!body)
    return Error(ErrorKind::data, "the stored body of this send is damaged",
                 "no step before sendCaptured may change the body");
  message.body = std::move(*body);
  message.headers.set(kFormHeader, kRestored);
  return {};
}

std::string item_event_id(const Message& message, size_t index) {
  if (index == 0 || !message.headers.find(kFormHeader)) return {};
  const std::string_view id = message.headers.text(kEventId);
  return id.empty() ? "" : std::string(id) + "-" + std::to_string(index);
}

void lend_key(Exchange& exchange, const std::string& key) {
  exchange.key = key;
  if (exchange.message.headers.find(kFormHeader)) exchange.message.headers.set(kLentHeader, true);
}

std::string_view own_key(const Exchange& exchange) {
  if (exchange.key.empty() || exchange.message.headers.find(kLentHeader)) return {};
  return exchange.key;
}

}  // namespace drom
