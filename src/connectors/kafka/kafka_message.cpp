#include "connectors/kafka/kafka_message.hpp"

#include <cstring>

#include "base/utf8.hpp"
#include "model/body_text.hpp"
#include "model/record_headers.hpp"
#include "model/spare_headers.hpp"
#include "model/typed_body.hpp"
#include "spi/envelope.hpp"

namespace drom::kafka {
namespace {

constexpr const char* kContentType = "Content-Type";
constexpr size_t kBlock = 4096;  // bytes that one small body can keep alive

Value field_value(const void* data, size_t size) {
  return data ? text_or_bytes(std::string_view(static_cast<const char*>(data), size)) : Value();
}

template <class Add>
void each_header(const rd_kafka_message_t& record, Add add) {
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(&record, &headers) != RD_KAFKA_RESP_ERR_NO_ERROR) return;
  const char* name = nullptr;
  const void* value = nullptr;
  size_t size = 0;
  for (size_t i = 0;
       rd_kafka_header_get_all(headers, i, &name, &value, &size) == RD_KAFKA_RESP_ERR_NO_ERROR;
       ++i) {
    // Remote senders must not set engine metadata.
    if (is_engine_header(name) || has_header_injection(name)) continue;
    add(name, field_value(value, size));
  }
}

int64_t timestamp_of(const rd_kafka_message_t& record) {
  rd_kafka_timestamp_type_t type;
  return rd_kafka_message_timestamp(&record, &type);
}

template <class Add>
void each_metadata(const rd_kafka_message_t& record, Add add) {
  add(kTopic, std::string(rd_kafka_topic_name(record.rkt)));
  add(kPartition, int64_t{record.partition});
  add(kOffset, int64_t{record.offset});
  add(kTimestamp, timestamp_of(record));
  if (record.key) add(kKey, key_value_of(record));
}

}  // namespace

Value BodyReader::read(const rd_kafka_message_t& record) {
  if (!record.payload) return Value();
  const std::string_view body(static_cast<const char*>(record.payload), record.len);
  if (body.empty()) return Value(Bytes());
  if (body.size() > kBlock / 4) return Value(Bytes::received(Bytes(std::string(body))));
  if (body.size() > left_) {
    block_ = std::make_shared_for_overwrite<char[]>(kBlock);
    left_ = kBlock;
  }
  char* const place = block_.get() + kBlock - left_;
  left_ -= body.size();
  std::memcpy(place, body.data(), body.size());
  return Value(Bytes::received(Bytes(block_, std::string_view(place, body.size()))));
}

std::string_view key_of(const rd_kafka_message_t& record) {
  return record.key ? std::string_view(static_cast<const char*>(record.key), record.key_len)
                    : std::string_view();
}

Value key_value_of(const rd_kafka_message_t& record) {
  return record.key ? field_value(record.key, record.key_len) : Value();
}

Value inherited_key(const Exchange& exchange) {
  const Value* found = nullptr;
  for (const char* const name : {"CamelKafkaKey", kKey, "outbox.key", kSourceGroupHeader})
    if (!found) found = exchange.message.headers.find(name);
  const List* const keys = found ? found->as_list() : nullptr;
  if (!keys) {
    const std::string_view named = found ? found->raw() : std::string_view();
    const Value* const first = exchange.message.headers.find(kFirstKeyHeader);
    if (first && first->raw() == named && !exchange.key.empty() && exchange.key != named)
      return exchange.key;
    return found ? *found : Value();
  }
  // In a part of a batch, the list is that of the batch unless a step has set another.
  const Value* const own = exchange.message.headers.find(kPartKeyHeader);
  const Value* const batch = exchange.message.headers.find(kBatchSize);
  if (own && batch && batch->to_int() == std::ssize(*keys)) return *own;
  if (const List* const bodies = exchange.message.body.as_list())
    return bodies->size() == keys->size() ? *found : Value();
  const Value* const part = exchange.properties.find("CamelSplitIndex");
  if (!part) return exchange.key.empty() ? Value() : Value(exchange.key);  // the batch as a whole
  const auto at = static_cast<size_t>(part->to_int().value_or(-1));
  return at < keys->size() ? (*keys)[at] : Value();
}

int64_t received_time_ms(const Headers& headers) {
  const WallTime time = envelope::sent_time(headers).value_or(WallTime());
  return std::max<int64_t>(0, time.time_since_epoch() / milliseconds(1));
}

void fill(Exchange& out, const rd_kafka_message_t& record, BodyReader& bodies, bool reads_latest) {
  out.message.body = bodies.read(record);
  Headers& headers = out.message.headers;
  headers.reserve(6);
  const auto add = [&](const char* name, auto&& value) {
    headers.append(name, std::forward<decltype(value)>(value));
  };
  each_metadata(record, add);
  each_header(record, [&](const char* name, auto&& value) {
    if (reads_latest && headers.find(name))
      append_latest(headers, name, value);
    else
      headers.append(name, std::forward<decltype(value)>(value), received_origin(name));
  });
  read_by_type(out.message.body, headers.text(kContentType));
  out.key = key_of(record);
}

bool has_own_headers(const rd_kafka_message_t& record) {
  bool out = false;
  each_header(record,
              [&](const char* name, const Value& value) { out |= !is_trace_header(name, value); });
  return out;
}

Value describe(const rd_kafka_message_t& record) {
  Object out;
  Object headers;
  constexpr size_t kPrefix = std::string_view("kafka.").size();
  each_metadata(
      record, [&](const char* name, Value value) { out.append(name + kPrefix, std::move(value)); });
  each_header(record,
              [&](const char* name, Value value) { headers.append(name, std::move(value)); });
  if (!headers.empty()) out.append("headers", Value(std::move(headers)));
  return Value(std::move(out));
}

std::string_view sent_form(const Value& value, Texts& texts) {
  if (value.is_null()) return {};
  const Bytes* const bytes = value.as_bytes();
  const std::string_view out = bytes             ? bytes->in_utf8()
                               : value.is_text() ? value.raw()
                                                 : texts.emplace_front(value.to_text());
  return out.data() ? out : "";
}

std::string_view label_form(const Value& value, Texts& texts) {
  const bool text = value.is_bytes() && value.is_readable() && !value.letters().empty();
  return text ? value.letters() : sent_form(value, texts);
}

HeadersPtr to_headers(const Message& message) {
  const Headers& headers = message.headers;
  HeadersPtr out;
  Texts texts;
  for (const Headers::Entry& entry : headers) {
    const auto& [name, value] = entry;
    if (stays_behind(entry)) continue;
    if (!out) out.reset(rd_kafka_headers_new(headers.size()));
    std::string_view text = label_form(value, texts);
    if (iequals(name, kContentType) && (!message.body.is_bytes() || message.body.is_readable())) {
      fit_utf8(texts.emplace_front(text));
      text = texts.front();
    }
    rd_kafka_header_add(out.get(), name.data(), static_cast<ssize_t>(name.size()), text.data(),
                        static_cast<ssize_t>(text.size()));
  }
  return out;
}

}  // namespace drom::kafka
