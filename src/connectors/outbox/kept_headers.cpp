#include "connectors/outbox/kept_headers.hpp"

#include "config/secrets.hpp"
#include "durable/stored_message.hpp"
#include "model/header_nature.hpp"
#include "spi/attachments/tenant.hpp"
#include "spi/load/send_targets.hpp"

namespace drom {
namespace {

constexpr std::string_view kKept = "kept.";  // name prefix in the row
// Headers that a step has set only for the target. Only for these does the row store credentials.
constexpr std::string_view kSent = "kept.sent";
// A Camel header whose value the sender chose. It must not return as if a step had set it.
constexpr std::string_view kReceived = "kept.drom.received.";
// What the other members cannot hold, in the form of durable::store_message(). Its body says
// whether the headers describe the body of the send.
constexpr std::string_view kExact = "kept.drom.exact";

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

// Whether the header would come back from JSON with another origin or kind, or not at all.
bool needs_exact_form(const Headers::Entry& entry) {
  const auto& [name, value] = entry;
  if (begins(name, kKept)) return false;
  // Such as the keys of the items of a list.
  if (is_engine_header(name) && value.is_list() && !is_secret_name(name)) return true;
  if (stays_behind(entry)) return !is_set_by_step(entry) && nature_of(name) != HeaderNature::hop;
  return value.as_time() || value.as_real() || value.as_decimal() || value.is_list() ||
         value.is_object();
}

Properties named_in(std::string_view options, const Properties& all) {
  Properties out;
  for (const auto& [name, value] : all)
    if (options.starts_with(SendTargets::kReadsAll) || options.contains(name))
      out.append(name, value);
  return out;
}

// Empty if nothing needs it.
Result<std::string> exact_form(const Exchange& exchange, std::string_view options) {
  Exchange out;
  out.message.body = exchange.message.has_its_own_body();
  Headers& headers = out.message.headers;
  for (const Headers::Entry& entry : exchange.message.headers)
    if (needs_exact_form(entry)) headers.append(entry.first, entry.second, entry.origin);
  out.properties = named_in(options, exchange.properties);
  out.variables = named_in(options, exchange.variables);
  set_tenant(out, tenant_of(exchange));
  if (headers.empty() && out.properties.empty() && out.variables.empty() && !tenant_of(out))
    return std::string();
  return durable::store_message(out);
}

Result<void> apply_exact_form(std::string_view bytes, Exchange& exchange) {
  Result<Exchange> exact = durable::restore_message(bytes);
  if (!exact) return std::move(exact.error());
  if (!tenant_of(exchange)) set_tenant(exchange, tenant_of(*exact));
  Message& message = exchange.message;
  if (exact->message.body == Value(true)) message.described = BodyMark(message.body, nullptr);
  for (const Headers::Entry& entry : exact->message.headers) {
    if (entry.origin == HeaderOrigin::parameter)
      message.headers.set_before(entry.first, entry.second, entry.origin);
    else
      message.headers.set(entry.first, entry.second, entry.origin);
  }
  for (const auto& [name, value] : exact->properties) exchange.properties.set(name, value);
  for (const auto& [name, value] : exact->variables) exchange.variables.set(name, value);
  return {};
}

}  // namespace

Result<void> keep_local_headers(Exchange& exchange, std::string_view options) {
  Result<std::string> exact = exact_form(exchange, options);
  if (!exact) return std::move(exact.error());
  Headers& headers = exchange.message.headers;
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
  if (!exact->empty()) out.append(std::string(kExact), Bytes(std::move(*exact)));
  headers = std::move(out);
  return {};
}

Result<void> restore_local_headers(Exchange& exchange) {
  Headers& headers = exchange.message.headers;
  // These describe the row, not the message.
  headers.erase("outbox.key");
  headers.erase("outbox.type");
  const Headers stored = std::exchange(headers, Headers());
  for (const Headers::Entry& entry : stored) {
    const auto& [name, value] = entry;
    if (name == kExact) continue;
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
    if (own.size() == name.size() && stored.find(name) != &value)  // a repeated header
      headers.append(name, value, entry.origin);
    else
      headers.set(own, value, parameter ? HeaderOrigin::parameter : entry.origin);
  }
  const Value* const exact = stored.find(kExact);
  return exact ? apply_exact_form(exact->raw(), exchange) : Result<void>();
}

}  // namespace drom
