#include "durable/stored_message.hpp"

#include "base/value_wire.hpp"
#include "spi/attachments/claim_shelf.hpp"
#include "spi/attachments/tenant.hpp"
#include "spi/grouped_messages.hpp"
#include "spi/saga_service.hpp"
#include "spi/storable.hpp"
#include "spi/trace_context.hpp"

// The format byte, then values in a row: body, order key, properties, variables, whether the headers
// describe this body, and name, origin and value of each header.
namespace drom::durable {
namespace {

constexpr char kFormat = 1;
// Properties in the stored form only. To a release that does not know them they are more
// properties, which it passes on.
constexpr std::string_view kCaught = "drom.caught";
constexpr std::string_view kTrace = "drom.trace";
constexpr std::string_view kClaims = "drom.claims";  // a list of messages in this format
constexpr std::string_view kTenant = "drom.tenant";  // the members of an OwnTenant, as a list
// A GroupedMessages: its keys, three flags, then `replaced` and each of `headers` in this format.
constexpr std::string_view kMembers = "drom.members";
constexpr size_t kMemberFacts = 4;

Value unless_empty(const Properties& values) { return values.empty() ? Value() : Value(values); }

// False: a value nests too deep.
bool write(std::string& out, const Message& message, const Value& key, const Properties& properties,
           const Properties& variables) {
  out.reserve(message.body.raw().size() + 128);
  out += kFormat;
  bool whole = true;
  const auto put = [&](const Value& value) { whole = whole && append_exact(out, value); };
  put(message.body);
  put(key);
  put(unless_empty(properties));
  put(unless_empty(variables));
  put(message.has_its_own_body());
  for (const Headers::Entry& entry : message.headers) {
    const std::optional<Value> value = storable_value(entry, message.headers);
    if (!value) continue;
    put(entry.first);
    put(static_cast<int>(entry.origin));
    put(*value);
  }
  return whole;
}

// False: the bytes are damaged.
bool read(std::string_view bytes, Exchange& out, Value& key) {
  bool whole = bytes.starts_with(kFormat);
  if (whole) bytes.remove_prefix(1);
  const auto next = [&] {
    std::optional<Value> value = whole ? take_wire(bytes) : std::nullopt;
    whole = value.has_value();
    return whole ? std::move(*value) : Value();
  };
  out.message.body = next();
  key = next();
  for (Properties* const values : {&out.properties, &out.variables})
    if (Value stored = next(); stored.is_object()) *values = std::move(stored.object());
  if (next() == Value(true)) out.message.described = BodyMark(out.message.body, nullptr);
  while (whole && !bytes.empty()) {
    std::string name(next().raw());
    const int64_t origin = next().to_int().value_or(-1);
    whole = whole && origin >= 0 && origin <= static_cast<int>(HeaderOrigin::server);
    // A parameter can shadow a field of the same name, which must not appear when it is removed.
    Value value = next();
    const auto from = static_cast<HeaderOrigin>(whole ? origin : 0);
    if (from != HeaderOrigin::request || !out.message.headers.find(name))
      out.message.headers.append(std::move(name), std::move(value), from);
  }
  return whole;
}

bool write_claims(const ClaimShelf& shelf, Properties& properties) {
  List claims;
  for (const auto& claim : shelf) {
    std::string bytes;
    if (!write(bytes, claim->message, claim->key ? Value(*claim->key) : Value(), {}, {}))
      return false;
    claims.emplace_back(Bytes(std::move(bytes)));
  }
  if (!claims.empty()) properties.set(kClaims, std::move(claims));
  return true;
}

bool read_claims(Exchange& exchange) {
  const Value* const claims = exchange.properties.find(kClaims);
  if (!claims || !claims->is_list()) return true;
  ClaimShelf shelf;
  for (const Value& bytes : *claims->as_list()) {
    Exchange carrier;
    Value key;
    if (!read(bytes.raw(), carrier, key)) return false;
    auto claim = std::make_shared<ShelvedMessage>();
    if (!key.is_null()) claim->key = key.raw();
    claim->message = std::move(carrier.message);
    shelf.push_back(std::move(claim));
  }
  exchange.properties.erase(kClaims);
  set_shelf(exchange, std::move(shelf));
  return true;
}

bool write_members(const Exchange& exchange, Properties& properties) {
  const auto group = grouped_bodies(exchange);
  if (!group) return true;
  List out{group->keys, group->form == GroupedMessages::Form::records, group->headers_differ,
           false};
  for (size_t i = 0; i <= group->headers.size(); ++i) {
    std::string bytes;
    if (!write(bytes, {{}, i == 0 ? group->replaced : group->headers[i - 1]}, {}, {}, {}))
      return false;
    out.emplace_back(Bytes(std::move(bytes)));
  }
  properties.set(kMembers, std::move(out));
  return true;
}

// An earlier release passes the property on, also with another body. It then counts for nothing.
void read_members(Exchange& exchange) {
  const Value* const found = exchange.properties.find(kMembers);
  if (!found) return;
  const Value stored = *found;
  exchange.properties.erase(kMembers);
  const List* const facts = stored.as_list();
  const List* const items = exchange.message.body.as_list();
  if (!facts || !items || facts->size() <= kMemberFacts) return;
  using enum GroupedMessages::Form;
  GroupedMessages out{.list = exchange.message.body,
                      .keys = (*facts)[0],
                      .form = (*facts)[1] == Value(true) ? records : bodies,
                      .headers_differ = (*facts)[2] == Value(true)};
  for (size_t i = kMemberFacts; i < facts->size(); ++i) {
    Exchange carrier;
    if (Value key; !read((*facts)[i].raw(), carrier, key)) return;
    (i == kMemberFacts ? out.replaced : out.headers.emplace_back()) = carrier.message.headers;
  }
  if ((out.headers.empty() || out.headers.size() == items->size()) &&
      (!out.keys.is_list() || out.keys.as_list()->size() == items->size()))
    attach_lasting(exchange, typeid(GroupedMessages),
                   std::make_shared<GroupedMessages>(std::move(out)));
}

}  // namespace

Result<std::string> store_message(const Exchange& exchange) {
  Properties properties = exchange.properties;
  properties.erase(kCaught);
  properties.erase(kClaims);
  properties.erase(kTrace);
  properties.erase(kTenant);
  properties.erase(kMembers);
  if (const OwnTenantPtr tenant = tenant_of(exchange))
    properties.set(kTenant, stored_tenant(*tenant));
  erase_saga_properties(exchange, properties);
  if (std::string trace = stored_trace(exchange); !trace.empty())
    properties.set(kTrace, std::move(trace));
  if (exchange.caught) properties.set(kCaught, store_error(*exchange.caught));
  std::string out;
  if (!write_claims(shelf_of(exchange), properties) || !write_members(exchange, properties) ||
      !write(out, exchange.message, exchange.key, properties, exchange.variables))
    return Error(ErrorKind::data, "the message nests deeper than 1000 levels and cannot be stored",
                 "marshal it first");
  if (out.size() > kStoredBytesMax)
    return Error(ErrorKind::data,
                 "the message has " + std::to_string(out.size()) + " bytes; 15 MB can be stored",
                 "split it, or put its body aside with claimCheck and a store");
  return out;
}

Result<Exchange> restore_message(std::string_view bytes) {
  Exchange out;
  Value key;
  if (!read(bytes, out, key) || !read_claims(out))
    return Error(ErrorKind::data,
                 "the stored message is damaged, or a later version has written it");
  out.key = key.raw();
  read_members(out);
  if (const Value* const caught = out.properties.find(kCaught)) {
    out.caught = restore_error(*caught);
    out.properties.erase(kCaught);
  }
  if (const Value* const trace = out.properties.find(kTrace)) {
    set_trace(out, restored_trace(trace->raw()));
    out.properties.erase(kTrace);
  }
  if (const Value* const tenant = out.properties.find(kTenant)) {
    set_tenant(out, restored_tenant(*tenant));
    out.properties.erase(kTenant);
  }
  return out;
}

}  // namespace drom::durable
