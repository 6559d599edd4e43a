#include "connectors/table/changes.hpp"

#include <openssl/evp.h>

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "codec/exact_number.hpp"
#include "codec/member.hpp"
#include "codec/registry_settings.hpp"
#include "config/option_value.hpp"
#include "drom/base/json.hpp"
#include "spi/schema_directory.hpp"

namespace drom::tables {
namespace {

using Action = Change::Action;
using codec::member;

const Value& raw_key(const Headers& headers) {
  static const Value kNoKey;
  for (const char* const name : {"CamelDebeziumKey", "kafka.key", "outbox.key"})
    if (const Value* const found = headers.find(name)) return *found;
  return kNoKey;
}

std::optional<Action> action_of(std::string_view operation) {
  if (operation == "c" || operation == "r") return Action::insert;
  if (operation == "u") return Action::update;
  if (operation == "d") return Action::remove;
  return operation == "t" ? std::optional(Action::truncate) : std::nullopt;
}

bool is_envelope(const Value& value) {
  const Object* const fields = value.as_object();
  const Value* const operation = fields ? fields->find("op") : nullptr;
  const auto is_row = [&](std::string_view name) {
    const Value* const part = fields->find(name);
    return !part || part->is_null() || part->is_object();
  };
  return operation && (action_of(operation->raw()) || operation->raw() == "m") && is_row("after") &&
         is_row("before") &&
         (member(value, "after").is_object() || member(value, "before").is_object() ||
          member(value, "source").is_object());
}

Fields part_of(Fields& whole, std::string_view name) {
  Value* const value = whole.values.object().find(name);
  const connect::Type* const type = whole.type ? whole.type->find(name) : nullptr;
  return {value ? std::move(*value) : Value(), type ? connect::TypePtr(whole.type, type) : nullptr};
}

// False for a message in the log of its source, which concerns no row.
bool open_envelope(Change& change) {
  Fields envelope = std::move(change.row);
  const std::optional<Action> action = action_of(member(envelope.values, "op").raw());
  const Value source = member(envelope.values, "source");
  change.action = action.value_or(Action::insert);
  change.row = part_of(envelope, "after");
  change.before = part_of(envelope, "before");
  change.is_encoded = true;
  change.table = member(source, "table").to_text();
  change.position = member(source, "lsn");
  return action.has_value();
}

// The body is the row itself, and its values are those of `sql:`.
void add_capture_headers(const Headers& headers, Change& change) {
  const Value* const source = headers.find("CamelDebeziumSourceMetadata");
  if (!source) return;
  change.action = action_of(headers.text("CamelDebeziumOperation")).value_or(change.action);
  change.before.values = headers.find("CamelDebeziumBefore");
  change.table = member(*source, "table").to_text();
  change.other_key = Value();  // the reader has fetched the large values
}

// Java's UUID.nameUUIDFromBytes().
std::string name_uuid(std::string_view name) {
  std::array<unsigned char, 16> hash{};
  EVP_Digest(name.data(), name.size(), hash.data(), nullptr, EVP_md5(), nullptr);
  hash[6] = (hash[6] & 0x0FU) | 0x30U;
  hash[8] = (hash[8] & 0x3FU) | 0x80U;
  return with_uuid_dashes(to_hex(std::string(hash.begin(), hash.end())));
}

// As a number of any type and scale.
bool stands_for_byte(const Value& item, char byte) {
  const Value own = item.is_object() ? member(item, "value") : item;
  if (own.raw() == encode_base64({&byte, 1})) return true;
  const std::optional<codec::ExactNumber> number = codec::ExactNumber::parse(own.to_text());
  return number && number->digits == trim(std::to_string(byte), "-0");
}

}  // namespace

const Value* Fields::find(std::string_view name) const {
  if (!values.is_object()) return nullptr;
  if (const Value* const exact = values.as_object()->find(name)) return exact;
  for (const auto& [own, value] : *values.as_object())
    if (iequals(own, name)) return &value;
  return nullptr;
}

Result<ChangeReader> ChangeReader::make(const Config& config, BuildContext& context) {
  ChangeReader out;
  out.is_plain_ = config.flag("plain");
  codec::RegistryOptions options{{"url", config.text("schemaRegistryURL")}};
  for (const auto& [name, value] : config.extra()) {
    const codec::RegistrySetting* const known =
        codec::find_registry_setting(std::string_view(name).substr(name.find('.') + 1));
    if (!known)
      return Error(ErrorKind::config, in_quotes(name) + " is no setting of a schema registry");
    if (known->second) codec::set_registry_option(known->second, value, options);
  }
  if (options["url"].empty()) return out;
  for (Side* const side : {&out.keys_, &out.values_}) {
    options["isKey"] = side == &out.keys_ ? "true" : "false";
    const Result<std::shared_ptr<DataFormat>> format =
        codec::make_registry_format(options, config.where("schemaRegistryURL"), context);
    if (!format) return format.error();
    side->registry = std::dynamic_pointer_cast<FetchingFormat>(*format);
  }
  return out;
}

bool ChangeReader::Side::is_registered(const Value& data, const Headers& headers) const {
  const std::string_view bytes = data.raw();
  return !bytes.empty() && (bytes[0] == 0 || bytes[0] == 1 || headers.find(id_header));
}

async<Result<void>> ChangeReader::fetch(const Message& message) {
  const Value& key = raw_key(message.headers);
  Result<void> out;
  if (keys_.is_registered(key, message.headers))
    out = co_await keys_.registry->fetch(Conversion::unmarshal, key, message.headers);
  if (!out && out.error().kind != ErrorKind::data) co_return out;
  if (!values_.is_registered(message.body, message.headers)) co_return Result<void>();
  co_return co_await values_.registry->fetch(Conversion::unmarshal, message.body, message.headers);
}

Result<Fields> ChangeReader::Side::read(const Value& data, const Headers& headers) {
  if (!is_registered(data, headers)) {
    Result<connect::Record> record = json.read(data);
    if (!record) return std::move(record.error());
    return Fields{std::move(record->value), std::move(record->type)};
  }
  if (!registry)
    return Error(ErrorKind::data, "the record is no JSON, and seems to name a schema by its id",
                 "set schemaRegistryURL at the table");
  Headers own = headers;  // the format removes the id, which a retry needs
  connect::TypePtr type = dynamic_cast<SchemaDirectory&>(*registry).type_of(data, own);
  Result<Value> value = registry->unmarshal_with_headers(data, own);
  if (!value) return std::move(value.error());
  return Fields{std::move(*value), std::move(type)};
}

// A key such as 007 or 1.10 is a text, whose digits JSON would change.
Result<Fields> ChangeReader::key_of(const Headers& headers) {
  const Value& key = raw_key(headers);
  if (key.raw().find_first_of("{\"") != 0 && !keys_.is_registered(key, headers)) return Fields{key};
  Result<Fields> out = keys_.read(key, headers);
  if (!out) out.error().what.insert(0, "the key of the record cannot be read: ");
  return out;
}

Result<std::vector<Change>> ChangeReader::read(const Message& message) {
  Result<Fields> body = values_.read(message.body, message.headers);
  if (!body) return std::move(body.error());
  std::vector<Change> out;
  if (body->values.is_list()) {
    for (const Value& item : *body->values.as_list()) {
      Result<Fields> one = values_.read(item, Headers());
      if (!one) return std::move(one.error());
      out.push_back({.row = std::move(*one)});
    }
  } else {
    Change& change = out.emplace_back(Change{.row = std::move(*body)});
    if (change.row.values.is_null() && !is_plain_) change.action = Action::remove;
    change.key = key_of(message.headers);
    for (const char* const name : {"__debezium.oldkey", "__debezium.newkey"})
      if (const Value* const other = message.headers.find(name)) change.other_key = *other;
    if (!is_plain_) add_capture_headers(message.headers, change);
  }
  const bool can_wrap = !is_plain_ && !message.headers.find("CamelDebeziumSourceMetadata");
  size_t kept = 0;
  for (Change& change : out) {
    change.is_encoded = change.row.values.is_object() && change.row.find("__deleted");
    if (can_wrap && is_envelope(change.row.values) && !open_envelope(change)) continue;
    if (change.action <= Action::update && !change.row.values.is_object())
      return Error(
          ErrorKind::data,
          "the row is " + std::string(to_string(change.row.values.kind())) + "; expected an object",
          "give the table an object with a field for each column, or a list of them");
    if (&out[kept++] != &change) out[kept - 1] = std::move(change);
  }
  out.resize(kept);
  return out;
}

// As a text, as bytes in three modes, as JSON, and as an hstore.
Placeholder::Placeholder(std::string text) : text_(std::move(text)) {
  const std::string quoted = to_json(Value(text_));
  spellings_ = {text_, encode_base64(text_), to_hex(text_), quoted,
                "{" + quoted + ":" + quoted + "}"};
}

bool Placeholder::is(const Value& value) const {
  if (value.is_object()) return value.as_object()->size() == 1 && is(member(value, text_));
  const List* const list = value.as_list();
  if (!list) return !value.raw().empty() && std::ranges::count(spellings_, value.raw()) > 0;
  if (list->size() != 1) return !list->empty() && std::ranges::equal(*list, text_, stands_for_byte);
  const std::string_view only = list->front().raw();
  return is(list->front()) || (only.size() == 36 && only[14] == '3' && only == name_uuid(text_));
}

}  // namespace drom::tables
