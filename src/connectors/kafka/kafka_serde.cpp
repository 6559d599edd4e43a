#include "connectors/kafka/kafka_serde.hpp"

#include "connectors/kafka/kafka_message.hpp"
#include "spi/grouped_messages.hpp"
#include "spi/unreadable.hpp"

namespace drom::kafka {
namespace {

Headers headers_in_batch(const Headers& batch, size_t index) {
  Headers out;
  const Object& record = *(*batch.find(kRecords)->as_list())[index].as_object();
  out.append(kTopic, *record.find("topic"));
  if (const Value* const own = record.find("headers"))
    for (const auto& [name, value] : *own->as_object()) out.append(name, value);
  return out;
}

// The batch has new lists of bodies and keys.
void follow_conversion(GroupedMessages& members, const Message& batch, bool of_keys,
                       bool of_values) {
  members.list = batch.body;
  const Value* const keys = batch.headers.find(kKey);
  if (keys) members.keys = *keys;
  if (!members.headers.empty()) members.replaced = batch.headers;
  for (size_t i = 0; i < members.headers.size(); ++i) {
    Headers& own = members.headers[i];
    if (keys && own.find(kKey)) own.set(kKey, (*keys->as_list())[i]);
    // These have described the bytes.
    if (of_keys) own.erase("__key_schema_id");
    if (of_values) own.erase("__value_schema_id");
    if (of_values) own.erase("Content-Type");
  }
}

}  // namespace

async<Result<Value>> Serde::convert_one(FetchingFormat& format, const Value& data,
                                        Headers& headers) {
  if (data.is_null()) co_return data;
  Result<void> fetched = co_await format.fetch(conversion_, data, headers);
  if (!fetched) co_return std::move(fetched.error());
  if (conversion_ == Conversion::marshal) co_return format.marshal_with_headers(data, headers);
  co_return format.unmarshal_with_headers(data, headers);
}

async<Result<Value>> Serde::convert_all(FetchingFormat& format, const Value& data,
                                        Headers& headers) {
  if (!data.is_list()) co_return co_await convert_one(format, data, headers);
  // The records of a list share their headers, so they are written by one version of the schema.
  const bool writes = conversion_ == Conversion::marshal;
  Result<void> fetched;
  if (writes) fetched = co_await format.fetch(conversion_, data, headers);
  if (!fetched) co_return std::move(fetched.error());
  List out;
  for (const Value& item : *data.as_list()) {
    Result<Value> one = Value();
    if (writes) {
      one = format.marshal_with_headers(item, headers);
    } else {
      Headers own = headers_in_batch(headers, out.size());
      one = co_await convert_one(format, item, own);
    }
    if (!one) co_return one;
    out.push_back(std::move(*one));
  }
  co_return Value(std::move(out));
}

async<Result<void>> Serde::convert(Message& message, Value& key) {
  Headers headers = message.headers;
  Result<Value> new_key = key;
  if (key_) new_key = co_await convert_all(*key_, key, headers);
  if (!new_key) {
    new_key.error().what.insert(0, "the key: ");
    co_return std::move(new_key.error());
  }
  if (value_) {
    Result<Value> body = co_await convert_all(*value_, message.body, headers);
    if (!body) co_return std::move(body.error());
    message.body = std::move(*body);
    headers.erase("Content-Type");
  }
  key = std::move(*new_key);
  message.headers = std::move(headers);
  co_return Result<void>();
}

async<Result<void>> Serde::read(Batch& batch) {
  for (Exchange& exchange : batch) {
    const Value* const found = exchange.message.headers.find(kKey);
    Value key = found ? *found : Value();
    const bool has_key = key_ && found;
    Result<void> done = co_await convert(exchange.message, key);
    if (!done && done.error().kind != ErrorKind::data) co_return done;
    if (!done) fail_unreadable(exchange, std::move(done.error()));
    if (has_key) exchange.message.headers.set(kKey, std::move(key));
    if (const auto members = attached<GroupedMessages>(exchange))
      follow_conversion(*members, exchange.message, key_ != nullptr, value_ != nullptr);
  }
  co_return Result<void>();
}

}  // namespace drom::kafka
