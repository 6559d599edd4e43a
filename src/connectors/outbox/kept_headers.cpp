#include "connectors/outbox/kept_headers.hpp"

#include "config/secrets.hpp"
#include "drom/base/json.hpp"

namespace drom {
namespace {

constexpr std::string_view kKept = "kept.";  // name prefix in the row
// Headers that a step has set only for the target. Only for these does the row store credentials.
constexpr std::string_view kSent = "kept.sent";
// A Camel header whose value the sender chose. It must not return as if a step had set it.
constexpr std::string_view kReceived = "kept.drom.received.";

bool begins(std::string_view name, std::string_view prefix) {
  return name.size() > prefix.size() && iequals(name.substr(0, prefix.size()), prefix);
}

bool is_set_by_step(const Headers::Entry& entry) {
  return entry.origin == HeaderOrigin::route || entry.origin == HeaderOrigin::server;
}

bool may_keep(std::string_view name, const Value& value) {
  // Addresses of requests may hold credentials.
  if (begins(name, "CamelHttp") || is_private_header(name) || is_secret_name(name)) return false;
  // Camel's headers can be arguments of the send, such as the keys of a command.
  return begins(name, "Camel") || (!value.is_list() && !value.is_object());
}

}  // namespace

void keep_local_headers(Headers& headers) {
  Headers out;
  Object sent;
  for (const Headers::Entry& entry : headers) {
    const auto& [name, value] = entry;
    if (begins(name, kKept)) continue;  // the prefix is reserved
    const bool received = entry.origin == HeaderOrigin::parameter && begins(name, "Camel");
    if (!stays_behind(entry))
      out.append(name, value, entry.origin);
    else if (is_set_by_step(entry) && !is_engine_header(name))
      sent.append(name, value);
    else if (may_keep(name, value))
      out.append(std::string(received ? kReceived : kKept) + name, value);
  }
  if (!sent.empty()) out.append(std::string(kSent), Value(std::move(sent)));
  headers = std::move(out);
}

void restore_local_headers(Headers& headers) {
  // These describe the row, not the message.
  headers.erase("outbox.key");
  headers.erase("outbox.type");
  const Headers stored = std::exchange(headers, Headers());
  for (const Headers::Entry& entry : stored) {
    const auto& [name, value] = entry;
    if (const Object* const sent = name == kSent ? value.as_object() : nullptr) {
      for (const auto& [own, text] : *sent) headers.set(own, text);
      continue;
    }
    if (begins(name, kReceived)) {
      headers.set(name.substr(kReceived.size()), value, HeaderOrigin::parameter);
      continue;
    }
    const std::string_view own =
        begins(name, kKept) ? std::string_view(name).substr(kKept.size()) : std::string_view(name);
    // Parameters of a request are marked as such. Metadata stays here by its name, and a step may
    // have set it (CamelFileName).
    const bool parameter = own.size() < name.size() && !is_engine_header(own);
    headers.set(own, value, parameter ? HeaderOrigin::parameter : entry.origin);
  }
}

void hide_credentials(Value& row_headers) {
  Result<Value> headers =
      row_headers.is_object() ? Result<Value>(row_headers) : read_json(row_headers.letters());
  if (!headers || !headers->is_object() || !headers->as_object()->find(kSent)) return;
  headers->object().set(kSent, "xxxxx");
  row_headers = Value(to_json(*headers));
}

}  // namespace drom
