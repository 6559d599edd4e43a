#include "durable/stored_message.hpp"

#include "base/value_wire.hpp"
#include "config/secrets.hpp"
#include "model/header_nature.hpp"

// The format byte, then values in a row: body, order key, properties, variables, whether the headers
// describe this body, and name, origin and value of each header.
namespace drom::durable {
namespace {

constexpr char kFormat = 1;

bool is_received_secret(const Headers::Entry& entry) {
  const std::string& name = entry.first;
  // The address of a request can hold credentials.
  if (is_engine_header(name))
    return name.ends_with("HttpUrl") || name.ends_with("HttpUri") || name.ends_with("HttpQuery") ||
           name.ends_with("HttpRawQuery");
  if (entry.origin == HeaderOrigin::route || entry.origin == HeaderOrigin::server) return false;
  return nature_of(name) == HeaderNature::credential ||
         (entry.origin == HeaderOrigin::parameter && is_secret_name(name));
}

Value unless_empty(const Properties& values) { return values.empty() ? Value() : Value(values); }

}  // namespace

Result<std::string> store_message(const Exchange& exchange) {
  const Message& message = exchange.message;
  std::string out(1, kFormat);
  out.reserve(message.body.raw().size() + 128);
  bool whole = true;
  const auto put = [&](const Value& value) { whole = whole && append_exact(out, value); };
  put(message.body);
  put(exchange.key);
  put(unless_empty(exchange.properties));
  put(unless_empty(exchange.variables));
  put(message.has_its_own_body());
  for (const Headers::Entry& entry : message.headers) {
    if (is_received_secret(entry)) continue;
    put(entry.first);
    put(static_cast<int>(entry.origin));
    put(entry.second);
  }
  if (!whole)
    return Error(ErrorKind::data, "the message nests deeper than 1000 levels and cannot be stored",
                 "marshal it first");
  if (out.size() > kStoredBytesMax)
    return Error(ErrorKind::data,
                 "the message has " + std::to_string(out.size()) + " bytes; 15 MB can be stored",
                 "split it, or put its body aside with claimCheck");
  return out;
}

Result<Exchange> restore_message(std::string_view bytes) {
  bool whole = bytes.starts_with(kFormat);
  if (whole) bytes.remove_prefix(1);
  const auto next = [&] {
    std::optional<Value> value = whole ? take_wire(bytes) : std::nullopt;
    whole = value.has_value();
    return whole ? std::move(*value) : Value();
  };
  Exchange out;
  out.message.body = next();
  out.key = next().raw();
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
  if (whole) return out;
  return Error(ErrorKind::data, "the stored message is damaged, or a later version has written it");
}

}  // namespace drom::durable
